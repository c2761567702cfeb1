{{/* SPDX-License-Identifier: MIT */}}

{{/* The agent's configuration file. Empty keys are left out, and numbers and switches become text where the agent wants text. */}}
{{- define "hearsay.config" -}}
{{- $types := (.Files.Get "config-keys.yaml" | fromYaml).keys }}
{{- $config := dict }}
{{- range $given, $value := deepCopy (.Values.config | default dict) }}
{{- $key := lower $given | replace "msgpackusenewtimeformat" "msgpack_use_new_time_format" }}
{{- if not (kindIs "invalid" $value) }}
{{- if and (has (get $types $key) (list "text" "time")) (has (kindOf $value) (list "float64" "int64")) }}
{{- $value = include "hearsay.text" $value }}
{{- end }}
{{- $_ := set $config $key $value }}
{{- end }}
{{- end }}

{{- if kindIs "map" $config.tags }}
{{- $_ := set $config "tags" (include "hearsay.texts" $config.tags | fromYaml) }}
{{- end }}
{{- range append ($config.services | default list) $config.service | compact }}
{{- if kindIs "map" .meta }}
{{- $_ := set . "meta" (include "hearsay.texts" .meta | fromYaml) }}
{{- end }}
{{- if kindIs "slice" .tags }}
{{- $tags := list }}
{{- range .tags }}
{{- $tags = append $tags (include "hearsay.text" .) }}
{{- end }}
{{- $_ := set . "tags" $tags }}
{{- end }}
{{- end }}

{{- $site := .Values.site | default dict }}
{{- $siteName := include "hearsay.text" $site.name }}
{{- if or $siteName $site.fromZone }}
{{- $_ := set $config "site_tag" ($site.tag | default $config.site_tag | default "site") }}
{{- end }}
{{- if $siteName }}
{{- $_ := set $config "tags" (set ($config.tags | default dict) $config.site_tag $siteName) }}
{{- end }}
{{- toPrettyJson $config -}}
{{- end -}}

{{- /* SPDX-License-Identifier: MIT */ -}}
{{- /* Renders nothing. It refuses values from which Kubernetes would make no pod, where values.schema.json cannot. */ -}}
{{- $hasStore := .Values.store.enabled | default false }}
{{- $name := include "hearsay.name" . }}
{{- if ne (dig "app" $name (.Values.podLabels | default dict) | toString) $name }}
{{- include "hearsay.refuse" "podLabels.app is the label that selects the pods: use another one" }}
{{- end }}

{{- range $resource, $limit := (.Values.resources).limits }}
{{- $request := get ($.Values.resources.requests | default dict) $resource }}
{{- if and $limit (gt (include "hearsay.quantity" $request | int64) (include "hearsay.quantity" $limit | int64)) }}
{{- include "hearsay.refuse" (printf "resources.limits.%s is %v, which is less than the request of %v: change one of them" $resource $limit $request) }}
{{- end }}
{{- end }}

{{- $volumes := concat (list "secrets" "config") (ternary (list "data") list $hasStore) }}
{{- range .Values.extraVolumes }}
{{- if has .name $volumes }}
{{- include "hearsay.refuse" (printf "the pod has a volume %s already: give the one in extraVolumes another name" .name) }}
{{- end }}
{{- $volumes = append $volumes .name }}
{{- end }}
{{- $paths := ternary (list "/var/lib/hearsay") list $hasStore }}
{{- range .Values.extraVolumeMounts }}
{{- if not (has .name $volumes) }}
{{- include "hearsay.refuse" (printf "extraVolumeMounts names the volume %s: add it to extraVolumes" .name) }}
{{- end }}
{{- if or (has (clean .mountPath) $paths) (regexMatch "^/(etc|run/secrets)/hearsay(/|$)" (clean .mountPath)) }}
{{- include "hearsay.refuse" (printf "another volume covers %s: choose another mountPath in extraVolumeMounts" .mountPath) }}
{{- end }}
{{- $paths = append $paths (clean .mountPath) }}
{{- end }}

{{- $variables := list "NAME" "POD_IP" "POD_ZONE" }}
{{- range .Values.extraEnv }}
{{- if has .name $variables }}
{{- include "hearsay.refuse" (printf "the pod has a variable %s already: give the one in extraEnv another name" .name) }}
{{- end }}
{{- $variables = append $variables .name }}
{{- end }}

{{- if and (.Values.site).fromZone (include "hearsay.text" .Values.site.name) }}
{{- include "hearsay.refuse" "site.name and site.fromZone both give the site: remove one of them" }}
{{- end -}}

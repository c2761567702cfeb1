{{- /* SPDX-License-Identifier: MIT */ -}}
{{- /* Pods with different labels ignore each other, so a rollout cannot add or change one. */ -}}
{{- $name := include "hearsay.name" . }}
{{- $label := include "hearsay.text" .Values.label }}
{{- $configured := (include "hearsay.config" . | fromJson).label | default "" }}
{{- $kept := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-label" $name) }}
{{- $current := (dig "data" "label.json" "{}" $kept | fromJson).label | default "" }}
{{- if eq $label "auto" }}
{{- if or $kept (lookup "v1" "Service" .Release.Namespace $name) }}
{{- $label = $current }}
{{- else }}
{{- $label = $configured | default (printf "%s/%s" .Release.Namespace $name) }}
{{- end }}
{{- else if and $label $configured (ne $label $configured) (ne $label $current) }}
{{- include "hearsay.refuse" (printf "label is %q, but config.label is %q: remove config.label" $label $configured) }}
{{- end }}

{{- /* Without the ConfigMap, the label comes from the configuration file. */}}
{{- $before := $current | default (dig "data" "hearsay.json" "{}" (lookup "v1" "ConfigMap" .Release.Namespace $name) | fromJson).label | default "" }}
{{- $after := $label | default $configured }}
{{- if and (ne $before $after) (or (and $kept $label) (include "hearsay.running" . | fromJson).ready) }}
{{- include "hearsay.refuse" (printf "the label cannot change from %q to %q, because old and new pods would ignore each other: keep it, or first stop all pods and delete the ConfigMap %s-label" $before $after $name) }}
{{- end }}
{{- if $label -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-label
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
immutable: true
data:
  label.json: {{ dict "label" $label | toJson | quote }}
{{- end }}

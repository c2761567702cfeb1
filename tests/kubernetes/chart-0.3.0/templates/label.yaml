{{- /* SPDX-License-Identifier: MIT */ -}}
{{- $name := include "hearsay.name" . }}
{{- $label := .Values.label }}
{{- if eq $label "auto" }}
{{- /* Pods with different labels ignore each other, so a rollout cannot add or change one. */}}
{{- $kept := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-label" $name) }}
{{- if $kept }}
{{- $label = (get $kept.data "label.json" | fromJson).label }}
{{- else if lookup "v1" "Service" .Release.Namespace $name }}
{{- $label = "" }}
{{- else }}
{{- $label = printf "%s/%s" .Release.Namespace $name }}
{{- end }}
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

{{/* SPDX-License-Identifier: MIT */}}

{{/* Kubernetes appends 11 characters to a StatefulSet's name in a label of at most 63. */}}
{{- define "hearsay.name" -}}
{{- $name := ternary .Release.Name (printf "%s-hearsay" .Release.Name) (contains "hearsay" .Release.Name) -}}
{{- if gt (len $name) 52 -}}
{{- fail (printf "the name %s has more than 52 characters: choose a shorter name for the release" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* A selector cannot change, and earlier releases used this one. */}}
{{- define "hearsay.selector" -}}
app: {{ include "hearsay.name" . }}
{{- end -}}

{{- define "hearsay.labels" -}}
{{ include "hearsay.selector" . }}
app.kubernetes.io/name: hearsay
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "hearsay.secret" -}}
{{ .Values.existingSecret | default (include "hearsay.name" .) }}
{{- end -}}

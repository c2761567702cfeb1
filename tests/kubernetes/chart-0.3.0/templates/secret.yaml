{{- /* SPDX-License-Identifier: MIT */ -}}
{{- if not .Values.existingSecret }}
{{- /* An upgrade keeps what the Secret has now, which may be a rotated key. */}}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (include "hearsay.name" .)).data | default dict -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "hearsay.name" . }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
data:
  {{- range list "key" "token" "read-token" }}
  {{ . }}: {{ get $kept . | default (randBytes 32 | b64enc) }}
  {{- end }}
{{- end }}

{{- /* SPDX-License-Identifier: MIT */ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "hearsay.name" . }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
data:
  hearsay.json: |
    {{- toPrettyJson .Values.config | nindent 4 }}

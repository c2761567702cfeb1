{{- /* SPDX-License-Identifier: MIT */ -}}
{{- if and .Values.podDisruptionBudget.enabled (eq .Values.kind "StatefulSet") -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "hearsay.name" . }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "hearsay.selector" . | nindent 6 }}
{{- end }}

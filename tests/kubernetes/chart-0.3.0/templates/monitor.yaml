{{- /* SPDX-License-Identifier: MIT */ -}}
{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "hearsay.name" . }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "hearsay.selector" . | nindent 6 }}
      app.kubernetes.io/component: gossip
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings: # some alerts compare the members of a job, so each cluster has its own
        - action: replace
          targetLabel: job
          replacement: {{ .Release.Namespace }}/{{ include "hearsay.name" . }}
      authorization:
        credentials:
          name: {{ include "hearsay.secret" . }}
          key: read-token
{{- end }}

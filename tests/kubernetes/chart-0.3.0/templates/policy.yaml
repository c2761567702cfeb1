{{- /* SPDX-License-Identifier: MIT */ -}}
{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "hearsay.name" . }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "hearsay.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "hearsay.selector" . | nindent 14 }}
        - podSelector:
            matchLabels:
              hearsay-member: {{ include "hearsay.name" . }}
      ports:
        - {port: 7946, protocol: TCP}
        - {port: 7946, protocol: UDP}
    {{- with .Values.networkPolicy.httpFrom }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {port: 7380, protocol: TCP}
    {{- end }}
{{- end }}

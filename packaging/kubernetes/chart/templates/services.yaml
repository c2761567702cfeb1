{{- /* SPDX-License-Identifier: MIT */ -}}
# The agents find each other here. It lists pods that are not ready, or nobody would meet the first one.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hearsay.name" . }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
    app.kubernetes.io/component: gossip
  annotations:
    hearsay/chart: {{ include "hearsay.copy" . | quote }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "hearsay.selector" . | nindent 4 }}
  ports:
    - name: gossip-tcp
      port: 7946
      protocol: TCP
    - name: gossip-udp
      port: 7946
      protocol: UDP
    - name: http
      port: 7380
      protocol: TCP
---
# Clients use this one. It leads to ready pods only.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hearsay.name" . }}-client
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  {{- if eq .Values.kind "DaemonSet" }}
  internalTrafficPolicy: Local
  {{- else if (.Values.consul).enabled }}
  sessionAffinity: ClientIP # a registration belongs to one agent
  sessionAffinityConfig:
    clientIP:
      timeoutSeconds: 86400 # the most that Kubernetes allows
  {{- end }}
  selector:
    {{- include "hearsay.selector" . | nindent 4 }}
  ports:
    - name: http
      port: 7380
      protocol: TCP
    {{- if (.Values.consul).enabled }}
    - name: consul
      port: 8500
      protocol: TCP
    {{- end }}
{{- if (.Values.dns).enabled }}
---
# DNS has its own Service, because Helm 3 cannot add UDP and TCP with one number to an existing one.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "hearsay.name" . }}-dns
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  {{- if eq .Values.kind "DaemonSet" }}
  internalTrafficPolicy: Local
  {{- end }}
  selector:
    {{- include "hearsay.selector" . | nindent 4 }}
  ports:
    - name: dns-udp
      port: 53
      targetPort: 8600
      protocol: UDP
    - name: dns-tcp
      port: 53
      targetPort: 8600
      protocol: TCP
{{- end }}

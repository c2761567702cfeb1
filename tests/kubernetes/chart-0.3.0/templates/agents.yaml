{{- /* SPDX-License-Identifier: MIT */ -}}
{{- $name := include "hearsay.name" . }}
{{- $isStateful := eq .Values.kind "StatefulSet" -}}
apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata:
  name: {{ $name }}
  labels:
    {{- include "hearsay.labels" . | nindent 4 }}
spec:
  {{- if $isStateful }}
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel
  {{- end }}
  selector:
    matchLabels:
      {{- include "hearsay.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "hearsay.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ toJson .Values.config | sha256sum | trunc 16 | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if $value }}
      {{- dict $key $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- if and $isStateful .Values.spreadOver }}
      topologySpreadConstraints:
        {{- range .Values.spreadOver }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "hearsay.selector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      containers:
        - name: hearsay
          image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args:
            - agent
            - --node=$(NAME)
            - --advertise=$(POD_IP)
            - --retry-join={{ $name }}
            - --retry-interval=5s
            - --leave-on-term
            - --config-dir=/etc/hearsay
            - --auto-reload
            - --encrypt=@/run/secrets/hearsay/key
            - --http-addr=[::]:7380 # IPv6 and IPv4: probes come to the pod's address, kubectl port-forward to its localhost
            - --http-token=@/run/secrets/hearsay/token
            {{- if .Values.serviceMonitor.enabled }}
            - --http-read-token=@/run/secrets/hearsay/read-token
            {{- end }}
            {{- if .Values.store.enabled }}
            - --store
            - --data-dir=/var/lib/hearsay
            {{- end }}
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: {{ ternary "metadata.name" "spec.nodeName" $isStateful }}
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: gossip-tcp
              containerPort: 7946
              protocol: TCP
            - name: gossip-udp
              containerPort: 7946
              protocol: UDP
            - name: http
              containerPort: 7380
              protocol: TCP
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          readinessProbe:
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 5
            httpGet:
              path: /readyz
              port: http
          livenessProbe:
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            httpGet:
              path: /healthz
              port: http
          volumeMounts:
            - name: secrets
              mountPath: /run/secrets/hearsay
              readOnly: true
            - name: config
              mountPath: /etc/hearsay
              readOnly: true
            {{- if .Values.store.enabled }}
            - name: data
              mountPath: /var/lib/hearsay
            {{- end }}
      volumes:
        - name: secrets
          secret:
            secretName: {{ include "hearsay.secret" . }}
            defaultMode: 288 # 0440
        - name: config
          projected:
            sources:
              - configMap:
                  name: {{ $name }}
              - configMap:
                  name: {{ $name }}-label
                  optional: true # clusters of earlier releases have no label
        {{- if and .Values.store.enabled (not $isStateful) }}
        - name: data
          emptyDir: {}
        {{- end }}
  {{- if and .Values.store.enabled $isStateful }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.store.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.store.size }}
  {{- end }}

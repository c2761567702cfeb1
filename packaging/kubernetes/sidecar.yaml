# SPDX-License-Identifier: MIT
#
# An application with an agent beside it, which joins the cluster "hearsay" of the same namespace. See doc/kubernetes.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
        hearsay-member: hearsay # for the chart's NetworkPolicy
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: web # your application; it reaches the agent at 127.0.0.1:7373. This stand-in prints the cluster's events.
          image: registry.example/hearsay:0.16.0
          command: [/bin/sh, -c, 'trap "exit 0" TERM; hearsay monitor & wait']
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
      initContainers:
        - name: hearsay
          image: registry.example/hearsay:0.16.0
          restartPolicy: Always
          args:
            - agent
            - --advertise=$(POD_IP)
            - --retry-join=hearsay
            - --retry-interval=5s
            - --leave-on-term
            - --config-dir=/etc/hearsay
            - --auto-reload
            - --encrypt=@/run/secrets/hearsay/key
            - --trusted-user=all # only this pod reaches the agent, and your application may run as any user
            - --tag=role=web
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          startupProbe:
            periodSeconds: 1
            failureThreshold: 30
            exec:
              command: [/usr/bin/hearsay, info]
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: hearsay-key
              mountPath: /run/secrets/hearsay
              readOnly: true
            - name: hearsay-label
              mountPath: /etc/hearsay
              readOnly: true
      volumes:
        - name: hearsay-key
          secret:
            secretName: hearsay
            defaultMode: 288 # 0440
            items:
              - key: key
                path: key
        - name: hearsay-label
          configMap:
            name: hearsay-label
            optional: true

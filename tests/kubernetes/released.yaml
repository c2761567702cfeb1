# SPDX-License-Identifier: MIT
#
# A hearsay cluster of three pods that find each other by DNS, encrypt with a key from a Secret, are ready when they have met somebody, and say
# goodbye before they end.
#
# doc/kubernetes.md shows the steps: build and push the image, create the Secret "hearsay" with "key" and "token", apply this file.
#
# The headless service publishes addresses of pods that are not ready yet, or nobody would ever meet the first one. Its name is asked again at
# every attempt to join. Names of pods are names of nodes: a pod that comes back has the same name and perhaps another address, so a dead
# name may be taken at once (dead_reclaim_ms). It runs as the container file's user, who may read the Secret as its group. doc/kubernetes.md says what to look at when members disagree.
apiVersion: v1
kind: Service
metadata:
  name: hearsay
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: hearsay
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
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearsay
spec:
  serviceName: hearsay
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: hearsay
  template:
    metadata:
      labels:
        app: hearsay
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
      containers:
        - name: hearsay
          image: registry.example/hearsay
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args:
            - agent
            - --node=$(POD_NAME)
            - --advertise=$(POD_IP)
            - --retry-join=hearsay
            - --retry-interval=5s
            - --set=dead_reclaim_ms=1000
            - --http-addr=[::]:7380 # IPv6 and IPv4: the probes come to the address of the pod, kubectl port-forward to its localhost
            - --http-token=@/run/secrets/hearsay/token
            - --encrypt=@/run/secrets/hearsay/key
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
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
          lifecycle:
            preStop:
              exec:
                command: [/usr/bin/hearsay, leave]
          readinessProbe:
            periodSeconds: 5
            httpGet:
              path: /readyz
              port: http
          livenessProbe:
            periodSeconds: 10
            failureThreshold: 6
            httpGet:
              path: /healthz
              port: http
          volumeMounts:
            - name: secrets
              mountPath: /run/secrets/hearsay
              readOnly: true
      volumes:
        - name: secrets
          secret:
            secretName: hearsay
            defaultMode: 288 # 0440

# SPDX-License-Identifier: MIT
#
# Three Alertmanagers, which find each other as under prometheus-operator.
apiVersion: v1
kind: Service
metadata: {name: alertmanager-operated}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: alertmanager}
  ports: [{port: 9094}]
---
apiVersion: v1
kind: Service
metadata: {name: alertmanager-main} # gives each pod a second name in reverse DNS
spec:
  selector: {app: alertmanager}
  ports: [{port: 9093}]
---
apiVersion: v1
kind: Service
metadata: {name: alertmanager-gossip} # one address for all pods, and only for TCP
spec:
  selector: {app: alertmanager}
  ports: [{port: 9094}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: alertmanager}
spec:
  serviceName: alertmanager-operated
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: alertmanager}}
  template:
    metadata: {labels: {app: alertmanager}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: alertmanager
          image: registry.example/alertmanager:1
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          args:
            - --config.file=/etc/alertmanager.yml
            - --storage.path=/dev/shm
            - --cluster.listen-address=0.0.0.0:9094 # a port forward connects to the pod's loopback address
            - --cluster.advertise-address=$(POD_IP):9094
            - --cluster.peer=alertmanager-0.alertmanager-operated:9094
            - --cluster.peer=alertmanager-1.alertmanager-operated:9094
            - --cluster.peer=alertmanager-2.alertmanager-operated:9094

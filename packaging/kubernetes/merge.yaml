# SPDX-License-Identifier: MIT
#
# Puts the results of search.yaml together: its log names every seed that broke a promise, with the command that lives it again, and ends
# with the sum. The Job fails when there was one. Delete it before the next merge: kubectl delete job hearsay-merge
apiVersion: batch/v1
kind: Job
metadata:
  name: hearsay-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: merge
          image: registry.example/hearsay:0.16.0
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          command: [/bin/sh, -c]
          args:
            - >-
              hearsay sim merge /results/part*.json
          volumeMounts:
            - name: results
              mountPath: /results
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: hearsay-search

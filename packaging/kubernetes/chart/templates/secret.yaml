{{- /* SPDX-License-Identifier: MIT */ -}}
{{- /*
The Secret is no part of the release's manifest, because Helm writes a manifest back at a rollback, and deletes what leaves one.
A hook creates it if it is missing. Helm stores the hook, so `helm get hooks` shows it.
*/ -}}
{{- $name := include "hearsay.name" . }}
{{- $running := include "hearsay.running" . | fromJson }}
{{- if not (or .Values.existingSecret (lookup "v1" "Secret" .Release.Namespace $name)) }}
{{- $data := dict }}
{{- with $running.secret }}
{{- $data = (lookup "v1" "Secret" $.Release.Namespace .).data | default dict }}
{{- end }}
{{- if and $running.ready (not $data.key) }}
{{- include "hearsay.refuse" (printf "agents run, but their Secret %s is gone: create it again with the key that `hearsay keys list` shows in a pod, or set replicas=0 with kubectl to get a new key" $running.secret) }}
{{- end }}
{{- range list "key" "token" "read-token" }}
{{- $_ := set $data . (get $data . | default (randBytes 32 | b64enc)) }}
{{- end }}
{{- $labels := omit (include "hearsay.labels" . | fromYaml) "app.kubernetes.io/version" "helm.sh/chart" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-100"
    helm.sh/hook-delete-policy: never {{- /* any word that Helm does not know switches its default off */}}
    helm.sh/resource-policy: keep
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}

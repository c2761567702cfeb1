{{- /* SPDX-License-Identifier: MIT */ -}}
{{- /*
The Secret is no part of the release's manifest, because Helm writes a manifest back at a rollback, and deletes what leaves one.
A hook creates it if it is missing. Helm stores the hook, so `helm get hooks` shows it.

Chart 0.3.0 had the Secret in its manifest. Helm spares it only if it has the resource policy "keep", so the hook adds that once.
Server-side apply does so in place. Without it a hook can only create, so Helm replaces the Secret by an equal one.
*/ -}}
{{- $name := include "hearsay.name" . }}
{{- $running := include "hearsay.running" . | fromJson }}
{{- $own := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $notes := dig "metadata" "annotations" dict $own }}
{{- $isEarlier := and .Release.IsUpgrade (eq (get $notes "meta.helm.sh/release-name") .Release.Name) (ne (get $notes "helm.sh/resource-policy") "keep") }}
{{- $data := $own.data | default dict }}
{{- $deletion := "never" }}{{/* any word that Helm does not know switches its default off */}}

{{- if and $isEarlier .Values.existingSecret (ne (dig "metadata" "labels" "app" "" $own) $name) }}
{{- $isEarlier = false }}{{/* it belongs to a parent chart */}}
{{- end }}
{{- if $isEarlier }}
{{- $deletion = "before-hook-creation" }}
{{- range $own.metadata.managedFields }}
{{- if and (hasPrefix "helm" .manager) (eq .operation "Apply") (not (hasPrefix "v3" $.Capabilities.HelmVersion.Version)) }}
{{- $deletion = "never" }}
{{- end }}
{{- end }}
{{- if and (ne $deletion "never") (or $own.metadata.finalizers $own.metadata.ownerReferences $own.immutable) }}
{{- include "hearsay.refuse" (printf "Helm would delete the Secret: first run `kubectl annotate --namespace %s secret %s helm.sh/resource-policy=keep`" .Release.Namespace $name) }}
{{- end }}
{{- end }}

{{- $isMissing := and (not $own) (not .Values.existingSecret) }}
{{- if $isMissing }}
{{- with $running.secret }}
{{- $data = (lookup "v1" "Secret" $.Release.Namespace .).data | default dict }}
{{- end }}
{{- if and $running.ready (not $data.key) }}
{{- include "hearsay.refuse" (printf "agents run, but their Secret %s is gone: create it again with the key that `hearsay keys list` shows in a pod, or set replicas=0 with kubectl to get a new key" $running.secret) }}
{{- end }}
{{- range list "key" "token" "read-token" }}
{{- $_ := set $data . (get $data . | default (randBytes 32 | b64enc)) }}
{{- end }}
{{- end }}

{{- if or $isMissing $isEarlier }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-weight" "-100" "helm.sh/hook-delete-policy" $deletion "helm.sh/resource-policy" "keep" }}
{{- /* With these, an upgrade to chart 0.3.0 can take the Secret back. */}}
{{- $owner := dict "meta.helm.sh/release-name" .Release.Name "meta.helm.sh/release-namespace" .Release.Namespace }}
{{- $labels := omit (include "hearsay.labels" . | fromYaml) "app.kubernetes.io/version" "helm.sh/chart" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- merge dict (dig "metadata" "labels" dict $own) $labels | toYaml | nindent 4 }}
  annotations:
    {{- merge $hook $owner $notes | toYaml | nindent 4 }}
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}

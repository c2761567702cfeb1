{{- /* SPDX-License-Identifier: MIT */ -}}
{{- /* Renders nothing. It refuses what would fail halfway or stall the rollout, before Helm changes anything. */ -}}
{{- $name := include "hearsay.name" . }}
{{- $running := include "hearsay.running" . | fromJson }}

{{- if and (eq .Values.kind "StatefulSet") (eq ($running.kind | default "") "StatefulSet") }}
{{- $before := "no volumes" }}
{{- $after := "no volumes" }}
{{- range $running.spec.volumeClaimTemplates }}
{{- $before = list (include "hearsay.quantity" .spec.resources.requests.storage) (.spec.storageClassName | default "") | toJson }}
{{- end }}
{{- if .Values.store.enabled }}
{{- $after = list (include "hearsay.quantity" .Values.store.size) (.Values.store.storageClass | default "") | toJson }}
{{- end }}
{{- if ne $before $after }}
{{- include "hearsay.refuse" (printf "a StatefulSet cannot change its volumes: keep the values under store, or first run `kubectl delete --namespace %s statefulset %s --cascade=orphan`, which leaves pods and volumes as they are" .Release.Namespace $name) }}
{{- end }}
{{- end }}

{{- $secret := include "hearsay.secret" . }}
{{- $found := lookup "v1" "Secret" .Release.Namespace $secret }}
{{- /* A parent chart may change its own Secret in this very upgrade. */}}
{{- $isParents := and (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $found) .Release.Name) (not (dig "metadata" "annotations" "helm.sh/hook" "" $found)) .Values.existingSecret }}
{{- if and $found (not $isParents) }}
{{- range concat (list "key" "token") (ternary (list "read-token") list (.Values.serviceMonitor.enabled | default false)) }}
{{- if not (dig "data" . "" $found) }}
{{- include "hearsay.refuse" (printf "the Secret %s lacks the entry %s: add it, for example from `openssl rand -base64 32`" $secret .) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $found (gt ($running.ready | int) 1) $running.secret (ne $running.secret $secret) }}
{{- $key := dig "data" "key" "" (lookup "v1" "Secret" .Release.Namespace $running.secret) | b64dec | trim }}
{{- if and $key (ne $key (dig "data" "key" "" $found | b64dec | trim)) }}
{{- include "hearsay.refuse" (printf "the Secret %s has another key than %s, so new pods could not join: first put the same key into both" $secret $running.secret) }}
{{- end }}
{{- end -}}

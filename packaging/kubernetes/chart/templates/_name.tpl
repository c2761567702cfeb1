{{/* SPDX-License-Identifier: MIT */}}

{{/* Tells the copies of this chart within one release apart, for example ./charts/edge. */}}
{{- define "hearsay.copy" -}}
{{ regexReplaceAll "^[^/]*" (dir .Template.BasePath) "." }}
{{- end -}}

{{/* The name of the objects. All copies of the chart share .Release, so each chooses once, and sees the choice of the others. */}}
{{- define "hearsay.name" -}}
{{- $names := .Release.hearsayNames | default dict }}
{{- $copy := include "hearsay.copy" . }}
{{- if not (hasKey $names $copy) }}
{{- $name := include "hearsay.chooseName" . }}
{{- if has $name (values $names) }}
{{- include "hearsay.refuse" (printf "two copies of the chart have the name %s: give one a fullnameOverride" $name) }}
{{- end }}
{{- $_ := set .Release "hearsayNames" (set $names $copy $name) }}
{{- end }}
{{- get $names $copy -}}
{{- end -}}

{{- define "hearsay.joinName" -}}
{{ ternary .release (printf "%s-%s" .release .chart) (contains .chart .release) }}
{{- end -}}

{{- define "hearsay.chooseName" -}}
{{- $chart := .Values.nameOverride | default (.Chart.Name | lower | replace "_" "-") }}
{{- $name := .Values.fullnameOverride | default (include "hearsay.joinName" (dict "release" .Release.Name "chart" $chart)) | replace "." "-" }}
{{- /* Kubernetes appends 11 characters to a StatefulSet's name in a label of at most 63. */}}
{{- if gt (len $name) 52 }}
{{- $name = printf "%s-%s" (trunc 43 $name | trimAll "-") (sha256sum $name | trunc 8) }}
{{- end }}

{{- /* Under another name the pods would form a new cluster, with a new key and empty volumes. So a cluster that has the name
without its alias keeps it. */}}
{{- $plain := include "hearsay.joinName" (dict "release" .Release.Name "chart" "hearsay") }}
{{- $installed := "" }}
{{- if .Release.IsUpgrade }}
{{- range (lookup "v1" "Service" .Release.Namespace "").items }}
{{- $notes := .metadata.annotations | default dict }}
{{- $copy := get $notes "hearsay/chart" }}
{{- if eq (get $notes "meta.helm.sh/release-name") $.Release.Name }}
{{- if eq $copy (include "hearsay.copy" $) }}
{{- $installed = .metadata.name }}
{{- else if and (not $copy) (eq .metadata.name $plain) (eq (dig "labels" "app.kubernetes.io/component" "" .metadata) "gossip") }}
{{- include "hearsay.refuse" "this release is of chart 0.3.0, and Helm would delete its key: first upgrade it to chart 0.13.0" }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (eq $installed $plain) (not .Values.nameOverride) (not .Values.fullnameOverride) }}
{{- $name = $installed }}
{{- else if and $installed (ne $installed $name) }}
{{- include "hearsay.refuse" (printf "the cluster %s cannot be renamed to %s, because it would lose its key and its volumes: set fullnameOverride=%s, or install another release" $installed $name $installed) }}
{{- end }}
{{- $name -}}
{{- end -}}

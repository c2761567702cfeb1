{{/* SPDX-License-Identifier: MIT */}}

{{/* Stops with this message. `helm lint` only logs a `fail`, so the include of an unknown template stops it too. */}}
{{- define "hearsay.refuse" -}}
{{- fail . }}{{ include . nil -}}
{{- end -}}

{{/* YAML reads 7 and true as a number and a switch, where Kubernetes and the agent want text. */}}
{{- define "hearsay.text" -}}
{{- if kindIs "string" . }}{{ . }}{{ else if not (kindIs "invalid" .) }}{{ toJson . }}{{ end -}}
{{- end -}}

{{/* The same for the values of a map, as YAML. */}}
{{- define "hearsay.texts" -}}
{{- $texts := dict }}
{{- range $key, $value := . }}
{{- $_ := set $texts $key (include "hearsay.text" $value) }}
{{- end }}
{{- toYaml $texts -}}
{{- end -}}

{{/* A quantity such as 1Gi or 20m, in thousandths. */}}
{{- define "hearsay.quantity" -}}
{{- $text := include "hearsay.text" . }}
{{- $unit := regexFind "[a-zA-Z]*$" $text }}
{{- $factors := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (trimSuffix $unit $text) (get $factors $unit | default 1) 1000 | int64 -}}
{{- end -}}

{{/* The selector of an installed workload cannot change. */}}
{{- define "hearsay.selector" -}}
app: {{ include "hearsay.name" . }}
{{- end -}}

{{- define "hearsay.labels" -}}
{{- $version := .Values.image.tag | default .Chart.AppVersion | splitList "@" | first -}}
{{ include "hearsay.selector" . }}
app.kubernetes.io/name: {{ .Values.nameOverride | default "hearsay" }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ $version | trunc 63 | trimAll "-_." | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end -}}

{{- define "hearsay.secret" -}}
{{ .Values.existingSecret | default (include "hearsay.name" .) }}
{{- end -}}

{{/* What runs now, as JSON: the spec of the workload, the number of its ready pods, and the name of their Secret. */}}
{{- define "hearsay.running" -}}
{{- $name := include "hearsay.name" . }}
{{- $workload := lookup "apps/v1" .Values.kind .Release.Namespace $name }}
{{- if and (not $workload) .Release.IsUpgrade }}
{{- $workload = lookup "apps/v1" (ternary "DaemonSet" "StatefulSet" (eq .Values.kind "StatefulSet")) .Release.Namespace $name }}
{{- end }}
{{- $running := pick $workload "kind" "spec" }}
{{- $_ := set $running "ready" (add (dig "status" "readyReplicas" 0 $workload) (dig "status" "numberReady" 0 $workload)) }}
{{- range dig "spec" "template" "spec" "volumes" list $workload }}
{{- if eq .name "secrets" }}
{{- $_ := set $running "secret" (.secret).secretName }}
{{- end }}
{{- end }}
{{- toJson $running -}}
{{- end -}}

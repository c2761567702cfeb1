{{- /* SPDX-License-Identifier: MIT */ -}}
{{- /* Renders nothing. It refuses a `config` with which the agent would not start in this pod. */ -}}
{{- $hasStore := .Values.store.enabled | default false }}
{{- $config := include "hearsay.config" . | fromJson }}
{{- $known := .Files.Get "config-keys.yaml" | fromYaml }}
{{- $forms := .Files.Get "config-forms.yaml" | fromYaml }}

{{- /* Each key exists, and its value has the right form. */}}
{{- $options := dict }}
{{- range $key, $value := omit $config "service" }}
{{- $type := get $known.keys $key }}
{{- if and (not $type) (hasKey $known.numbers $key) }}
{{- $_ := set $options $key $value }}
{{- else if not $type }}
{{- include "hearsay.refuse" (printf "config.%s is no key of the agent: doc/configuration.md lists the keys" $key) }}
{{- else }}
{{- $form := get $forms.keys $key | default (get $forms.types (regexReplaceAll "^[0-9]+( to |[.][.])[0-9]+$" $type "number")) }}
{{- $form = $form | default (dict "pattern" (printf "^\"(%s)?\"$" $type) "wanted" (printf "one of %s" $type)) }}
{{- if not (regexMatch $form.pattern (toRawJson $value)) }}
{{- include "hearsay.refuse" (printf "config.%s must be %s" $key $form.wanted) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A tuning option is a plain key, or stands under `numbers`. */}}
{{- range $path, $given := dict "config" $options "config.numbers" $config.numbers }}
{{- range $name, $value := $given }}
{{- $range := get $known.numbers $name }}
{{- if not $range }}
{{- include "hearsay.refuse" (printf "%s.%s is no option of the agent: doc/reference/options.md lists the options" $path $name) }}
{{- else if eq $name "store_mode" }}
{{- if not (regexMatch "^\"?([123]|push|pull|push-pull)\"?$|^true$" (toJson $value)) }}
{{- include "hearsay.refuse" (printf "%s.store_mode must be push, pull or push-pull" $path) }}
{{- end }}
{{- else if or (not (regexMatch "^(\"?[0-9]+\"?|true|false)$" (toJson $value))) (lt (float64 $value) (first $range)) (gt (float64 $value) (last $range)) }}
{{- include "hearsay.refuse" (printf "%s.%s must be a whole number from %s to %s" $path $name (first $range | toJson) (last $range | toJson)) }}
{{- end }}
{{- end }}
{{- end }}

{{- $ids := list }}
{{- range append ($config.services | default list) $config.service | compact }}
{{- $name := .name | default .Name | default "" | toString }}
{{- $id := .id | default .ID | default .Id | default $name }}
{{- if or (not (regexMatch "^\\w([\\w-]{0,61}\\w)?$" $name)) (has $id $ids) (and .port (not (regexMatch "^[0-9]{1,5}$" (toJson .port)))) }}
{{- include "hearsay.refuse" (printf "the service %q in config needs a DNS label as its name, an id of its own, and a number as its port" $name) }}
{{- end }}
{{- $ids = append $ids $id }}
{{- end }}

{{- if $config.http_tokens }}
{{- include "hearsay.refuse" "config.http_tokens would stand in a ConfigMap: put the list into a Secret, and set httpTokensSecret" }}
{{- end }}

{{- /* The keys fit together. Tags are counted as Serf encodes them. */}}
{{- $tags := merge (pick $config "role") ($config.tags | default dict) }}
{{- $bytes := ternary 2 4 (lt (len $tags) 16) }}
{{- range concat (keys $tags) (values $tags) }}
{{- $bytes = add $bytes (len .) (ternary 1 3 (lt (len .) 32)) }}
{{- end }}
{{- if gt $bytes 512 }}
{{- include "hearsay.refuse" (printf "config.tags take %d bytes, but a node has room for 512: remove some" $bytes) }}
{{- end }}
{{- if and (or $config.tags $config.role (.Values.site).fromZone) (or $config.tags_file (eq ($config.protocol_personality | default "") "memberlist")) }}
{{- include "hearsay.refuse" "tags, role and site work neither with config.tags_file nor with the personality memberlist: remove one of them" }}
{{- end }}
{{- if ne (empty $config.http_tls_cert) (empty $config.http_tls_key) }}
{{- include "hearsay.refuse" "TLS needs both config.http_tls_cert and config.http_tls_key" }}
{{- end }}
{{- $hasRpcToken := or $config.rpc_auth .Values.extraEnvFrom (contains "HEARSAY_RPC_AUTH" (toJson .Values.extraEnv)) }}
{{- if and $config.rpc_addr (not (regexMatch "^ *(127[.]|localhost|\\[?::1\\b)" $config.rpc_addr)) (not $hasRpcToken) (not $config.rpc_open) }}
{{- include "hearsay.refuse" "config.rpc_addr lets anybody command the agent: also set config.rpc_auth, for example to @/run/secrets/hearsay/token" }}
{{- end }}

{{- /* The root file system is read-only, and the image has no files of the user. */}}
{{- $writable := ternary (list "/dev/" "/proc/" "/var/lib/hearsay/") (list "/dev/" "/proc/") $hasStore }}
{{- range .Values.extraVolumeMounts }}
{{- if not .readOnly }}
{{- $writable = append $writable (printf "%s/" (clean .mountPath)) }}
{{- end }}
{{- end }}
{{- range $key, $path := pick $config "items_dir" "event_log" "record" "snapshot_path" (ternary "" "data_dir" $hasStore) }}
{{- $isFine := has $path (list "" "-") }}
{{- range $writable }}
{{- $isFine = or $isFine (hasPrefix . (printf "%s/" $path)) }}
{{- end }}
{{- if not $isFine }}
{{- include "hearsay.refuse" (printf "config.%s is %s, where the pod cannot write: use /var/lib/hearsay with the store, or add extraVolumes and extraVolumeMounts" $key $path) }}
{{- end }}
{{- end -}}

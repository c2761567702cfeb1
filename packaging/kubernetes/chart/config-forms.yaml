# SPDX-License-Identifier: MIT
#
# What the chart asks of a value under `config`: by its key, or else by its type in config-keys.yaml. Each pattern must match the value as JSON.
types:
  text: {pattern: '^"', wanted: a text}
  secret: {pattern: '^"', wanted: a text in quotes}
  switch: {pattern: '^(true|false)$', wanted: true or false}
  number: {pattern: '^[0-9]+$', wanted: a whole number of 0 or more}
  time: {pattern: '^" *\+?(0|([0-9.]+ *(ns|us|µs|μs|ms|s|m|h|d) *)*)"$', wanted: 'a time with a unit, such as 30s'}
  list: {pattern: '^\[("([^"\\]|\\.)*",?)*\]$', wanted: a list of texts}
  object: {pattern: '^\{', wanted: a map}
  list of objects: {pattern: '^\[(\{.*\})?\]$', wanted: a list of maps}
keys:
  log_level: {pattern: '(?i)^"(trace|debug|info|warn|err)?"$', wanted: 'trace, debug, info, warn or err'}
  protocol: {pattern: '^(-[0-9]+|[02-5])$', wanted: from 2 to 5}
  retry_max_attempts: {pattern: '^-?[0-9]+$', wanted: a whole number}
  label: {pattern: '^"([^\\]|\\.){0,255}"$', wanted: at most 255 bytes long}
  store_secret: {pattern: '^"(@.*|.{16,})?"$', wanted: '@FILE, or at least 16 characters long'}
  keyring_file: {pattern: '^""$', wanted: 'left out, because the key comes from the Secret'}
  bind: {pattern: '^" *((0\.0\.0\.0|\[::\])?(:7946)?|::) *"$', wanted: '0.0.0.0:7946 or [::]:7946, because the other pods use this port'}
  rpc_addr: &address {pattern: '^"(|.*[.:].*|localhost)"$', wanted: 'ADDRESS:PORT'}
  dns_addr: *address
  consul_addr: *address
  statsd_addr: &server {pattern: '^"(.*:[0-9]+ *)?"$', wanted: 'HOST:PORT'}
  statsite_addr: *server
  dns_trust: {pattern: '^\[(" *[0-9a-fA-F]*[.:][0-9a-fA-F.:]*(/[0-9]+)? *",?)*\]$', wanted: 'a list of networks, such as 10.0.0.0/8'}

# SPDX-License-Identifier: MIT
#
# Alert rules on the agent's own metrics (--http-addr, /metrics). Each says what to run next.
groups:
  - name: hearsay
    rules:
      # Covers every kind in doc/problems.md. A cluster sends one alert for each kind, however many agents report it.
      # The only agent of a job may be alone.
      - alert: HearsayProblem
        expr: >-
          sum by (job, id, severity)
          (hearsay_problem{id!="alone"} or hearsay_problem and on (job) count by (job) (hearsay_info) > 1)
        for: 1m
        annotations:
          summary: "{{ $labels.id }}, reported by {{ $value }} of the agents"
          description: run `hearsay status`; it says where, since when, and what to do
      # No single agent can see this.
      - alert: HearsayViewsDiffer
        expr: max(hearsay_members{status="alive"}) by (job) != min(hearsay_members{status="alive"}) by (job)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: agents of one cluster count different numbers of living members
          description: run `hearsay doctor SEED` and look at its first finding

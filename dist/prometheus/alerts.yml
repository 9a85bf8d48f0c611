# Prometheus alerting rules for wesher. Copy this file, adjust the times, and list it
# under rule_files in prometheus.yml. wesher(8) describes the metrics.
groups:
  - name: wesher
    rules:
      # This rule assumes that the scrape job is named wesher.
      - alert: WesherDown
        expr: up{job="wesher"} == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "wesher on {{ $labels.instance }} does not answer."

      - alert: WesherNotAdmitted
        expr: wesher_admitted == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is not admitted: run wesher status there."

      # To ignore an autoscaling group, add a selector such as {member!~"web-.*"}.
      - alert: WesherMemberFailed
        expr: count by (job, member) (wesher_peer_failed_seconds)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} has failed: start it, or run wesher forget."

      - alert: WesherTunnelMissing
        expr: >
          count by (job, instance)
          (wesher_peer_tunnel == 0 or wesher_tunnels{path="none"} > 0)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lacks a tunnel: run wesher status there."

      - alert: WesherProblem
        expr: wesher_problems > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.code }}: run wesher status there."

      # An expired ticket stays listed, so only the last ticket for the same names
      # counts, from a week before its expiry until a week after.
      - alert: WesherTicketExpiry
        expr: >
          abs(max by (job, names) (wesher_ticket_expiry_timestamp_seconds) - time())
          < 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The ticket for {{ $labels.names }} needs renewal: run wesher invite --ticket."

# For `promtool test rules`. Host a has every fault, b has none, and c recovers in time.
rule_files:
  - ../../dist/prometheus/alerts.yml
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="wesher",instance="a"}', values: 0x70}
      - {series: 'up{job="wesher",instance="b"}', values: 1x70}
      - {series: 'up{job="other",instance="b"}', values: 0x70}
      - {series: 'wesher_admitted{instance="a"}', values: 0x70}
      - {series: 'wesher_admitted{instance="b"}', values: 1x70}
      - {series: 'wesher_admitted{instance="c"}', values: 1x62 0x3 1x5}
      - {series: 'wesher_peer_failed_seconds{instance="b",member="a"}', values: 0+60x70}
      - {series: 'wesher_peer_failed_seconds{instance="c",member="a"}', values: 0+60x70}
      - {series: 'wesher_peer_failed_seconds{instance="b",member="c"}', values: 0+60x3 stale}
      - {series: 'wesher_peer_tunnel{instance="a",member="b"}', values: 0x70}
      - {series: 'wesher_peer_tunnel{instance="b",member="c"}', values: 1x70}
      - {series: 'wesher_tunnels{instance="b",path="none"}', values: 0x70}
      - {series: 'wesher_tunnels{instance="pathless",path="none"}', values: 1x70}
      - {series: 'wesher_problems{instance="a",code="join_failed"}', values: 1x70}
      - {series: 'wesher_problems{instance="b",code="join_failed"}', values: 0x70}
      - {series: 'wesher_ticket_expiry_timestamp_seconds{ticket="1",names="soon"}', values: 86400x70}
      - {series: 'wesher_ticket_expiry_timestamp_seconds{ticket="2",names="expired"}', values: 60x70}
      - {series: 'wesher_ticket_expiry_timestamp_seconds{ticket="3",names="renewed"}', values: 86400x70}
      - {series: 'wesher_ticket_expiry_timestamp_seconds{ticket="4",names="renewed"}', values: 2592000x70}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertstate, severity, job) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="WesherDown",instance="a"}', value: 1}
          - {labels: '{alertname="WesherNotAdmitted",instance="a"}', value: 1}
          - {labels: '{alertname="WesherMemberFailed",member="a"}', value: 1}
          - {labels: '{alertname="WesherTunnelMissing",instance="a"}', value: 1}
          - {labels: '{alertname="WesherTunnelMissing",instance="pathless"}', value: 1}
          - {labels: '{alertname="WesherProblem",instance="a",code="join_failed"}', value: 1}
          - {labels: '{alertname="WesherTicketExpiry",names="soon"}', value: 1}
          - {labels: '{alertname="WesherTicketExpiry",names="expired"}', value: 1}

# Tests of the alert rules: promtool test rules alerts.test.yml
# Prometheus keeps a series ALERTS for each alert. Every test compares all that fire, so a needless alert fails it, too.
rule_files: [alerts.yml]
evaluation_interval: 5s

tests:
  - name: a node that is down for a minute
    interval: 5s
    input_series:
      - { series: 'up{job="basalt", instance="a"}', values: 0x30 }
      - { series: 'up{job="basalt", instance="restarted"}', values: 0x5 1x25 }
      - { series: 'up{job="other", instance="c"}', values: 0x30 }
    promql_expr_test:
      - expr: &firing count by (alertname, instance, shard) (ALERTS{alertstate="firing"})
        eval_time: 70s
        exp_samples: [{ labels: '{alertname="BasaltNodeDown", instance="a"}', value: 1 }]

  - name: shard 2 loses its leader, while shard 1 only has an election
    interval: 5s
    input_series:
      - { series: 'basalt_shard_leading{job="basalt", instance="a", shard="1"}', values: 1 1 0x10 }
      - { series: 'basalt_shard_leading{job="basalt", instance="b", shard="1"}', values: 0 0 0 0 1x8 }
      - { series: 'basalt_shard_leading{job="basalt", instance="a", shard="2"}', values: 0x12 }
      - { series: 'basalt_shard_leading{job="basalt", instance="b", shard="2"}', values: 1 1 0x10 }
      - { series: 'basalt_shard_leading{job="basalt-other", instance="c", shard="2"}', values: 1x12 }
    promql_expr_test:
      - { expr: *firing, eval_time: 15s, exp_samples: [] }
      - expr: *firing
        eval_time: 30s
        exp_samples: [{ labels: '{alertname="BasaltShardHasNoLeader", shard="2"}', value: 1 }]

  - name: node b is always many entries but only five seconds behind, and node c stands still
    interval: 5s
    input_series:
      - { series: 'basalt_shard_commit_index{job="basalt", instance="a", shard="2"}', values: 9000+9000x30 }
      - { series: 'basalt_shard_commit_index{job="basalt", instance="c", shard="2"}', values: 9000x30 }
      - { series: 'basalt_shard_applied_index{job="basalt", instance="b", shard="2"}', values: 0+9000x30 }
      - { series: 'basalt_shard_applied_index{job="basalt", instance="c", shard="2"}', values: 9000x30 }
      - { series: 'basalt_shard_applied_index{job="basalt", instance="c", shard="1"}', values: 7x30 }
      - { series: 'basalt_shard_commit_index{job="basalt", instance="c", shard="1"}', values: 7x30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 60s, exp_samples: [] }
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="BasaltNodeLags", instance="c", shard="2"}', value: 1 }]

  - name: a disk that fills up warns before it is short
    interval: 1m
    input_series:
      - { series: 'basalt_disk_min_free_bytes{instance="a"}', values: 1000x10 }
      - { series: 'basalt_disk_free_bytes{instance="a"}', values: 2500 1900-100x10 }
      - { series: 'basalt_disk_short{instance="a"}', values: 0x10 1 }
    promql_expr_test:
      - { expr: *firing, eval_time: 3m, exp_samples: [] }
      - expr: *firing
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="BasaltDiskFillsUp", instance="a"}', value: 1 }]
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="BasaltDiskFillsUp", instance="a"}', value: 1 }
          - { labels: '{alertname="BasaltDiskShort", instance="a"}', value: 1 }

  - name: a disk that lags is named at once, also on a node without others
    interval: 1m
    input_series:
      - { series: 'basalt_disk_slow{instance="slow"}', values: 0 1 }
      - { series: 'basalt_disk_wait_seconds{instance="slow"}', values: 0 0 }
      - { series: 'basalt_disk_slow{instance="alone"}', values: 0 0 }
      - { series: 'basalt_disk_wait_seconds{instance="alone"}', values: 1 30 }
    promql_expr_test:
      - { expr: *firing, eval_time: 0m, exp_samples: [] }
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="BasaltDiskLags", instance="alone"}', value: 1 }
          - { labels: '{alertname="BasaltDiskLags", instance="slow"}', value: 1 }

  - name: syncs of 80 ms are slow, but not those of 2 ms, nor an idle node
    interval: 1m
    input_series:
      - { series: 'basalt_storage_log_syncs_total{instance="slow"}', values: 0+100x10 }
      - { series: 'basalt_storage_log_sync_time_micros_total{instance="slow"}', values: 0+8000000x10 }
      - { series: 'basalt_storage_log_syncs_total{instance="fast"}', values: 0+100x10 }
      - { series: 'basalt_storage_log_sync_time_micros_total{instance="fast"}', values: 0+200000x10 }
      - { series: 'basalt_storage_log_syncs_total{instance="idle"}', values: 5x10 }
      - { series: 'basalt_storage_log_sync_time_micros_total{instance="idle"}', values: 900000x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="BasaltSlowSyncs", instance="slow"}', value: 1 }]

  - name: a wrong clock, and a problem that refuses clients
    interval: 5s
    input_series:
      - { series: 'basalt_clock_error_seconds{instance="a"}', values: -3600x30 }
      - { series: 'basalt_clock_error_seconds{instance="b"}', values: 0x30 }
      - { series: 'basalt_cluster_problems{job="basalt", health="unhealthy"}', values: 0x6 1x24 }
      - { series: 'basalt_cluster_problems{job="basalt", health="degraded"}', values: 1x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 70s
        exp_samples: [{ labels: '{alertname="BasaltClockIsWrong", instance="a"}', value: 1 }]
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BasaltClockIsWrong", instance="a"}', value: 1 }
          - { labels: '{alertname="BasaltIsUnhealthy"}', value: 1 }

  - name: a problem of the archive is still shown after it has healed
    interval: 15s
    input_series:
      - { series: 'basalt_archive_problem{job="basalt", cause="lost"}', values: 0 1 0x40 }
      - { series: 'basalt_archive_problem{job="basalt", cause="store"}', values: 0x42 }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="BasaltArchiveFails"}', value: 1 }]
      - expr: *firing
        eval_time: 8m
        exp_samples: []

  - name: a certificate comes within two weeks of its end
    interval: 1m
    input_series:
      - {
          series: 'basalt_certificate_expiry_timestamp_seconds{instance="a", option="tls-cert"}',
          values: 1209900x10,
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="BasaltCertificateExpires", instance="a"}', value: 1 }]

# Prometheus alert rules for Basalt. README.md explains them. The nodes of one cluster must be one job, whose name begins with "basalt".
groups:
  - name: basalt
    rules:
      - alert: BasaltNodeDown
        expr: up{job=~"basalt.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Start the node again, or replace it.

      - alert: BasaltShardHasNoLeader
        expr: max by (job, shard) (basalt_shard_leading) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "Shard {{ $labels.shard }} has no leader"
          description: Its keys cannot be used. Run basalt raft status, and bring a majority of the nodes back.

      # The node has not applied an entry that was committed 30 seconds ago. Unlike a number of entries, this suits any load.
      - alert: BasaltNodeLags
        expr: basalt_shard_applied_index < on (job, shard) group_left max by (job, shard) (basalt_shard_commit_index offset 30s)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is more than 30 seconds behind in shard {{ $labels.shard }}"
          description: Check the disk and the network of the node. Stop no other node until it has caught up.

      - alert: BasaltDiskFillsUp
        expr: basalt_disk_free_bytes < 2 * basalt_disk_min_free_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: Enlarge the disk, or delete keys or old checkpoints.

      - alert: BasaltDiskShort
        expr: basalt_disk_short == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} takes no more data, because its disk is short"
          description: Enlarge the disk, or delete keys or old checkpoints.

      - alert: BasaltDiskLags
        expr: basalt_disk_slow == 1 or basalt_disk_wait_seconds > 5
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} does not answer, or is much slower than the others"
          description: Repair the disk, or replace the node. Stop no other node meanwhile.

      - alert: BasaltSlowSyncs
        expr: rate(basalt_storage_log_sync_time_micros_total[5m]) / rate(basalt_storage_log_syncs_total[5m]) / 1e6 > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A sync on {{ $labels.instance }} takes more than 50 ms on average"
          description: Writes wait for syncs. Look for other users of the disk, or move to a faster one.

      - alert: BasaltClockIsWrong
        expr: basalt_clock_error_seconds != 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong"
          description: Correct the machine's clock, and check its time service.

      - alert: BasaltCertificateExpires
        expr: basalt_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "A certificate in the file of --{{ $labels.option }} on {{ $labels.instance }} expires within two weeks, or has expired"
          description: Replace the file. A node reads it within a minute, without a restart.

      - alert: BasaltIsUnhealthy
        expr: max by (job) (basalt_cluster_problems{health="unhealthy"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Clients of {{ $labels.job }} can be refused"
          description: Run `basalt nodes health`, which names the next step.

      - alert: BasaltArchiveFails
        expr: max by (job, cause) (max_over_time(basalt_archive_problem[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The continuous backup of {{ $labels.job }} has a problem: {{ $labels.cause }}"
          description: Run `basalt archive status`, which names the cause and the moments that can be restored.

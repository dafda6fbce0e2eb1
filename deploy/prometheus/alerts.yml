# Alerts of a Toystore cluster for Prometheus; docs/operations/monitoring.md says how to connect the two. The job is taken to be called "toystore".
# Each says what to do, and "runbook" where more of it stands. A test holds them to metrics that exist.
groups:
  - name: toystore
    rules:
      - alert: ToystoreNodeDown
        expr: up{job="toystore"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus. If the target list shows 401, give Prometheus the cluster's token. Otherwise start the node, on an empty disk if its disk is lost. Other nodes stand in for it meanwhile."
          runbook: docs/operations.md#when-a-node-is-away

      # A pod that is Pending has no address, so Prometheus has no target for it and the alert above stays silent.
      - alert: ToystoreNodeMissing
        expr: |
          count by (job) (up{job="toystore"}) < max by (job) (sum by (job, instance) (toystore_membership_member_count))
            or absent(up{job="toystore"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus has no target for some members, or for any. In Kubernetes, look for pods that are Pending. Otherwise add the new nodes to the job."
          runbook: docs/operations.md#when-a-node-is-away

      - alert: ToystoreMemberDead
        expr: max by (job) (toystore_membership_member_count{toystore_member_state="dead"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Dead members: {{ $value }}. Restart or replace them. After a day (--remove-after) they are removed, and the other members restore their copies."
          runbook: docs/operations.md#a-node-that-is-lost-for-good

      - alert: ToystoreRequestsFail
        expr: |
          sum by (job) (rate(toystore_request_duration_seconds_count{error_type=~"unavailable|unknown|overloaded|disk_full|read_only"}[5m]))
            / sum by (job) (rate(toystore_request_duration_seconds_count[5m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests fail. `toystore status` shows which nodes are down."
          runbook: docs/operations/troubleshooting.md#members-and-network

      - alert: ToystoreRequestsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(toystore_request_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "p99 latency is {{ $value | humanizeDuration }}. Look for a disk that syncs slowly, or a member that responds slowly."
          runbook: docs/operations/monitoring.md#metrics

      - alert: ToystoreStoreRefusesWrites
        expr: toystore_store_refusing > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.service_instance_id }} refuses writes: its disk is full, read-only or broken. `toystore status` says which, and what to do."
          runbook: docs/operations/troubleshooting.md#disks-and-stores

      - alert: ToystoreDiskIsSlow
        expr: toystore_store_slow > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.service_instance_id }} hangs or crawls. Check its latency and its I/O limits."
          runbook: docs/operations/troubleshooting.md#disks-and-stores

      - alert: ToystoreDiskFillsUp
        expr: predict_linear(toystore_store_free_bytes[6h], 86400) < 268435456
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.service_instance_id }} will be full within a day at this rate. Enlarge it, or add a node."
          runbook: docs/operations.md#changing-the-cluster

      - alert: ToystoreRecordsDamaged
        expr: toystore_record_damaged > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Damaged records on {{ $labels.service_instance_id }}: {{ $value }}. The other owners have not restored them. Bring all members back, and check that disk."
          runbook: docs/operations/troubleshooting.md#disks-and-stores

      - alert: ToystoreDeletedDataStays
        expr: max by (job) (toystore_floor_age_seconds) > 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Data deleted in the last {{ $value | humanizeDuration }} still takes up space: a member is down, a region is cut off, or a member cannot complete anti-entropy. `toystore repair status` shows which."
          runbook: docs/operations/monitoring.md#toystore-repair-status

      - alert: ToystorePurgeBacklog
        expr: toystore_floor_backlog > 1000000 and toystore_floor_backlog > 900 * rate(toystore_floor_purged_total[15m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} deleted or expired records, more than it purges in 15 minutes. Start the members that are down, or add capacity."
          runbook: docs/operations/memory.md#deleted-records

      - alert: ToystoreRegionLags
        expr: max by (job, toystore_region_target) (toystore_region_lag_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Owners in the region {{ $labels.toystore_region_target }} lack writes that are up to {{ $value | humanizeDuration }} old. `toystore region status` shows whether its members are down. If they are up, check the link between the regions."
          runbook: docs/operations/monitoring.md#the-lag-of-a-region

      - alert: ToystoreCollectionsDoNotFit
        expr: rate(toystore_collection_reloaded_bytes_total[5m]) > 1048576
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The collections in use do not fit into the memory of {{ $labels.service_instance_id }}, which reloads {{ $value | humanize1024 }}B of them per second. Give it more memory, or trim the largest collections."
          runbook: docs/redis/collections.md#when-collections-do-not-fit

      - alert: ToystoreMovesStand
        expr: max by (job) (toystore_slot_moving) > 0 and max by (job) (changes(toystore_slot_moving[1h])) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Slot moves have been stuck for an hour (slots: {{ $value }}). `toystore cluster moves` shows which member is not receiving them."
          runbook: docs/operations.md#changing-the-cluster

      - alert: ToystoreNoLeader
        expr: max by (job) (toystore_leader_active) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node leads the log, so atomic operations fail. `toystore status` shows which voters are missing."
          runbook: docs/operations/monitoring.md#problems

      - alert: ToystoreLeadersKeepChanging
        expr: sum by (job) (increase(toystore_leader_takeovers_total[10m])) > 5
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The log's leader has kept changing for half an hour, {{ $value | humanize }} times in ten minutes. Look for a voter that hangs at times, or for voters that cannot reach each other."
          runbook: docs/operations/monitoring.md#metrics

      - alert: ToystoreWritesWait
        expr: max by (job) (avg_over_time(toystore_leader_stalled[10m])) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Writes wait {{ $value | humanizePercentage }} of the time, because owners store them too slowly. `toystore status` names those owners. Check their disks, or add nodes."
          runbook: docs/operations/monitoring.md#metrics

      - alert: ToystoreClockSkew
        expr: abs(toystore_clock_skew_seconds) > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.service_instance_id }} is {{ $value | humanizeDuration }} off. Check NTP on its machine. Locks can end that much early, and beyond 10 s the node uses the majority's time."
          runbook: docs/protocols/clocks.md#limits

      - alert: ToystoreCacheTooLarge
        expr: max by (job, toystore_cache) (toystore_eviction_size_bytes / toystore_eviction_limit_bytes) > 1.2
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The cache {{ $labels.toystore_cache }} holds {{ $value | humanize }} times its size. Eviction needs the log's leader."
          runbook: docs/operations/caches.md#the-size

      - alert: ToystoreDeadLetters
        expr: max by (job, toystore_database, toystore_queue) (toystore_queue_dead) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The queue {{ $labels.toystore_queue }} has dead letters (jobs: {{ $value }}). `toystore queue dead` shows their errors."
          runbook: docs/dotnet/queues.md#dead-letters

      - alert: ToystoreJobsWait
        expr: max by (job, toystore_database, toystore_queue) (toystore_queue_age_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A job in the queue {{ $labels.toystore_queue }} has waited for {{ $value | humanizeDuration }}. Check that its workers run, or add more."
          runbook: docs/dotnet/queues.md#monitoring

      - alert: ToystoreBackupOld
        expr: |
          min by (job) (toystore_backup_age_seconds) > 2 * max by (job) (toystore_backup_interval_seconds > 0)
            and min by (job) (toystore_backup_age_seconds) > 2 * max by (job) (toystore_backup_duration_seconds)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The last complete backup began {{ $value | humanizeDuration }} ago, more than twice the interval. `toystore backup` makes one, or says why it cannot."
          runbook: docs/operations/backup.md#backups-that-the-nodes-make

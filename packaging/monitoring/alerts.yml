# Alert rules for Prometheus. Each cluster is one job; docs/operations/monitoring.md has the scrape configuration.
groups:
  - name: logbroker
    rules:
      - alert: LogBrokerNodeDown
        expr: up == 0 and on (job, instance) last_over_time(logbroker_build_info[7d])
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not respond to Prometheus."
          description: >-
            Start the node; the last line of its log says why it ended. After exit code 74, check the disk first. If it runs, check the
            network and the credentials of the scrape.

      - alert: LogBrokerNoController
        expr: max by (job) (logbroker_controller_active) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster {{ $labels.job }} has no controller."
          description: >-
            Topics cannot be created or changed. Run "logbroker cluster health" and start the missing nodes: a majority must be up.

      - alert: LogBrokerPartitionsWithoutLeader
        expr: max by (job) (logbroker_leaderless_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader."
          description: >-
            They take and serve no records; nothing is lost. Run "logbroker cluster health" and start the missing nodes.

      - alert: LogBrokerPartitionsUnderReplicated
        expr: sum by (job) (logbroker_under_replicated_partitions) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have a replica that is not in sync."
          description: >-
            One more failure may stop them. "logbroker cluster partitions --under-replicated" names them. Restart no other node until
            they are in sync.

      - alert: LogBrokerPeerSilent
        expr: min by (job, peer) (logbroker_peer_heard) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.peer }} of {{ $labels.job }} is unreachable from another node."
          description: >-
            Start it if it is down. Else read events 1055 to 1057 in the logs of the others: they name the address, certificate or secret
            that is wrong.

      - alert: LogBrokerReplicaBehind
        expr: max by (job, peer) (logbroker_replication_lag_seconds and logbroker_peer_heard == 1) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.peer }} of {{ $labels.job }} is {{ $value }} s behind."
          description: >-
            After a restart or a lost disk, let it catch up. Else compare its fsync times and its network with those of the other nodes.

      - alert: LogBrokerLeadersUnsteady
        expr: sum by (job) (increase(logbroker_leader_elections_total[5m])) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The leaders of {{ $labels.job }} have kept changing for half an hour."
          description: >-
            Unless topics are created or nodes restarted all the time, a node stalls. Look for slow fsyncs, a CPU limit, or a network
            that drops packets.

      - alert: LogBrokerPeerNonsense
        expr: increase(logbroker_peer_nonsense_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} ignored messages of another node that violate the protocol."
          description: >-
            Events 3025 and 3028 in its log name that node. Check its version, and whether its data directory was replaced by a copy.

      - alert: LogBrokerPartitionQuarantined
        expr: logbroker_quarantined_partitions > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged partitions that serve nothing."
          description: >-
            Events 2000 and 3004 in its log name file and byte. Check the disk, then follow docs/operations/damaged-data.md.

      - alert: LogBrokerDamageFound
        expr: increase(logbroker_corrupt_batches_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} found damaged records on its disk."
          description: >-
            A node of a cluster copies them again automatically. Check the disk (dmesg, SMART), and replace it if this comes again.

      - alert: LogBrokerDamageRemains
        expr: logbroker_damaged_replicas > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged replicas that are not repaired."
          description: >-
            "logbroker cluster status" names file and byte, and why they are not repaired. Start any node that is down, and remove none.
            Then follow docs/operations/damaged-data.md.

      - alert: LogBrokerScrubOverdue
        expr: logbroker_scrub_cycle_age_seconds > 2 * (logbroker_scrub_period_seconds > 0)
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has completed no scrub cycle in twice its period."
          description: >-
            Damage may go unnoticed. Run "logbroker cluster scrub --wait". If the disk cannot keep up, raise Storage:ScrubPeriod.

      - alert: LogBrokerDiskFull
        expr: logbroker_disk_full > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, and producers are refused."
          description: >-
            Enlarge the disk, shorten retention.ms or retention.bytes of a topic, or run "logbroker topic trim". No restart is needed.

      - alert: LogBrokerPrefixFull
        expr: max by (job, prefix) (logbroker_prefix_bytes > logbroker_prefix_limit_bytes)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The topics with prefix {{ $labels.prefix }} are above their limit of bytes, and producers are refused."
          description: >-
            Shorten their retention, run "logbroker topic trim", or raise the limit with "logbroker limit set".

      - alert: LogBrokerPrefixNearlyFull
        expr: max by (job, prefix) (logbroker_prefix_bytes / logbroker_prefix_limit_bytes) > 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The topics with prefix {{ $labels.prefix }} use more than 80 % of their limit of bytes."
          description: >-
            Above the limit, their producers are refused. See "logbroker limit list".

      - alert: LogBrokerClockIsOff
        expr: abs(logbroker_clock_offset_seconds) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the other nodes' clocks."
          description: >-
            Set it, and check its time service. Meanwhile the node uses the majority's time.

      - alert: LogBrokerDiskLow
        expr: logbroker_disk_free_bytes / logbroker_disk_total_bytes < 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Less than a tenth of the disk of {{ $labels.instance }} is free."
          description: >-
            Enlarge the disk, or shorten retention.ms or retention.bytes of the largest topics.

      - alert: LogBrokerDiskFillsUp
        expr: >-
          predict_linear(logbroker_disk_free_bytes[1h], 4 * 3600) < 0 and logbroker_disk_free_bytes / logbroker_disk_total_bytes < 0.4
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "At this rate the disk of {{ $labels.instance }} is full within four hours."
          description: >-
            Find the topic that grows on the dashboard, and give it a retention.bytes or more disk.

      - alert: LogBrokerFsyncSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(logbroker_fsync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One in a hundred fsyncs on {{ $labels.instance }} takes more than half a second."
          description: >-
            Producers wait that long. Look for other users of the disk, or a volume at its limit of IOPS. "logbroker cluster drain N"
            moves the leaders away meanwhile.

      - alert: LogBrokerCompactionBehind
        expr: logbroker_cleaner_lag_seconds > 6 * 3600
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Records on {{ $labels.instance }} have waited for compaction for more than six hours."
          description: >-
            Raise Storage:CleanerBytesPerSecond or Storage:CleanerMemory. Event 3063 in the log means that compaction lacks space on the
            disk.

      - alert: LogBrokerProducersRefused
        expr: sum by (job, reason) (rate(logbroker_produce_refusals_total{reason!~"OffsetMismatch|KeyVersionMismatch"}[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} keeps refusing batches: {{ $labels.reason }}."
          description: >-
            docs/reference/errors.md says what the reason means. Busy: the disk or the followers are slower than the producers.

      - alert: LogBrokerGroupBehind
        expr: >-
          max by (job, group) (logbroker_consumer_group_lag_seconds) > 300 and on (job, group) logbroker_consumer_group_members > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} is more than five minutes behind."
          description: >-
            "logbroker group describe {{ $labels.group }}" shows the partitions and who holds them. Fix the member that is stuck, or add
            members.

      - alert: LogBrokerGroupAbandoned
        expr: >-
          max by (job, group) (logbroker_consumer_group_lag_max) > 0 and on (job, group) logbroker_consumer_group_members == 0 and on
          (job, group) max_over_time(logbroker_consumer_group_members[1d]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} has lost all members, and records wait for it."
          description: >-
            Start its consumers. If nobody needs it any more, run "logbroker group delete {{ $labels.group }}".

      - alert: LogBrokerGroupLagUnknown
        expr: max by (job, group) (logbroker_consumer_group_members) > 0 unless on (job, group) logbroker_consumer_group_lag_max
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The lag of group {{ $labels.group }} is not known."
          description: >-
            A leader of its partitions does not respond, or its topics do not exist. Run "logbroker cluster health" and "logbroker group
            describe {{ $labels.group }}".

      - alert: LogBrokerGroupRebalancing
        expr: sum by (job, group) (increase(logbroker_consumer_group_rebalances_total[5m])) > 2
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} keeps rebalancing."
          description: >-
            A member crashes again and again, or misses its session timeout. Read the logs of its consumers.

      - alert: LogBrokerQueueBlocked
        expr: >-
          sum by (job, queue, reason) (logbroker_queue_blocked_partitions{reason=~"memory|dead_letter_topic|coordinator|leader"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Queue {{ $labels.queue }} cannot deliver records: {{ $labels.reason }}."
          description: >-
            "logbroker queue describe" names the partitions, the cause and the way out.

      - alert: LogBrokerQueueBehind
        expr: >-
          max by (job, queue) (logbroker_queue_oldest_ready_seconds) > 300 and on (job, queue) logbroker_queue_workers > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Queue {{ $labels.queue }} is more than five minutes behind."
          description: >-
            Add workers, or raise their concurrency. "logbroker queue describe" shows whether the lock limit is reached.

      - alert: LogBrokerQueueAbandoned
        expr: >-
          sum by (job, queue) (logbroker_queue_blocked_partitions{reason="no_worker"}) > 0 and on (job, queue)
          max_over_time(logbroker_queue_workers[1d]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Queue {{ $labels.queue }} has lost its workers, and records wait for them."
          description: >-
            Start its workers. If the queue is no longer needed, remove it with "logbroker queue delete", because retention may wait for
            it.

      # A job that is scheduled beyond the time limit is normal, and counts only once a disk is half full.
      - alert: LogBrokerQueueHoldsRetention
        expr: >-
          max by (job, queue) (logbroker_queue_oldest_unfinished_seconds) and on (job, queue) (
          logbroker_queue_retention_waiting_partitions{reason="overdue"} > 0
          or (logbroker_queue_retention_waiting_partitions{reason="scheduled"} > 0
          and on (job) logbroker_disk_free_bytes / logbroker_disk_total_bytes < 0.5))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Retention waits for queue {{ $labels.queue }}, whose oldest job is {{ $value | humanizeDuration }} old."
          description: >-
            Retention keeps that job and all later records, so the disks fill. "logbroker cluster health" names the job. Start the
            queue's workers, or drop its jobs with "logbroker queue reset" or "logbroker queue delete".

      - alert: LogBrokerQueueRecordsDead
        expr: >-
          sum by (job, queue) (increase(logbroker_queue_finished_total{outcome="dead"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Records of queue {{ $labels.queue }} were rejected or ran out of attempts."
          description: >-
            Their dead letters say why. Fix the cause, then run "logbroker queue redrive". A queue without a dead-letter topic has dropped
            them.

      - alert: LogBrokerQueueRecordsExpired
        expr: >-
          sum by (job, queue) (increase(logbroker_queue_finished_total{outcome="expired"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Records were deleted before queue {{ $labels.queue }} had finished them."
          description: >-
            Set retention.queues=wait on its topics, so that retention waits for the queue.

      - alert: LogBrokerArchiveFailing
        expr: sum by (job) (logbroker_archive_failing_partitions) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The archive fails for {{ $value }} partitions of {{ $labels.job }}."
          description: >-
            Run "logbroker archive status", which names the cause. Records stay on the disks meanwhile, and readers of archived ones may wait.

      # Well above the default of Archive:UploadInterval, which is five minutes.
      - alert: LogBrokerArchiveBehind
        expr: max by (job, topic) (logbroker_archive_unarchived_age_seconds) > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Records of {{ $labels.topic }} have not reached the archive for more than 15 minutes."
          description: >-
            A restore would lose them, and they fill the disks. Run "logbroker archive status" and "logbroker transaction list --open".

      - alert: LogBrokerTransactionOpen
        expr: logbroker_transaction_oldest_seconds > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A transaction of {{ $labels.instance }} has held readers up for more than five minutes."
          description: >-
            Find it with "logbroker transaction list --open". It ends at its timeout, or with "logbroker transaction abort".

      - alert: LogBrokerCertificateExpires
        expr: logbroker_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }} or of its CA expires within two weeks."
          description: >-
            Put new files in place of the old ones, as docs/operations/security.md says. The node takes them without a restart.

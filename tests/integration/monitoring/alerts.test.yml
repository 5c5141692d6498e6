# For "promtool test rules". In each case all is well for ten minutes, and the alert must be silent; then it must fire.
rule_files:
  - ../../../packaging/monitoring/alerts.yml
tests:
  - name: NodeDown
    interval: 1m
    input_series:
      - { series: 'up{job="logbroker",instance="host1:7080"}', values: '1x9 0x60' }
      - { series: 'logbroker_build_info{job="logbroker",instance="host1:7080"}', values: '1x9 stale' }
      - { series: 'up{job="logbroker",instance="other:80"}', values: '0x70' }
    alert_rule_test:
      - { alertname: LogBrokerNodeDown, eval_time: 9m }
      - alertname: LogBrokerNodeDown
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "host1:7080 does not respond to Prometheus."
              description: >-
                Start the node; the last line of its log says why it ended. After exit code 74, check the disk first. If it runs, check the
                network and the credentials of the scrape.

  - name: NoController
    interval: 1m
    input_series:
      - { series: 'logbroker_controller_active{job="logbroker",instance="host1:7080"}', values: '1x9 0x60' }
      - { series: 'logbroker_controller_active{job="logbroker",instance="host2:7080"}', values: '0x70' }
      - { series: 'logbroker_controller_active{job="another",instance="host9:7080"}', values: '1x70' }
    alert_rule_test:
      - { alertname: LogBrokerNoController, eval_time: 9m }
      - alertname: LogBrokerNoController
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker" }
            exp_annotations:
              summary: "The cluster logbroker has no controller."
              description: >-
                Topics cannot be created or changed. Run "logbroker cluster health" and start the missing nodes: a majority must be up.

  - name: PartitionsWithoutLeader
    interval: 1m
    input_series:
      - { series: 'logbroker_leaderless_partitions{job="logbroker",instance="host1:7080"}', values: '0x9 3x60' }
    alert_rule_test:
      - { alertname: LogBrokerPartitionsWithoutLeader, eval_time: 9m }
      - alertname: LogBrokerPartitionsWithoutLeader
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker" }
            exp_annotations:
              summary: "3 partitions of logbroker have no leader."
              description: >-
                They take and serve no records; nothing is lost. Run "logbroker cluster health" and start the missing nodes.

  - name: PartitionsUnderReplicated
    interval: 1m
    input_series:
      - { series: 'logbroker_under_replicated_partitions{job="logbroker",instance="host1:7080"}', values: '4x4 0x4 4x60' }
    alert_rule_test:
      - { alertname: LogBrokerPartitionsUnderReplicated, eval_time: 9m }
      - alertname: LogBrokerPartitionsUnderReplicated
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker" }
            exp_annotations:
              summary: "4 partitions of logbroker have a replica that is not in sync."
              description: >-
                One more failure may stop them. "logbroker cluster partitions --under-replicated" names them. Restart no other node until
                they are in sync.

  - name: PeerSilent
    interval: 1m
    input_series:
      - { series: 'logbroker_peer_heard{job="logbroker",instance="host1:7080",peer="2"}', values: '1x9 0x60' }
    alert_rule_test:
      - { alertname: LogBrokerPeerSilent, eval_time: 9m }
      - alertname: LogBrokerPeerSilent
        eval_time: 22m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", peer: "2" }
            exp_annotations:
              summary: "Node 2 of logbroker is unreachable from another node."
              description: >-
                Start it if it is down. Else read events 1055 to 1057 in the logs of the others: they name the address, certificate or secret
                that is wrong.

  - name: ReplicaBehind
    interval: 1m
    input_series:
      - { series: 'logbroker_replication_lag_seconds{job="logbroker",instance="host1:7080",peer="2"}', values: '0x9 90x60' }
      - { series: 'logbroker_peer_heard{job="logbroker",instance="host1:7080",peer="2"}', values: '1x70' }
      - { series: 'logbroker_replication_lag_seconds{job="logbroker",instance="host1:7080",peer="3"}', values: '900x70' }
      - { series: 'logbroker_peer_heard{job="logbroker",instance="host1:7080",peer="3"}', values: '0x70' }
    alert_rule_test:
      - { alertname: LogBrokerReplicaBehind, eval_time: 9m }
      - alertname: LogBrokerReplicaBehind
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", peer: "2" }
            exp_annotations:
              summary: "Node 2 of logbroker is 90 s behind."
              description: >-
                After a restart or a lost disk, let it catch up. Else compare its fsync times and its network with those of the other nodes.

  - name: LeadersUnsteady
    interval: 1m
    input_series:
      - { series: 'logbroker_leader_elections_total{job="logbroker",instance="host1:7080"}', values: '0 50x8 51+1x60' }
    alert_rule_test:
      - { alertname: LogBrokerLeadersUnsteady, eval_time: 9m }
      - alertname: LogBrokerLeadersUnsteady
        eval_time: 47m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker" }
            exp_annotations:
              summary: "The leaders of logbroker have kept changing for half an hour."
              description: >-
                Unless topics are created or nodes restarted all the time, a node stalls. Look for slow fsyncs, a CPU limit, or a network
                that drops packets.

  - name: PeerViolation
    interval: 1m
    input_series:
      - { series: 'logbroker_peer_nonsense_total{job="logbroker",instance="host1:7080"}', values: '0x9 1x60' }
    alert_rule_test:
      - { alertname: LogBrokerPeerNonsense, eval_time: 9m }
      - alertname: LogBrokerPeerNonsense
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "host1:7080 ignored messages of another node that violate the protocol."
              description: >-
                Events 3025 and 3028 in its log name that node. Check its version, and whether its data directory was replaced by a copy.

  - name: PartitionQuarantined
    interval: 1m
    input_series:
      - { series: 'logbroker_quarantined_partitions{job="logbroker",instance="host1:7080"}', values: '0x9 2x60' }
    alert_rule_test:
      - { alertname: LogBrokerPartitionQuarantined, eval_time: 9m }
      - alertname: LogBrokerPartitionQuarantined
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "host1:7080 has 2 damaged partitions that serve nothing."
              description: >-
                Events 2000 and 3004 in its log name file and byte. Check the disk, then follow docs/operations/damaged-data.md.

  - name: DamageFound
    interval: 1m
    input_series:
      - { series: 'logbroker_corrupt_batches_total{job="logbroker",instance="host1:7080"}', values: '0x9 1x60' }
    alert_rule_test:
      - { alertname: LogBrokerDamageFound, eval_time: 9m }
      - alertname: LogBrokerDamageFound
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "host1:7080 found damaged records on its disk."
              description: >-
                A node of a cluster copies them again automatically. Check the disk (dmesg, SMART), and replace it if this comes again.

  - name: DamageRemains
    interval: 1m
    input_series:
      - { series: 'logbroker_damaged_replicas{job="logbroker",instance="host1:7080"}', values: '0x9 2x60' }
      - { series: 'logbroker_damaged_replicas{job="logbroker",instance="host2:7080"}', values: '0x19 1x9 0x40' }
    alert_rule_test:
      - { alertname: LogBrokerDamageRemains, eval_time: 20m }
      - alertname: LogBrokerDamageRemains
        eval_time: 28m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "host1:7080 has 2 damaged replicas that are not repaired."
              description: >-
                "logbroker cluster status" names file and byte, and why they are not repaired. Start any node that is down, and remove none.
                Then follow docs/operations/damaged-data.md.

  # host2 has turned its cycle off, and host3 has a longer period.
  - name: ScrubOverdue
    interval: 1m
    input_series:
      - { series: 'logbroker_scrub_cycle_age_seconds{job="logbroker",instance="host1:7080"}', values: '0+60x200' }
      - { series: 'logbroker_scrub_period_seconds{job="logbroker",instance="host1:7080"}', values: '3600x200' }
      - { series: 'logbroker_scrub_cycle_age_seconds{job="logbroker",instance="host2:7080"}', values: '0+60x200' }
      - { series: 'logbroker_scrub_period_seconds{job="logbroker",instance="host2:7080"}', values: '0x200' }
      - { series: 'logbroker_scrub_cycle_age_seconds{job="logbroker",instance="host3:7080"}', values: '0+60x200' }
      - { series: 'logbroker_scrub_period_seconds{job="logbroker",instance="host3:7080"}', values: '604800x200' }
    alert_rule_test:
      - { alertname: LogBrokerScrubOverdue, eval_time: 170m }
      - alertname: LogBrokerScrubOverdue
        eval_time: 190m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "host1:7080 has completed no scrub cycle in twice its period."
              description: >-
                Damage may go unnoticed. Run "logbroker cluster scrub --wait". If the disk cannot keep up, raise Storage:ScrubPeriod.

  - name: DiskFull
    interval: 1m
    input_series:
      - { series: 'logbroker_disk_full{job="logbroker",instance="host1:7080"}', values: '0x9 1x60' }
    alert_rule_test:
      - { alertname: LogBrokerDiskFull, eval_time: 9m }
      - alertname: LogBrokerDiskFull
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "The disk of host1:7080 is full, and producers are refused."
              description: >-
                Enlarge the disk, shorten retention.ms or retention.bytes of a topic, or run "logbroker topic trim". No restart is needed.

  - name: PrefixFull
    interval: 1m
    input_series:
      - { series: 'logbroker_prefix_bytes{job="logbroker",instance="host1:7080",prefix="shop."}', values: '100x9 101x60' }
      - { series: 'logbroker_prefix_bytes{job="logbroker",instance="host2:7080",prefix="shop."}', values: '100x9 101x60' }
      - { series: 'logbroker_prefix_limit_bytes{job="logbroker",instance="host1:7080",prefix="shop."}', values: '100x70' }
      - { series: 'logbroker_prefix_limit_bytes{job="logbroker",instance="host2:7080",prefix="shop."}', values: '100x70' }
    alert_rule_test:
      - { alertname: LogBrokerPrefixFull, eval_time: 9m }
      - alertname: LogBrokerPrefixFull
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker", prefix: "shop." }
            exp_annotations:
              summary: "The topics with prefix shop. are above their limit of bytes, and producers are refused."
              description: >-
                Shorten their retention, run "logbroker topic trim", or raise the limit with "logbroker limit set".

  - name: PrefixNearlyFull
    interval: 1m
    input_series:
      - { series: 'logbroker_prefix_bytes{job="logbroker",instance="host1:7080",prefix="shop."}', values: '80x9 81x60' }
      - { series: 'logbroker_prefix_bytes{job="logbroker",instance="host2:7080",prefix="shop."}', values: '80x9 81x60' }
      - { series: 'logbroker_prefix_limit_bytes{job="logbroker",instance="host1:7080",prefix="shop."}', values: '100x70' }
      - { series: 'logbroker_prefix_limit_bytes{job="logbroker",instance="host2:7080",prefix="shop."}', values: '100x70' }
    alert_rule_test:
      - { alertname: LogBrokerPrefixNearlyFull, eval_time: 9m }
      - alertname: LogBrokerPrefixNearlyFull
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", prefix: "shop." }
            exp_annotations:
              summary: "The topics with prefix shop. use more than 80 % of their limit of bytes."
              description: >-
                Above the limit, their producers are refused. See "logbroker limit list".

  - name: ClockIsOff
    interval: 1m
    input_series:
      - { series: 'logbroker_clock_offset_seconds{job="logbroker",instance="host1:7080"}', values: '0x9 -7200x60' }
    alert_rule_test:
      - { alertname: LogBrokerClockIsOff, eval_time: 9m }
      - alertname: LogBrokerClockIsOff
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "The clock of host1:7080 differs from the other nodes' clocks."
              description: >-
                Set it, and check its time service. Meanwhile the node uses the majority's time.

  - name: DiskLow
    interval: 1m
    input_series:
      - { series: 'logbroker_disk_free_bytes{job="logbroker",instance="host1:7080"}', values: '11x9 9x60' }
      - { series: 'logbroker_disk_total_bytes{job="logbroker",instance="host1:7080"}', values: '100x70' }
    alert_rule_test:
      - { alertname: LogBrokerDiskLow, eval_time: 9m }
      - alertname: LogBrokerDiskLow
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "Less than a tenth of the disk of host1:7080 is free."
              description: >-
                Enlarge the disk, or shorten retention.ms or retention.bytes of the largest topics.

  - name: DiskFillsUp
    interval: 1m
    input_series:
      - { series: 'logbroker_disk_free_bytes{job="logbroker",instance="host1:7080"}', values: '390x9 385-5x60' }
      - { series: 'logbroker_disk_total_bytes{job="logbroker",instance="host1:7080"}', values: '1000x70' }
    alert_rule_test:
      - { alertname: LogBrokerDiskFillsUp, eval_time: 9m }
      - alertname: LogBrokerDiskFillsUp
        eval_time: 60m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "At this rate the disk of host1:7080 is full within four hours."
              description: >-
                Find the topic that grows on the dashboard, and give it a retention.bytes or more disk.

  - name: FsyncSlow
    interval: 1m
    input_series:
      - { series: 'logbroker_fsync_duration_seconds_bucket{job="logbroker",instance="host1:7080",le="0.5"}', values: '0+100x9 990+90x60' }
      - { series: 'logbroker_fsync_duration_seconds_bucket{job="logbroker",instance="host1:7080",le="1"}', values: '0+100x70' }
      - { series: 'logbroker_fsync_duration_seconds_bucket{job="logbroker",instance="host1:7080",le="+Inf"}', values: '0+100x70' }
    alert_rule_test:
      - { alertname: LogBrokerFsyncSlow, eval_time: 9m }
      - alertname: LogBrokerFsyncSlow
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "One in a hundred fsyncs on host1:7080 takes more than half a second."
              description: >-
                Producers wait that long. Look for other users of the disk, or a volume at its limit of IOPS. "logbroker cluster drain N"
                moves the leaders away meanwhile.

  - name: CompactionBehind
    interval: 1m
    input_series:
      - { series: 'logbroker_cleaner_lag_seconds{job="logbroker",instance="host1:7080"}', values: '600x9 22000x60' }
    alert_rule_test:
      - { alertname: LogBrokerCompactionBehind, eval_time: 9m }
      - alertname: LogBrokerCompactionBehind
        eval_time: 47m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "Records on host1:7080 have waited for compaction for more than six hours."
              description: >-
                Raise Storage:CleanerBytesPerSecond or Storage:CleanerMemory. Event 3063 in the log means that compaction lacks space on the
                disk.

  - name: ProducersRefused
    interval: 1m
    input_series:
      - { series: 'logbroker_produce_refusals_total{job="logbroker",instance="host1:7080",reason="Busy"}', values: '0x9 600+600x60' }
      - { series: 'logbroker_produce_refusals_total{job="logbroker",instance="host1:7080",reason="OffsetMismatch"}', values: '0+600x70' }
    alert_rule_test:
      - { alertname: LogBrokerProducersRefused, eval_time: 9m }
      - alertname: LogBrokerProducersRefused
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", reason: "Busy" }
            exp_annotations:
              summary: "logbroker keeps refusing batches: Busy."
              description: >-
                docs/reference/errors.md says what the reason means. Busy: the disk or the followers are slower than the producers.

  - name: GroupBehind
    interval: 1m
    input_series:
      - { series: 'logbroker_consumer_group_lag_seconds{job="logbroker",instance="host1:7080",group="billing"}', values: '5x9 400x60' }
      - { series: 'logbroker_consumer_group_members{job="logbroker",instance="host1:7080",group="billing"}', values: '2x70' }
    alert_rule_test:
      - { alertname: LogBrokerGroupBehind, eval_time: 9m }
      - alertname: LogBrokerGroupBehind
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", group: "billing" }
            exp_annotations:
              summary: "Group billing is more than five minutes behind."
              description: >-
                "logbroker group describe billing" shows the partitions and who holds them. Fix the member that is stuck, or add members.

  - name: GroupAbandoned
    interval: 1m
    input_series:
      - { series: 'logbroker_consumer_group_lag_max{job="logbroker",instance="host1:7080",group="billing"}', values: '7x70' }
      - { series: 'logbroker_consumer_group_members{job="logbroker",instance="host1:7080",group="billing"}', values: '2x9 0x60' }
      - { series: 'logbroker_consumer_group_lag_max{job="logbroker",instance="host1:7080",group="old"}', values: '7x70' }
      - { series: 'logbroker_consumer_group_members{job="logbroker",instance="host1:7080",group="old"}', values: '0x70' }
    alert_rule_test:
      - { alertname: LogBrokerGroupAbandoned, eval_time: 9m }
      - alertname: LogBrokerGroupAbandoned
        eval_time: 32m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", group: "billing" }
            exp_annotations:
              summary: "Group billing has lost all members, and records wait for it."
              description: >-
                Start its consumers. If nobody needs it any more, run "logbroker group delete billing".

  - name: GroupLagUnknown
    interval: 1m
    input_series:
      - { series: 'logbroker_consumer_group_lag_max{job="logbroker",instance="host1:7080",group="billing"}', values: '0x9 stale' }
      - { series: 'logbroker_consumer_group_members{job="logbroker",instance="host1:7080",group="billing"}', values: '2x70' }
    alert_rule_test:
      - { alertname: LogBrokerGroupLagUnknown, eval_time: 9m }
      - alertname: LogBrokerGroupLagUnknown
        eval_time: 32m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", group: "billing" }
            exp_annotations:
              summary: "The lag of group billing is not known."
              description: >-
                A leader of its partitions does not respond, or its topics do not exist. Run "logbroker cluster health" and "logbroker group
                describe billing".

  - name: GroupRebalancing
    interval: 1m
    input_series:
      - { series: 'logbroker_consumer_group_rebalances_total{job="logbroker",instance="host1:7080",group="billing"}', values: '0 6x8 7+1x60' }
    alert_rule_test:
      - { alertname: LogBrokerGroupRebalancing, eval_time: 9m }
      - alertname: LogBrokerGroupRebalancing
        eval_time: 37m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", group: "billing" }
            exp_annotations:
              summary: "Group billing keeps rebalancing."
              description: >-
                A member crashes again and again, or misses its session timeout. Read the logs of its consumers.

  - name: QueueBlocked
    interval: 1m
    input_series:
      - { series: 'logbroker_queue_blocked_partitions{job="logbroker",instance="host1:7080",queue="billing",reason="dead_letter_topic"}', values: '0x9 1x60' }
      - { series: 'logbroker_queue_blocked_partitions{job="logbroker",instance="host1:7080",queue="billing",reason="key"}', values: '1x70' }
    alert_rule_test:
      - { alertname: LogBrokerQueueBlocked, eval_time: 9m }
      - alertname: LogBrokerQueueBlocked
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: critical, job: "logbroker", queue: "billing", reason: "dead_letter_topic" }
            exp_annotations:
              summary: "Queue billing cannot deliver records: dead_letter_topic."
              description: >-
                "logbroker queue describe" names the partitions, the cause and the way out.

  - name: QueueBehind
    interval: 1m
    input_series:
      - { series: 'logbroker_queue_oldest_ready_seconds{job="logbroker",instance="host1:7080",queue="billing"}', values: '5x9 400x60' }
      - { series: 'logbroker_queue_workers{job="logbroker",instance="host1:7080",queue="billing"}', values: '2x70' }
      - { series: 'logbroker_queue_oldest_ready_seconds{job="logbroker",instance="host1:7080",queue="unused"}', values: '400x70' }
      - { series: 'logbroker_queue_workers{job="logbroker",instance="host1:7080",queue="unused"}', values: '0x70' }
    alert_rule_test:
      - { alertname: LogBrokerQueueBehind, eval_time: 9m }
      - alertname: LogBrokerQueueBehind
        eval_time: 22m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", queue: "billing" }
            exp_annotations:
              summary: "Queue billing is more than five minutes behind."
              description: >-
                Add workers, or raise their concurrency. "logbroker queue describe" shows whether the lock limit is reached.

  - name: QueueAbandoned
    interval: 1m
    input_series:
      - { series: 'logbroker_queue_blocked_partitions{job="logbroker",instance="host1:7080",queue="billing",reason="no_worker"}', values: '0x9 1x60' }
      - { series: 'logbroker_queue_workers{job="logbroker",instance="host1:7080",queue="billing"}', values: '2x9 0x60' }
      - { series: 'logbroker_queue_blocked_partitions{job="logbroker",instance="host1:7080",queue="unused",reason="no_worker"}', values: '1x70' }
      - { series: 'logbroker_queue_workers{job="logbroker",instance="host1:7080",queue="unused"}', values: '0x70' }
    alert_rule_test:
      - { alertname: LogBrokerQueueAbandoned, eval_time: 9m }
      - alertname: LogBrokerQueueAbandoned
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", queue: "billing" }
            exp_annotations:
              summary: "Queue billing has lost its workers, and records wait for them."
              description: >-
                Start its workers. If the queue is no longer needed, remove it with "logbroker queue delete", because retention may wait
                for it.

  - name: QueueHoldsRetention
    interval: 1m
    input_series:
      - { series: 'logbroker_queue_oldest_unfinished_seconds{job="logbroker",instance="host1:7080",queue="billing"}', values: '691200x70' }
      - { series: 'logbroker_queue_retention_waiting_partitions{job="logbroker",instance="host1:7080",queue="billing",reason="overdue"}', values: '0x9 1x60' }
      - { series: 'logbroker_queue_oldest_unfinished_seconds{job="logbroker",instance="host1:7080",queue="reminders"}', values: '691200x70' }
      - { series: 'logbroker_queue_retention_waiting_partitions{job="logbroker",instance="host1:7080",queue="reminders",reason="scheduled"}', values: '1x70' }
      - { series: 'logbroker_queue_oldest_unfinished_seconds{job="logbroker",instance="host1:7080",queue="unlimited"}', values: '691200x70' }
      - { series: 'logbroker_queue_retention_waiting_partitions{job="logbroker",instance="host1:7080",queue="unlimited",reason="overdue"}', values: '0x70' }
      - { series: 'logbroker_disk_total_bytes{job="logbroker",instance="host1:7080"}', values: '100x70' }
      - { series: 'logbroker_disk_free_bytes{job="logbroker",instance="host1:7080"}', values: '80x39 40x30' }
    alert_rule_test:
      - { alertname: LogBrokerQueueHoldsRetention, eval_time: 24m }
      - alertname: LogBrokerQueueHoldsRetention
        eval_time: 39m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", queue: "billing" }
            exp_annotations:
              summary: "Retention waits for queue billing, whose oldest job is 8d 0h 0m 0s old."
              description: >-
                Retention keeps that job and all later records, so the disks fill. "logbroker cluster health" names the job. Start the
                queue's workers, or drop its jobs with "logbroker queue reset" or "logbroker queue delete".
      - alertname: LogBrokerQueueHoldsRetention
        eval_time: 60m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", queue: "billing" }
            exp_annotations:
              summary: "Retention waits for queue billing, whose oldest job is 8d 0h 0m 0s old."
              description: >-
                Retention keeps that job and all later records, so the disks fill. "logbroker cluster health" names the job. Start the
                queue's workers, or drop its jobs with "logbroker queue reset" or "logbroker queue delete".
          - exp_labels: { severity: warning, job: "logbroker", queue: "reminders" }
            exp_annotations:
              summary: "Retention waits for queue reminders, whose oldest job is 8d 0h 0m 0s old."
              description: >-
                Retention keeps that job and all later records, so the disks fill. "logbroker cluster health" names the job. Start the
                queue's workers, or drop its jobs with "logbroker queue reset" or "logbroker queue delete".

  - name: QueueRecordsDead
    interval: 1m
    input_series:
      - { series: 'logbroker_queue_finished_total{job="logbroker",instance="host1:7080",queue="billing",outcome="dead"}', values: '0x9 1x60' }
      - { series: 'logbroker_queue_finished_total{job="logbroker",instance="host1:7080",queue="billing",outcome="accepted"}', values: '0+9x70' }
    alert_rule_test:
      - { alertname: LogBrokerQueueRecordsDead, eval_time: 9m }
      - alertname: LogBrokerQueueRecordsDead
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", queue: "billing" }
            exp_annotations:
              summary: "Records of queue billing were rejected or ran out of attempts."
              description: >-
                Their dead letters say why. Fix the cause, then run "logbroker queue redrive". A queue without a dead-letter topic has
                dropped them.

  - name: QueueRecordsExpired
    interval: 1m
    input_series:
      - { series: 'logbroker_queue_finished_total{job="logbroker",instance="host1:7080",queue="billing",outcome="expired"}', values: '0x9 1x60' }
    alert_rule_test:
      - { alertname: LogBrokerQueueRecordsExpired, eval_time: 9m }
      - alertname: LogBrokerQueueRecordsExpired
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", queue: "billing" }
            exp_annotations:
              summary: "Records were deleted before queue billing had finished them."
              description: >-
                Set retention.queues=wait on its topics, so that retention waits for the queue.

  - name: ArchiveFailing
    interval: 1m
    input_series:
      - { series: 'logbroker_archive_failing_partitions{job="logbroker",instance="host1:7080",topic="orders"}', values: '2x3 0x5 2x60' }
    alert_rule_test:
      - { alertname: LogBrokerArchiveFailing, eval_time: 9m }
      - alertname: LogBrokerArchiveFailing
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker" }
            exp_annotations:
              summary: "The archive fails for 2 partitions of logbroker."
              description: >-
                Run "logbroker archive status", which names the cause. Records stay on the disks meanwhile, and readers of archived ones may wait.

  - name: ArchiveBehind
    interval: 1m
    input_series:
      - { series: 'logbroker_archive_unarchived_age_seconds{job="logbroker",instance="host1:7080",topic="orders"}', values: '0+60x5 0+60x60' }
    alert_rule_test:
      - { alertname: LogBrokerArchiveBehind, eval_time: 9m }
      - alertname: LogBrokerArchiveBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", topic: "orders" }
            exp_annotations:
              summary: "Records of orders have not reached the archive for more than 15 minutes."
              description: >-
                A restore would lose them, and they fill the disks. Run "logbroker archive status" and "logbroker transaction list --open".

  - name: TransactionOpen
    interval: 1m
    input_series:
      - { series: 'logbroker_transaction_oldest_seconds{job="logbroker",instance="host1:7080"}', values: '0x9 0+60x10' }
    alert_rule_test:
      - { alertname: LogBrokerTransactionOpen, eval_time: 9m }
      - alertname: LogBrokerTransactionOpen
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "A transaction of host1:7080 has held readers up for more than five minutes."
              description: >-
                Find it with "logbroker transaction list --open". It ends at its timeout, or with "logbroker transaction abort".

  - name: CertificateExpires
    interval: 1m
    input_series:
      - { series: 'logbroker_certificate_expiry_timestamp_seconds{job="logbroker",instance="host1:7080"}', values: '1210170x70' }
    alert_rule_test:
      - { alertname: LogBrokerCertificateExpires, eval_time: 9m }
      - alertname: LogBrokerCertificateExpires
        eval_time: 27m
        exp_alerts:
          - exp_labels: { severity: warning, job: "logbroker", instance: "host1:7080" }
            exp_annotations:
              summary: "The certificate of host1:7080 or of its CA expires within two weeks."
              description: >-
                Put new files in place of the old ones, as docs/operations/security.md says. The node takes them without a restart.

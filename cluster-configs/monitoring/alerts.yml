# Prometheus alert rules. Adjust the lag, rebalance and disk thresholds to your workload.
groups:
  - name: broker
    rules:
      - alert: BrokerDown
        expr: up{job=~"broker.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: Check the host and the log, and restart the broker.

      - alert: MetricsLackNames
        expr: (count by (job, instance) (broker_topic_size_bytes) or 0 * sum by (job, instance) (broker_replication_replicas > 0)) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hides its topics and groups from Prometheus, so their alerts cannot fire"
          description: Scrape as the user metrics, with the password in metrics.password.file.

      - alert: BrokerNotReady
        expr: broker_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} does not serve clients"
          description: Check its log. It needs a majority of the metadata voters to start.

      - alert: BrokerNotCaughtUp
        expr: broker_caught_up == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has not caught up"
          description: Do not stop another broker. Its /health/ready returns the reason.

      - alert: NoMetadataLeader
        expr: sum by (job) (broker_metadata_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The metadata quorum has no leader"
          description: Start a majority of the metadata voters.

      - alert: LeaderlessPartitions
        expr: max by (job) (broker_partitions_leaderless) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: Run broker cluster health and start a majority of their replicas.

      - alert: UnderMinIsrPartitions
        expr: sum by (job) (broker_partitions_under_min_isr) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions reject acks=all writes"
          description: Run broker cluster health and restore the missing replicas.

      - alert: UnderReplicatedPartitions
        expr: sum by (job) (broker_partitions_under_replicated) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          description: Run broker cluster health. Do not stop another broker.

      - alert: TopicsWithTwoReplicas
        expr: max by (job) (broker_topics_two_replicas) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} topics tolerate no stopped broker"
          description: Run broker cluster health for their names, and add a third replica.

      - alert: ReplicasAbstaining
        expr: broker_replication_abstaining > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has replicas that cannot vote"
          description: Check that their leaders are up and that re-replication makes progress.

      - alert: CorruptDataFound
        expr: increase(broker_replication_scrub_damaged_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} found corrupt data"
          description: Check the disk. The replica is re-replicated if another copy exists.

      - alert: DiskSpaceLow
        expr: broker_disk_free_bytes / broker_disk_capacity_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has less than 15% free disk space"
          description: Lower retention, grow the disk or reassign partitions.

      - alert: DiskHung
        expr: broker_disk_state == 2
        labels: {severity: critical}
        annotations:
          summary: "The disk of broker {{ $labels.broker }} is hung"
          description: Check the device and the kernel log. See disk_hung in docs/operate/runbooks.md.

      - alert: DiskSlowerThanPeers
        expr: broker_disk_state == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of broker {{ $labels.broker }} is far slower than the other brokers' disks"
          description: Check the device and its I/O limits. See disk_slow in docs/operate/runbooks.md.

      - alert: BrokerSlowerThanPeers
        expr: broker_demoted == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} is far slower than the other brokers, and has stopped leading"
          description: Check its bandwidth, packet loss and CPU limits. See broker_slow in docs/operate/runbooks.md.

      - alert: DiskFull
        expr: broker_replication_storage_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} refuses records because its disk is full"
          description: Delete records, lower retention or grow the disk. See disk_full in docs/operate/runbooks.md.

      - alert: BrokerLinkDown
        expr: broker_health_condition{condition=~"link_down|broker_isolated"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A link between broker {{ $labels.broker }} and a running broker is down"
          description: Run broker cluster health --links. See link_down in docs/operate/runbooks.md.

      - alert: DiskReserveExhausted
        expr: broker_health_condition{condition="disk_reserve_exhausted"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} has no disk space for commits and acknowledgements"
          description: Free disk space. See disk_reserve_exhausted in docs/operate/runbooks.md.

      - alert: BalancerStuck
        expr: broker_balancer_state{state="stuck"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The balancer cannot repair the cluster
          description: Run `broker cluster balancer status`. See balancer_stuck in docs/operate/runbooks.md.

      - alert: ReplicaStateLost
        expr: broker_replication_state_lost > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} lost a checkpoint and has not found another copy"
          description: Start the other replicas. See state_lost in docs/operate/runbooks.md.

      - alert: ReplicaFailed
        expr: broker_replicas_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} has quarantined {{ $value }} replicas"
          description: Keep their files, and run broker debug bundle. See replica_failed in docs/operate/runbooks.md.

      - alert: HistoryDiverged
        expr: broker_health_condition{condition="history_diverged"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} refuses a peer that holds another history"
          description: Keep all data directories. See history_diverged in docs/operate/runbooks.md.

      - alert: CopiedBroker
        expr: broker_health_condition{condition=~"data_rolled_back|duplicate_broker"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} reports {{ $labels.condition }}"
          description: See data_rolled_back and duplicate_broker in docs/operate/runbooks.md.

      - alert: RecentCrash
        expr: broker_health_condition{condition="recent_crash"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} reports {{ $labels.condition }}"
          description: Run broker debug bundle. See recent_crash in docs/operate/runbooks.md.

      - alert: RemoteStorageUnavailable
        expr: broker_health_condition{condition="remote_storage_unavailable"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Requests of broker {{ $labels.broker }} to remote storage fail"
          description: Tiered records cannot be read, and the disks fill. See Outages in docs/operate/tiered-storage.md.

      - alert: RemoteStorageSlow
        expr: broker_health_condition{condition="remote_storage_slow"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Remote storage responds slowly to broker {{ $labels.broker }}"
          description: Check the store and the network. See Outages in docs/operate/tiered-storage.md.

      - alert: RemoteStorageNotOwned
        expr: broker_remote_storage_owner == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} may not write to remote storage"
          description: Run broker cluster health. See Ownership in docs/operate/tiered-storage.md.

      - alert: RemoteUploadsStuck
        expr: broker_health_condition{condition=~"remote_upload_stuck|remote_storage_missing|remote_eviction_blocked"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} does not upload or evict tiered topics"
          description: Its disk may fill. Run broker cluster health, and see the condition in docs/operate/runbooks.md.

      - alert: RemoteDataUnreadable
        expr: broker_health_condition{condition=~"remote_object_corrupt|remote_manifest_incomplete"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Broker {{ $labels.broker }} found corrupt or missing objects"
          description: Run broker cluster health for their names. See docs/operate/tiered-storage.md.

      - alert: BackupOverdue
        expr: broker_health_condition{condition="backup_overdue"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The latest backup is older than backup.interval.ms"
          description: Run broker cluster health for the cause. See backup_overdue in docs/operate/runbooks.md.

      - alert: BackupIncomplete
        expr: broker_health_condition{condition="backup_incomplete"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The latest backup needs missing or corrupt objects"
          description: Run broker backup verify. See Verify in docs/operate/backup.md.

      - alert: BackupNeedsAttention
        expr: broker_health_condition{condition=~"backup_history_incomplete|backup_unverified|retention_extended"} == 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} reports {{ $labels.condition }}"
          description: Run broker cluster health for the remedy. See docs/operate/backup.md.

      - alert: CopyDependsOnOriginal
        expr: broker_health_condition{condition="remote_copy_dependent"} == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} still reads from the original cluster's prefix"
          description: Run broker cluster health for the cause. See docs/operate/backup.md.

      - alert: TopicRestoreStuck
        expr: broker_health_condition{condition="topic_restore_stuck"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The restore of a topic makes no progress"
          description: Run broker topic restores for the cause. See docs/operate/backup.md.

      - alert: TopicCopyStalled
        expr: broker_health_condition{condition="topic_copy_stalled"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The copy of a topic from another cluster has stopped"
          description: Run broker migrate copy again, or cancel it. See docs/migrate/migration.md.

      - alert: StandbyNotReady
        expr: broker_health_condition{condition="standby_not_ready"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No standby site could take over at once"
          description: Run broker site status for the cause. See docs/operate/second-site.md.

      - alert: StandbyLagging
        expr: broker_standby_lag_seconds > 120
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The newest backup point on standby broker {{ $labels.broker }} is {{ $value }} s old"
          description: Check the active site and its backups with broker site status.

      - alert: SiteLogUnavailable
        expr: broker_health_condition{condition="site_log_unavailable"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} would not learn of a failover"
          description: Check its access to the object store. See docs/operate/second-site.md.

      - alert: BackupCleanupFailing
        expr: broker_health_condition{condition="backup_cleanup_failing"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Old backups cannot be deleted"
          description: Check the permission to delete objects.

      - alert: SlowDiskFlush
        expr: histogram_quantile(0.99, rate(broker_replication_flush_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} takes over 500 ms to flush"
          description: Check the load and health of the disk.

      - alert: RequestErrors
        expr: rate(broker_request_errors_total{error=~"UnknownServerError|KafkaStorageError|RequestTimedOut|NotEnoughReplicas.*"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} returns {{ $labels.error }} to {{ $labels.api }}"
          description: Run broker cluster health and check the log.

      - alert: ConsumerLagHigh
        expr: max by (job, group, topic) (broker_group_lag) > 100000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} lags by {{ $value }} on {{ $labels.topic }}"
          description: Run broker group describe. Restart or add consumers.

      - alert: ConsumerGroupStalled
        expr: max by (job, group, topic) (broker_group_stalled_seconds) > 600
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has made no progress in {{ $labels.topic }} for 10 minutes"
          description: >-
            Restart or fix its consumers. This also fires for a group that has never committed, or that polls less
            often. See group_stalled in docs/operate/runbooks.md.

      - alert: ConsumerGroupFallingBehind
        expr: broker_group_oldest_age_seconds * broker_group_lag_trend > 900
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is over 15 minutes late in {{ $labels.topic }}, and falling behind"
          description: Run broker group describe. Add consumers, or make them faster.

      - alert: GroupLosingRecords
        expr: broker_health_condition{condition="group_losing_records"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A group has lost records that it had not processed, or is about to"
          description: Run broker cluster health to find it. See group_losing_records in docs/operate/runbooks.md.

      - alert: TransactionHanging
        expr: broker_health_condition{condition="transaction_hanging"} == 1
        labels: {severity: warning}
        annotations:
          summary: "A transaction that no coordinator ends blocks a partition of broker {{ $labels.broker }}"
          description: Abort it. See transaction_hanging in docs/operate/runbooks.md.

      - alert: FrequentRebalances
        expr: sum by (job) (increase(broker_group_rebalances_total[10m])) > 50
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer groups keep rebalancing"
          description: Search the logs for "is rebalancing" to find the group and the reason.

      - alert: TransactionOpenTooLong
        expr: broker_transaction_oldest_age_seconds > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} coordinates a transaction older than 15 minutes"
          description: It blocks read_committed consumers. Check that its partitions have leaders.

      - alert: ConnectionsNearLimit
        expr: broker_connections / broker_connections_limit > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} is near max.connections"
          description: Look for a connection leak, or raise the limit.

      - alert: MemoryBudgetNearLimit
        expr: broker_memory_used_bytes{budget!~"tail_cache|read_ahead"} / broker_memory_limit_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has nearly used up its {{ $labels.budget }} budget"
          description: Look for slow clients, or give the broker more memory.

      - alert: MemoryPressure
        expr: broker_health_condition{condition="memory_pressure"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} is low on memory, and slows its clients down"
          description: Reduce the load, delete unused topics, groups or schemas, or add memory.

      - alert: StateBudgetNearlyUsed
        expr: broker_health_condition{condition="budget_nearly_used"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} has used over 80% of a state budget"
          description: See budget_nearly_used in docs/operate/runbooks.md.

      - alert: StateBudgetRefusals
        expr: rate(broker_state_refusals_total[5m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} refuses new entries of the {{ $labels.budget }} budget"
          description: See budget_nearly_used in docs/operate/runbooks.md.

      - alert: TeamLimitNearlyReached
        expr: broker_health_condition{condition="team_limit_nearly_reached"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A team uses 80% of a limit; see broker team list"
          description: See team_limit_nearly_reached in docs/operate/runbooks.md.

      - alert: TeamLimitReached
        expr: broker_health_condition{condition="team_limit_reached"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A team has reached a limit; see broker team list"
          description: See team_limit_reached in docs/operate/runbooks.md.

      - alert: QueueSaturated
        expr: broker_queue_saturated > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "New records of {{ $labels.topic }} wait for memory in group {{ $labels.group }}"
          description: See queue_saturated in docs/operate/runbooks.md.

      - alert: CertificateExpiresSoon
        expr: broker_tls_certificate_expiry_seconds < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate of broker {{ $labels.broker }} expires within 14 days"
          description: Replace the keystore file, or the CA if that expires first. The broker's health names which.

      - alert: CertificateProblem
        expr: broker_health_condition{condition="certificate_problem"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} refused a new certificate, or uses one that expires soon"
          description: See certificate_problem in docs/operate/runbooks.md.

      - alert: AuthenticationFailures
        expr: sum by (job, listener) (rate(broker_authentication_failures_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Logins keep failing on listener {{ $labels.listener }}"
          description: Search the log for "authentication failed", which names the address and the reason.

      - alert: QueueAlmostFull
        expr: broker_queue_used_percent >= 85
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Topic {{ $labels.topic }} has used {{ $value }} % of its backlog limit"
          description: It refuses writes at 100 %. See queue_full in docs/operate/runbooks.md.

      - alert: QueueUnattended
        expr: broker_health_condition{condition="queue_unattended"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A queue on broker {{ $labels.broker }} has jobs and no workers"
          description: Start its workers. See queue_unattended in docs/operate/runbooks.md.

      - alert: QueueJobsHeld
        expr: broker_health_condition{condition="queue_held"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An open transaction holds jobs of a queue on broker {{ $labels.broker }}"
          description: End it, or fence its producer. See queue_held in docs/operate/runbooks.md.

      - alert: QueueConsumerStalled
        expr: broker_health_condition{condition="queue_consumer_stalled"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A consumer on broker {{ $labels.broker }} has not settled its oldest job for 10 minutes"
          description: Run broker cluster health to find it. See queue_consumer_stalled in docs/operate/runbooks.md.

      - alert: QueueJobLooping
        expr: broker_health_condition{condition="queue_looping"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Consumers keep returning a job of a queue on broker {{ $labels.broker }}"
          description: Make them fail or reject it. See queue_looping in docs/operate/runbooks.md.

      - alert: QueueWaitsForRetries
        expr: broker_health_condition{condition="queue_waits_for_retries"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Jobs of a queue on broker {{ $labels.broker }} wait for the retries of failing ones"
          description: Let them overtake, or add a worker. See queue_waits_for_retries in docs/operate/runbooks.md.

      - alert: QueueIndexFull
        expr: broker_health_condition{condition="queue_index_full"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} lacks the memory to order the whole backlog of a queue"
          description: Add workers or memory. See queue_index_full in docs/operate/runbooks.md.

      - alert: QueueDeduplicationShort
        expr: broker_health_condition{condition="queue_deduplication_short"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} lacks the memory for a queue's whole deduplication window"
          description: Shorten it, or add memory. See queue_deduplication_short in docs/operate/runbooks.md.

      - alert: DeadLettersBlocked
        expr: broker_health_condition{condition="dead_letters_blocked"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} cannot write dead letters"
          description: See dead_letters_blocked in docs/operate/runbooks.md.

      - alert: DeadLettersWaiting
        expr: max by (job, group, topic) (broker_queue_dead_letters_waiting) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} dead letters of {{ $labels.group }} wait in {{ $labels.topic }}"
          description: Fix the cause and redrive them. See DeadLettersWaiting in docs/operate/runbooks.md.

      - alert: NewDeadLetters
        expr: increase(broker_queue_dead_letters_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} has new dead letters"
          description: Fix the cause and redrive them. See NewDeadLetters in docs/operate/runbooks.md.

      - alert: QueueRecordsDiscarded
        expr: >-
          broker_queue_discarded_total
          - (broker_queue_discarded_total offset 10m or 0 * broker_queue_discarded_total) > 0
        labels: {severity: critical}
        annotations:
          summary: "Share group {{ $labels.group }} discarded failed records of {{ $labels.topic }}"
          description: Give it a dead-letter topic. See queue_discards in docs/operate/runbooks.md.

      - alert: QueueRecordsRemoved
        expr: increase(broker_queue_removed_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Share group {{ $labels.group }} lost unfinished records of {{ $labels.topic }}"
          description: They were deleted from the log. See queue_discards in docs/operate/runbooks.md.

      # Disk loops are left out: they flush continuously under a moderate load, and then take more in each round.
      - alert: LoopSaturated
        expr: rate(broker_loop_busiest_seconds_total{kind=~"groups|ticker|peer_.*|routing_.*"}[5m]) > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.kind }} loop of broker {{ $labels.broker }} is busy more than 90% of the time"
          description: Spread the load over more partitions, loops or brokers. See docs/reference/metrics.md.

      - alert: ClockSkew
        expr: abs(broker_clock_skew_seconds) + broker_clock_uncertainty_seconds >= 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of broker {{ $labels.broker }} disagrees with the other brokers' or has jumped"
          description: Check NTP. See clock_skew in docs/operate/runbooks.md.

      - alert: PeerPortOpen
        expr: broker_peer_port_open == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} does not require other brokers to authenticate"
          description: Set peer.secret or use TLS between brokers. See peer_port_open in docs/operate/runbooks.md.

      - alert: PeerAuthenticationFailures
        expr: rate(broker_peer_authentication_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ $labels.broker }} keeps rejecting a peer without valid credentials"
          description: Find its address in the broker's log. See peer_port_open in docs/operate/runbooks.md.

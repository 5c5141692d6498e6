using System.Diagnostics.Metrics;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>This node's gauges; counters are in <see cref="ClusterMetrics"/>. Stateless; runs on the scraping thread.</summary>
internal sealed class NodeGauges(
    LocalNode self, LogEnvironment logs, PeerRouter peers, ClusterMetrics metrics, ProduceBudget budget, IBrokerThreads threads,
    ClusterView cluster, ClusterDescriber describer, PartitionReader reader, GroupLags groupLags, IScrubber scrubber)
{
    /// <summary>
    /// Adds all gauges to the broker's meter. The meter keeps them, and the objects that they read, alive until it is disposed.
    /// </summary>
    public void Observe()
    {
        groupLags.Observe();
        Gauge("logbroker_leaderless_partitions", null, "Partitions without a leader.", () => describer.Status.PartitionsLeaderless);
        Gauge("logbroker_quarantined_partitions", null, "Damaged partitions.", () => describer.Status.PartitionsQuarantined);
        Gauge(
            "logbroker_damaged_replicas", null, "Replicas with unrepaired damage that still serve. Quarantined ones do not count.",
            () => scrubber.Status.Damage.Count(replica => !replica.IsQuarantined));
        Gauge(
            "logbroker_scrub_cycle_age_seconds", "s", "Time since the last complete scrub cycle, or since scrubbing began.",
            () => scrubber.Status.CycleAgeMs / 1000);
        Gauge("logbroker_scrub_period_seconds", "s", "Storage:ScrubPeriod; 0 if the cycle is off.", () => scrubber.Status.PeriodMs / 1000);
        Gauge(
            "logbroker_under_replicated_partitions", null, "Partitions led here with replicas that are not in sync.",
            () => describer.Status.PartitionsUnderReplicated);
        Gauge(
            "logbroker_controller_active", null, "1 on the node that leads the metadata log.",
            () => cluster.IsController ? 1 : 0);
        Gauge(
            "logbroker_moving_partitions", null, "Partitions of the cluster that are moving to other nodes.",
            () => cluster.Hosted.Catalog.Topics.SelectMany(PartitionInfo.MovingOf).Count());
        Gauge(
            "logbroker_move_left_bytes", "By", "Bytes that new replicas of partitions led here have still to copy.",
            () => cluster.Hosted.Replicas.Sum(r => r.Move?.BytesLeft ?? 0));
        Gauge(
            "logbroker_clock_offset_seconds", "s", "How far this machine's clock is ahead of the majority's; 0 within five seconds.",
            () => self.ClockOffsetMs / 1000);
        Gauge("logbroker_disk_free_bytes", "By", "Free space on the data disk.", () => logs.Space.Space.FreeBytes);
        Gauge("logbroker_disk_total_bytes", "By", "Size of the data disk.", () => logs.Space.Space.TotalBytes);
        Gauge("logbroker_pacer_window_bytes", "By", "Bulk I/O that may be at the disk beside small commits.", () => logs.Pacer.WindowBytes);
        Gauge("logbroker_segments", null, "Segments of all logs.", () => cluster.Hosted.Replicas.Sum(r => r.Log.SegmentCount));
        Gauge("logbroker_fetches_parked", null, "Fetches that wait for data.", () => reader.FetchesParked);
        Gauge("logbroker_produce_queue_bytes", "By", "Batches that wait to be appended.", () => budget.Bytes);
        Gauge(
            "logbroker_idempotent_producers", null, "Idempotent producers remembered, in each partition that they write to.",
            () => cluster.Hosted.Replicas.Sum(r => (long)r.ProducersRemembered));
        Gauge(
            "logbroker_cleaner_max_dirty_percent", null, "Largest part of a log's closed segments that waits for compaction, in percent.",
            () => DirtyParts().Select(d => (long)(d.Ratio * 100)).DefaultIfEmpty(0).Max());
        Gauge(
            "logbroker_cleaner_lag_seconds", "s", "Age of the oldest record that waits for a compaction that is due.",
            () => DirtyParts().Where(d => d.IsDue).Select(d => Math.Max(0, self.WallClockMs - d.OldestMs) / 1000).DefaultIfEmpty(0).Max());
        ReplicaGauge("logbroker_topic_partition_start_offset", null, "First offset kept.", r => r.Context.Start.Value);
        ReplicaGauge("logbroker_topic_partition_high_watermark", null, "End of committed records.", r => r.Log.Bounds.HighWatermark.Value);
        ReplicaGauge(
            "logbroker_topic_partition_last_stable_offset", null, "End for committed readers: the start of the oldest open transaction.",
            r => r.Context.LastStableOffset.Value);
        ReplicaGauge("logbroker_topic_partition_log_end_offset", null, "End of the log.", r => r.Log.Bounds.End.Value);
        ReplicaGauge("logbroker_topic_partition_bytes", "By", "Bytes of the log.", r => r.Log.SizeBytes);
        ReplicaGauge("logbroker_topic_partition_leader", null, "Node id of the leader, 0 for none.", r => r.View.Leader.Value);
        metrics.Meter.CreateObservableGauge(
            "logbroker_table_entries", TableEntries, null, "Keys in this node's materialized tables of a topic.");
        ReplicaGauge(
            "logbroker_topic_partition_in_sync_replicas", null, "Voters in sync, of partitions led here.",
            r => self.IsStandalone ? (r.View.Leader == self.Id ? 1 : 0) : r.Progress.Count(p => p.IsInSync));
        metrics.Meter.CreateObservableCounter(
            "logbroker_hard_states_written_total", () => threads.HardStates.Written, null, "Votes and epochs made durable.");
        if (!self.IsStandalone)
        {
            ObservePeers();
        }
    }

    /// <summary>Creates a reader of the counters from which samples are made.</summary>
    public NodeCounts OpenCounts() => new(logs, cluster, groupLags.OpenSampled());

    private void ObservePeers()
    {
        PeerGauge(
            "logbroker_peer_heard", null, "1 while the peer is reachable in both directions.", n => peers.IsReachable(n) ? 1 : 0);
        PeerGauge(
            "logbroker_replication_lag_records", null, "Records of partitions led here that the peer has not reported as durable.",
            n => ProgressOfPeer(n).Sum(l => l.LagRecords));
        PeerGauge(
            "logbroker_replication_lag_seconds", "s", "Age of the oldest record of a partition led here that the peer lacks.",
            n => ProgressOfPeer(n).Select(l => l.LagMs).DefaultIfEmpty(0).Max() / 1000);
    }

    private IEnumerable<DirtyStats> DirtyParts() =>
        cluster.Hosted.ReplicasOf(topic => topic.Config.IsCompacted).Select(r => ReplicaCompaction.Of(r).DirtyStats);

    private IEnumerable<ReplicaProgress> ProgressOfPeer(NodeId node) =>
        peers.All().SelectMany(r => r.Progress).Where(p => p.Node == node);

    private void PeerGauge(string name, string? unit, string description, Func<NodeId, long> value)
    {
        metrics.Meter.CreateObservableGauge(
            name,
            () => peers.Nodes!.Peers.Others
                .Select(n => new Measurement<long>(value(n.Node), new KeyValuePair<string, object?>("peer", n.Node.Value))),
            unit,
            description);
    }

    private void Gauge(string name, string? unit, string description, Func<long> value) =>
        metrics.Meter.CreateObservableGauge(name, value, unit, description);

    private void ReplicaGauge(string name, string? unit, string description, Func<PartitionReplica, long> value) =>
        metrics.Meter.CreateObservableGauge(name, () => MeasureReplicas(value), unit, description);

    private IEnumerable<Measurement<long>> TableEntries() => cluster.Hosted.Replicas
        .Where(r => ReplicaTable.Of(r).ViewIfUsed is not null)
        .GroupBy(r => r.Topic.Name, StringComparer.Ordinal)
        .Select(t => new Measurement<long>(
            t.Sum(r => ReplicaTable.Of(r).ViewIfUsed?.Entries ?? 0), new KeyValuePair<string, object?>("topic", t.Key)));

    private IEnumerable<Measurement<long>> MeasureReplicas(Func<PartitionReplica, long> value) =>
        cluster.Hosted.Replicas.Select(r => new Measurement<long>(
            value(r),
            new KeyValuePair<string, object?>("topic", r.Topic.Name),
            new KeyValuePair<string, object?>("partition", r.Index)));
}

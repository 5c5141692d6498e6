using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Reports metrics of the groups that this node coordinates. Values are about a second old. Only a partition's leader knows its end offset,
/// so the lag in a partition that another node leads comes from that leader's last report (<see cref="RemoteEndOffsets"/>). This class also
/// sends such reports to other coordinators. It runs on the threads that collect metrics, and never waits for another node.
/// </summary>
public sealed class GroupLags(
    LocalNode self, PeerRouter peers, ClusterMetrics metrics, IBrokerThreads threads, ClusterView cluster,
    GroupCoordinators coordinators)
{
    private readonly ConcurrentDictionary<NodeId, bool> _responding = [];
    private readonly RemoteEndOffsets _remoteEnds = new(self, peers);

    /// <summary>Samples have requests of their own, so that they and scrapes do not replace each other's.</summary>
    private readonly RemoteEndOffsets _sampledEnds = new(self, peers, firstRequestId: 1L << 48, requestMsMin: 0);

    /// <summary>Creates the reader of lag for the node's samples.</summary>
    public SampledLags OpenSampled() => new(self, cluster, coordinators, _sampledEnds);

    /// <summary>Adds the metrics of groups to those of the broker.</summary>
    public void Observe()
    {
        Meter meter = metrics.Meter;
        meter.CreateObservableGauge(
            "logbroker_consumer_group_members", () => OfEachGroup(g => g.Members), null, "Members of a group.");
        meter.CreateObservableCounter(
            "logbroker_consumer_group_rebalances_total", () => OfEachGroup(g => g.Rebalances), null,
            "Target assignment changes since this node became the coordinator.");
        meter.CreateObservableGauge(
            "logbroker_consumer_group_lag", () => OfEachTopic(l => l.IsKnown ? l.Records : null), null,
            "Records between the committed offset and the end, per topic; counted from the log start for owned partitions with no commit.");
        meter.CreateObservableGauge(
            "logbroker_consumer_group_lag_max", () => OfEachGroup(g => MaxKnown(LagsOf(g, withAge: false), l => l.Records)), null,
            "Records between the committed offset and the end, for the partition with the largest lag.");
        meter.CreateObservableGauge(
            "logbroker_consumer_group_lag_seconds",
            () => OfEachGroup(g => MaxKnown(LagsOf(g, withAge: true), l => l.AgeMs / 1000)), "s",
            "Time since the oldest record that the group has not committed was appended.");
        meter.CreateObservableGauge(
            "logbroker_consumer_group_held_back", () => OfEachTopic(l => l.HeldBack), null,
            "Offsets from the oldest open transaction on that the group has not committed, per topic. The lag does not count them.");
    }

    private IEnumerable<GroupSnapshot> Snapshots() => coordinators.Host.All.SelectMany(c => c.Descriptions.Snapshots);

    /// <summary>Returns one series for each group that has a value.</summary>
    private IEnumerable<Measurement<long>> OfEachGroup(Func<GroupSnapshot, long?> value) =>
        from g in Snapshots()
        let known = value(g)
        where known is not null
        select new Measurement<long>(known.Value, new KeyValuePair<string, object?>("group", g.Group));

    /// <summary>A topic with an unknown value in any partition has no series, because its sum would be too low.</summary>
    private IEnumerable<Measurement<long>> OfEachTopic(Func<GroupPartitionLag, long?> value) => Snapshots().SelectMany(g =>
        LagsOf(g, withAge: false)
        .GroupBy(l => l.Topic, StringComparer.Ordinal)
        .Where(t => t.All(l => value(l) is not null))
        .Select(t => new Measurement<long>(
            t.Sum(value) ?? 0,
            new KeyValuePair<string, object?>("group", g.Group),
            new KeyValuePair<string, object?>("topic", t.Key))));

    /// <summary>
    /// Returns the largest value among the partitions whose lag is known; the true maximum may be higher. Returns null instead of 0 if the
    /// lag of a partition is unknown, or if the group has no partitions (its first commit may be in flight).
    /// </summary>
    private static long? MaxKnown(IEnumerable<GroupPartitionLag> lags, Func<GroupPartitionLag, long> value)
    {
        long greatest = 0;
        int count = 0;
        int known = 0;
        foreach (GroupPartitionLag lag in lags)
        {
            count++;
            if (lag.IsKnown)
            {
                known++;
            }

            greatest = Math.Max(greatest, value(lag));
        }

        return greatest > 0 || (known > 0 && known == count) ? greatest : null;
    }

    /// <summary>Without a commit, lag counts from the log start, where a group begins by default.</summary>
    private IEnumerable<GroupPartitionLag> LagsOf(GroupSnapshot group, bool withAge)
    {
        if (!self.IsStandalone)
        {
            _remoteEnds.Request(RemotePositions()); // for the next scrape
        }

        foreach ((LagPosition position, string topic, HostedPartition partition) in PositionsOf(group))
        {
            RemoteEnd? known = partition.Replica is { View.Serves: true } replica
                ? new RemoteEnd(position.Next, FirstRecord.EndOf(replica, position.Next, withAge), self.MonotonicMs)
                : _remoteEnds.Find(group.Group, position.Partition);
            IReadOnlyList<OffsetGap> gaps = cluster.Hosted.Find(topic)?.Info.GapsOf(partition.Index) ?? [];
            yield return known is not { } at
                ? new GroupPartitionLag(topic, IsKnown: false, 0, 0, HeldBack: null)
                : new GroupPartitionLag(
                    topic,
                    IsKnown: true,
                    gaps.RecordsBetween(Offset.Max(at.Next, at.End.LogStart).Value, at.End.HighWatermark.Value),
                    AgeMsOf(at, position.Next),
                    at.End.Unstable?.CountFrom(at.Next));
        }
    }

    /// <summary>
    /// The reported record keeps ageing only while the group stays at that position. Otherwise a group that keeps up would seem to lag by
    /// the time between two scrapes.
    /// </summary>
    private long AgeMsOf(RemoteEnd report, Offset next)
    {
        if (report.End.FirstMs <= 0)
        {
            return 0;
        }

        long ageMs = self.WallClockMs - report.End.FirstMs;
        if (next != report.Next)
        {
            ageMs -= self.MonotonicMs - report.AtMs;
        }

        return Math.Max(0, ageMs);
    }

    private IEnumerable<RemotePosition> RemotePositions() =>
        from g in Snapshots()
        from at in PositionsOf(g)
        let leader = at.Partition.Leader
        where leader != NodeId.None && leader != self.Id
        select new RemotePosition(leader, g.Group, at.Position);

    /// <summary>Returns the group's positions in the partitions that exist.</summary>
    private IEnumerable<(LagPosition Position, string Topic, HostedPartition Partition)> PositionsOf(GroupSnapshot group)
    {
        HostedTopics hosted = cluster.Hosted;
        foreach (StoredOffset stored in group.Partitions)
        {
            string topic = stored.Partition.Topic;
            int index = stored.Partition.Partition;
            if (hosted.Find(topic) is { } found && (uint)index < (uint)found.Partitions.Length)
            {
                long next = stored is { Offset: LogicalOffset.Latest, IsCommitted: true } ? long.MaxValue : Math.Max(stored.Offset, -1);
                var position = new LagPosition(new PartitionId(found.Info.Id, index), new Offset(next));
                yield return (position, topic, found.Partitions[index]);
            }
        }
    }

    /// <summary>Responds to another node's coordinator. Serves one request per node at a time and drops others, which are resent.</summary>
    public void OnEndOffsetsRequest(NodeId to, PartitionOffsetsQuery request)
    {
        if (!_responding.TryAdd(to, true))
        {
            return;
        }

        threads.Start(async () =>
        {
            // The position of a group that lags is usually not in memory.
            HostedTopics hosted = cluster.Hosted;
            PartitionOffsets[] ReadEnds() => [.. request.Positions.Select(p => EndAt(hosted, p))];
            PartitionOffsets[] ends = threads.Cold is { } cold ? await cold.Run(ReadEnds) : ReadEnds();
            peers.Send(to, new PartitionOffsetsReport(request.Round, [.. ends]));
            _ = _responding.TryRemove(to, out _);
        });
    }

    /// <summary>Handles another node's report on the partitions that it leads.</summary>
    public void OnEndOffsetsResponse(NodeId from, PartitionOffsetsReport response)
    {
        _remoteEnds.OnResponse(from, response);
        _sampledEnds.OnResponse(from, response);
    }

    private static PartitionOffsets EndAt(HostedTopics hosted, LagPosition position) =>
        hosted.Catalog.Find(position.Partition.Topic) is { } topic
        && position.Partition.Index < topic.PartitionCount
        && hosted.Find(topic.Name)!.Partitions[position.Partition.Index].Replica is { View.Serves: true } replica
            ? FirstRecord.EndOf(replica, position.Next, withAge: true)
            : PartitionOffsets.Unknown;

    /// <summary>A group's lag in one partition.</summary>
    /// <param name="Topic">Its topic.</param>
    /// <param name="IsKnown">False until the partition's leader has reported.</param>
    /// <param name="Records">Records after the group's committed offset.</param>
    /// <param name="AgeMs">How long the first of them has been in the partition.</param>
    /// <param name="HeldBack">Offsets after those that open transactions hold back; null if unknown.</param>
    private readonly record struct GroupPartitionLag(string Topic, bool IsKnown, long Records, long AgeMs, long? HeldBack);
}

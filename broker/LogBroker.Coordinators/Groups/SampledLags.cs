using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The lag of a group in one topic.</summary>
/// <param name="Group">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Members">The members of the whole group.</param>
/// <param name="Records">The lag; null while the end of a partition is unknown.</param>
/// <param name="AgeMs">The age of the next record in the partition with the largest lag; null until it has been looked up.</param>
/// <param name="Committed">The sum of the committed offsets.</param>
/// <param name="CommittedPartitions">The number of offsets in that sum.</param>
public readonly record struct GroupTopicLag(
    string Group, string Topic, int Members, long? Records, long? AgeMs, long Committed, int CommittedPartitions)
{
    /// <summary>The offsets after the lag that open transactions hold back; null while unknown for a partition.</summary>
    public long? HeldBack { get; init; }

    /// <summary>Changes when an operator sets the group's offsets.</summary>
    public int Resets { get; init; }
}

/// <summary>
/// Computes the lag of all groups that this node coordinates, cheaply enough to repeat every few seconds. Lag comes from offsets in memory.
/// The age of a record needs a log read, so a pass looks it up for a limited number of groups, in turn. Used by one thread.
/// </summary>
public sealed class SampledLags(LocalNode self, ClusterView cluster, GroupCoordinators coordinators, RemoteEndOffsets remote)
{
    private const int LookupsMax = 50;

    /// <summary>With more groups, extra snapshots would cost too much, and committed offsets are up to a second old.</summary>
    private const int FreshReadersMax = 1_000;

    /// <summary>If only markers are left in a group's worst partition, a lag up to this in its others counts as markers too.</summary>
    private const int MarkersMax = 2;

    /// <summary>Requests for only the bounds of a remote log use this id. No group has it, because it is not valid UTF-16.</summary>
    private const string NoGroup = "\ud800";

    /// <summary>No record follows this position, so its lookup reads nothing.</summary>
    private static readonly Offset AfterAll = new(long.MaxValue);

    private readonly Dictionary<(string Group, string Topic), Reader> _readers = [];
    private readonly Dictionary<string, TopicBounds> _topics = [];

    /// <summary>The next lookups: for the groups that have waited longest, and among those for the largest lags.</summary>
    private readonly PriorityQueue<Reader, (long Waited, long Records)> _due = new();
    private readonly List<RemotePosition> _requests = [];
    private long _pass;

    /// <summary>Requests new snapshots, and the offsets that the last pass needed from other nodes, for the next pass.</summary>
    public void Prepare()
    {
        if (_readers.Count <= FreshReadersMax)
        {
            foreach (GroupCoordinator coordinator in coordinators.Host.All.Where(c => c.Descriptions.Snapshots.Count > 0))
            {
                coordinator.Descriptions.RequestPublish();
            }
        }

        if (_requests.Count > 0)
        {
            remote.Request(_requests);
        }
    }

    /// <summary>Adds the current lags to a list.</summary>
    public void Read(List<GroupTopicLag> lags)
    {
        _pass++;
        _requests.Clear();
        _topics.Clear();
        HostedTopics hosted = cluster.Hosted;
        foreach (GroupSnapshot group in coordinators.Host.All.SelectMany(c => c.Descriptions.Snapshots))
        {
            // A snapshot is in order of topic, and most groups have only one.
            for (int first = 0, end = 0; first < group.Partitions.Count; first = end)
            {
                string name = group.Partitions[first].Partition.Topic;
                if (group.Partitions[^1].Partition.Topic == name)
                {
                    end = group.Partitions.Count;
                }

                while (end < group.Partitions.Count && group.Partitions[end].Partition.Topic == name)
                {
                    end++;
                }

                if (BoundsOf(hosted, name) is { } topic)
                {
                    Measure(group, topic, first, end);
                }
            }
        }

        LookUpAges();
        long nowMs = self.WallClockMs;
        foreach (((string Group, string Topic) key, Reader reader) in _readers)
        {
            if (reader.Pass == _pass)
            {
                lags.Add(reader.LagAt(nowMs));
            }
            else
            {
                _readers.Remove(key);
            }
        }
    }

    private void Measure(GroupSnapshot group, TopicBounds topic, int first, int end)
    {
        if (!_readers.TryGetValue((group.Group, topic.Name), out Reader? reader))
        {
            _readers[(group.Group, topic.Name)] = reader = new Reader();
        }

        long records = 0;
        long? heldBack = 0;
        long small = 0;
        long committed = 0;
        int commits = 0;
        bool isKnown = true;
        Backlog worst = default;
        for (int i = first; i < end; i++)
        {
            StoredOffset stored = group.Partitions[i];
            int index = stored.Partition.Partition;
            if ((uint)index >= (uint)topic.Partitions.Length)
            {
                continue;
            }

            if (stored.Offset >= 0)
            {
                committed += stored.Offset;
                commits++;
            }

            if (topic.Partitions[index] is not { LogStart: var logStart, HighWatermark: var logEnd } bounds)
            {
                isKnown = false;
                heldBack = null;
                continue;
            }

            bool isAtEnd = stored is { Offset: LogicalOffset.Latest, IsCommitted: true };
            long next = isAtEnd ? logEnd.Value : Math.Max(stored.Offset, logStart.Value);
            var backlog = new Backlog(index, next, topic.Info.GapsOf(index).RecordsBetween(next, logEnd.Value));
            records += backlog.Records;
            heldBack += bounds.Unstable?.CountFrom(new Offset(next));
            if (backlog.Records <= MarkersMax)
            {
                small += backlog.Records;
            }

            if (backlog.Records > worst.Records)
            {
                worst = backlog;
            }
        }

        reader.Lag = new GroupTopicLag(group.Group, topic.Name, group.Members, isKnown ? records : null, null, committed, commits)
        {
            HeldBack = heldBack,
            Resets = group.Resets,
        };
        reader.Pass = _pass;
        reader.Worst = worst;
        reader.SmallLags = small;
        TakeRemoteAge(reader, topic.Id);
        if (worst.Records == 0)
        {
            reader.Found = default;
        }
        else if (!reader.IsCurrent)
        {
            _due.Enqueue(reader, (_pass - reader.LookupPass, worst.Records));
            if (_due.Count > LookupsMax)
            {
                _due.Dequeue();
            }
        }
    }

    /// <summary>Reads the bounds of a topic's partitions once for each pass. Returns null if the topic does not exist.</summary>
    private TopicBounds? BoundsOf(HostedTopics hosted, string name)
    {
        if (!_topics.TryGetValue(name, out TopicBounds? bounds) && hosted.Find(name) is { } topic)
        {
            _topics[name] = bounds = new TopicBounds(topic.Info, new PartitionOffsets?[topic.Partitions.Length]);
            for (int i = 0; i < topic.Partitions.Length; i++)
            {
                bounds.Partitions[i] = BoundsOf(new PartitionId(bounds.Id, i), topic.Partitions[i]);
            }
        }

        return bounds;
    }

    private PartitionOffsets? BoundsOf(PartitionId id, HostedPartition partition)
    {
        if (partition.Replica is { View.Serves: true } replica)
        {
            return FirstRecord.EndOf(replica, AfterAll, withAge: false);
        }

        if (partition.Leader == NodeId.None || partition.Leader == self.Id)
        {
            return null;
        }

        _requests.Add(new RemotePosition(partition.Leader, NoGroup, new LagPosition(id, AfterAll)));
        return remote.Find(NoGroup, id)?.End;
    }

    private void TakeRemoteAge(Reader reader, TopicId topic)
    {
        Lookup asked = reader.Requested;
        if (asked.AtMs > 0 && remote.Find(reader.Lag.Group, new PartitionId(topic, asked.Of.Partition)) is var (next, end, _)
            && next.Value == asked.Of.Next)
        {
            reader.Found = asked.With(end);
        }

        reader.Requested = default;
    }

    private void LookUpAges()
    {
        while (_due.TryDequeue(out Reader? reader, out _))
        {
            if (cluster.Hosted.Find(reader.Lag.Topic) is not { } topic || reader.Worst.Partition >= topic.Partitions.Length)
            {
                continue;
            }

            HostedPartition partition = topic.Partitions[reader.Worst.Partition];
            Lookup lookup = new Lookup(reader.Worst, self.WallClockMs);
            Offset next = new Offset(reader.Worst.Next);
            reader.LookupPass = _pass;
            if (partition.Replica is { View.Serves: true } replica)
            {
                reader.Found = lookup.With(FirstRecord.EndOf(replica, next, withAge: true));
            }
            else if (partition.Leader != NodeId.None && partition.Leader != self.Id)
            {
                reader.Requested = lookup;
                var position = new LagPosition(new PartitionId(topic.Info.Id, partition.Index), next);
                _requests.Add(new RemotePosition(partition.Leader, reader.Lag.Group, position));
            }
        }
    }

    /// <summary>The bounds of each partition; null where they are unknown.</summary>
    private sealed record TopicBounds(TopicInfo Info, PartitionOffsets?[] Partitions)
    {
        public string Name => Info.Name;

        public TopicId Id => Info.Id;
    }

    /// <summary>The offsets of a partition that a group has still to commit.</summary>
    private readonly record struct Backlog(int Partition, long Next, long Records);

    /// <summary>The first record of a backlog, as of a wall-clock time. <c>FirstMs</c> is 0 if none was found.</summary>
    private readonly record struct Lookup(Backlog Of, long AtMs, long FirstMs = 0, bool HasOnlyMarkers = false)
    {
        public Lookup With(PartitionOffsets end) =>
            this with { FirstMs = end.FirstMs, HasOnlyMarkers = end.HighWatermark.Value <= Of.Next };
    }

    /// <summary>A group in one topic.</summary>
    private sealed class Reader
    {
        public long Pass { get; set; }

        public long LookupPass { get; set; }

        public GroupTopicLag Lag { get; set; }

        /// <summary>The partition with the largest lag.</summary>
        public Backlog Worst { get; set; }

        /// <summary>The sum of the partitions' lags of at most <see cref="MarkersMax"/>.</summary>
        public long SmallLags { get; set; }

        public Lookup Requested { get; set; }

        public Lookup Found { get; set; }

        /// <summary>True if another lookup would find the same.</summary>
        public bool IsCurrent => Found.HasOnlyMarkers
            ? Found.Of == Worst
            : Found.FirstMs > 0 && Found.Of.Partition == Worst.Partition && Found.Of.Next == Worst.Next;

        /// <summary>A group that has moved on since the lookup keeps the age that it had then.</summary>
        public GroupTopicLag LagAt(long nowMs)
        {
            if (Worst.Records == 0)
            {
                return Lag with { AgeMs = Lag.Records is null ? null : 0 };
            }

            if (Found.HasOnlyMarkers && IsCurrent)
            {
                long? records = Lag.Records - SmallLags - (Worst.Records > MarkersMax ? Worst.Records : 0);
                return Lag with { Records = records, AgeMs = records == 0 ? 0 : null };
            }

            return Found.FirstMs > 0 ? Lag with { AgeMs = Math.Max(0, (IsCurrent ? nowMs : Found.AtMs) - Found.FirstMs) } : Lag;
        }
    }
}

using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// The model of one partition, across all replicas: the log prefix at each position, the leader of each epoch, the committed records, and
/// the responses to producers. Not thread-safe.
/// </summary>
internal sealed partial class SimPartition(
    PartitionId id, TopicPartition name, bool isDurable, IReadOnlyList<NodeId> forming, SimAllowedLosses losses, bool isCompacted = false)
{
    private readonly Dictionary<LogPosition, ulong> _chains = new() { [LogPosition.Zero] = 1 };
    private readonly Dictionary<Epoch, (NodeId Node, int Life)> _leaders = [];
    private readonly Dictionary<ulong, Offset> _bodies = [];
    private readonly Dictionary<ulong, byte[]> _bytesByChain = [];
    private readonly Dictionary<(ProducerId, short), int> _nextSequence = [];
    private readonly HashSet<ulong> _refused = [];
    private readonly SortedDictionary<int, (LogPosition Position, ulong Chain)> _committedIn = [];
    private readonly Dictionary<Offset, NodeId> _shownOpen = [];
    private SimLogBranch _line = new();

    public PartitionId Id => id;

    public TopicPartition Name => name;

    public SimVoters Voters { get; } = new(name, forming);

    /// <summary>False for topics with durability=memory, which may lose records in a power cut.</summary>
    public bool IsDurable => isDurable;

    /// <summary>The compaction checker; null where the topic is not compacted.</summary>
    public SimCompaction? Compaction { get; } = isCompacted ? new SimCompaction(name, losses) : null;

    /// <summary>True when a node dropped it because its topic was deleted.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>How often a replica was reset to its leader's log start.</summary>
    public int Resets { get; set; }

    /// <summary>The greatest position committed, and the hash of its prefix.</summary>
    public (LogPosition Position, ulong Chain) Committed { get; private set; } = (LogPosition.Zero, 1);

    /// <summary>Offset after the last record committed.</summary>
    public Offset CommittedEnd => _line.End;

    /// <summary>The committed records by key. Only for compacted topics.</summary>
    public SimFold Fold => _line.Fold;

    /// <summary>Offset after the last acknowledged record.</summary>
    public Offset AcknowledgedEnd { get; private set; } = Offset.Zero;

    /// <summary>The first offset of the oldest transaction without a committed marker, or null.</summary>
    public Offset? FirstOpen => _line.Transactions.FirstOpen;

    public int LeadersSeen => _leaders.Count;

    public int RecordBatches => _line.Records.Count;

    /// <summary>The committed batches.</summary>
    public IReadOnlyList<SimLogEntry> Batches => _line.Records;

    /// <summary>The committed batches that have an offset in a range.</summary>
    public IEnumerable<SimLogEntry> BatchesBetween(Offset from, Offset end) =>
        Batches.Where(batch => batch.Position.Offset > from && batch.BaseOffset < end);

    /// <summary>A batch as it was first appended.</summary>
    public byte[] BytesOf(SimLogEntry batch) => _bytesByChain[batch.Chain];

    /// <summary>The size of the batches that were ever appended, and are not committed.</summary>
    public long UncommittedBytes => _bytesByChain.Values.Sum(bytes => (long)bytes.Length) - Batches.Sum(b => (long)BytesOf(b).Length);

    /// <summary>Every batch and marker that a replica ever had, committed or not.</summary>
    public IEnumerable<byte[]> Appended => _bytesByChain.Values;

    public void KeepBytes(ulong chain, ReadOnlySpan<byte> batch) =>
        _bytesByChain[chain] = _bytesByChain.GetValueOrDefault(chain) ?? batch.ToArray();

    /// <summary>The number of acknowledged batches.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>See <see cref="SimAllowedLosses.Allow"/>.</summary>
    public void AllowLoss(SimLossRule rule, string what) => losses.Allow(rule, name, what);

    /// <summary>Records a replica's prefix hash at a position. All replicas with that position must have the same hash.</summary>
    public void Note(LogPosition position, ulong chain, string where)
    {
        if (!_chains.TryAdd(position, chain) && _chains[position] != chain)
        {
            throw new SimViolation("LogMatching", $"{name}: {position} of {where} names other items than elsewhere");
        }
    }

    public ulong ChainAt(LogPosition position, string where) => _chains.TryGetValue(position, out ulong chain)
        ? chain
        : throw new SimViolation("LogMatching", $"{name}: {where} begins at {position}, where no log ever was");

    public void Leads(Epoch epoch, NodeId node, int life, SimLogModel log)
    {
        if (!_leaders.TryAdd(epoch, (node, life)) && _leaders[epoch] != (node, life))
        {
            throw new SimViolation("OneLeaderPerEpoch", $"{name}: epoch {epoch} is led by node {node}, and was by {_leaders[epoch].Node}");
        }

        foreach ((int committedIn, (LogPosition position, ulong chain)) in _committedIn)
        {
            if (committedIn > epoch.Value || log.Has(position, chain))
            {
                continue;
            }

            if (!MayLack(position, epoch))
            {
                throw new SimViolation(
                    "LeaderCompleteness",
                    $"{name}: node {node} leads {epoch} with {log.Position} and lacks {position}, committed in {committedIn}");
            }

            AllowLoss(SimLossRule.MemoryDurability, "a leader lacks committed records");
        }
    }

    /// <summary>Records that a leader committed its log up to a position.</summary>
    /// <returns>True if that advanced the committed position.</returns>
    public bool Commit(SimLogModel log, LogPosition upto, Epoch leaderEpoch, NodeId leader)
    {
        int count = log.CountUpto(upto);
        if (count <= 0)
        {
            return false;
        }

        if (!isDurable && IsElsewhere(log, count, leaderEpoch, leader))
        {
            return false;
        }

        // Add the new batches up to there, and check that the known ones match.
        int from = count;
        while (from > 0 && log.Items[from - 1].Position.Offset > CommittedEnd)
        {
            from--;
        }

        for (int i = from; i < count; i++)
        {
            if (!log.Items[i].IsEpochMarker)
            {
                Add(log.Items[i], leader);
            }
        }

        ulong chain = log.Items[count - 1].Chain;
        RequireSame(log, leader, upto.Offset);
        if (log.Items[count - 1].IsEpochMarker && upto > Settled.Position)
        {
            Settled = (upto, chain);
        }

        if (!_committedIn.TryGetValue(leaderEpoch.Value, out (LogPosition Position, ulong) known) || known.Position < upto)
        {
            _committedIn[leaderEpoch.Value] = (upto, chain);
        }

        if (upto > Committed.Position)
        {
            Committed = (upto, chain);
            return true;
        }

        return false;
    }

    /// <summary>Checks that a node's records below its high watermark match the committed ones.</summary>
    public void RequireSame(SimLogModel log, NodeId node, Offset highWatermark)
    {
        if (highWatermark <= log.Start.Offset)
        {
            return;
        }

        if (!_line.IsOf(log, highWatermark) && !_lost.Exists(l => l.IsOf(log, highWatermark)))
        {
            throw new SimViolation(
                "ExposedIsCommitted",
                $"{name}: node {node} shows {highWatermark} and has not what was committed there; committed is {CommittedEnd}");
        }
    }

    /// <summary>Records that a batch was acknowledged at an offset.</summary>
    public void Acknowledge(Offset baseOffset, ulong body, Epoch leaderEpoch, bool isDuplicate)
    {
        Acknowledged++;
        if (_line.Has(baseOffset, body))
        {
            AcknowledgedEnd = Offset.Max(AcknowledgedEnd, _line.RecordBefore(baseOffset + 1).Position.Offset);
        }
        else if (_lost.Exists(l => l.Has(baseOffset, body) && leaderEpoch < l.LeftIn))
        {
            AllowLoss(SimLossRule.MemoryDurability, "an earlier leader acknowledges a batch that is lost");
        }
        else
        {
            string where = _bodies.TryGetValue(body, out Offset at) ? $"is at {at}" : "is not committed";
            throw new SimViolation(
                "AckedIsCommitted",
                $"{name}: a batch was acknowledged at {baseOffset}{(isDuplicate ? " as a duplicate" : "")} and {where}");
        }
    }

    /// <summary>Records that a batch was definitely rejected and must never appear.</summary>
    public void Refuse(ulong body)
    {
        _refused.Add(body);
        if (_bodies.TryGetValue(body, out Offset at))
        {
            throw new SimViolation("RefusedIsNotWritten", $"{name}: a batch was refused for good and is at {at}");
        }
    }

    /// <summary>Checks a compacted batch, which may differ between replicas, and returns the committed batches it replaces.</summary>
    public IReadOnlyList<SimLogEntry> Compacted(RecordBatch batch, string where)
    {
        byte[] bytes = batch.Bytes.ToArray();
        foreach (SimLogBranch lost in _lost)
        {
            try
            {
                return Compacted(bytes, lost, where);
            }
            catch (SimViolation)
            {
                // It may belong to another branch.
            }
        }

        return Compacted(bytes, _line, where);
    }

    private IReadOnlyList<SimLogEntry> Compacted(byte[] bytes, SimLogBranch line, string where)
    {
        RecordBatch batch = new(bytes);
        List<SimLogEntry> items = [];
        for (int i = line.Records.Count - 1; i >= 0 && line.Records[i].BaseOffset >= batch.BaseOffset; i--)
        {
            if (line.Records[i].Position.Offset <= batch.NextOffset)
            {
                items.Add(line.Records[i]);
            }
        }

        items.Reverse();
        Compaction!.Check(bytes, items, line, where);
        return items;
    }

    /// <summary>Checks a batch that a reader received in place of aborted or compacted ones.</summary>
    public void ReadCompacted(RecordBatch batch, NodeId node)
    {
        (Offset from, Offset next) = (batch.BaseOffset, batch.NextOffset);
        if (!batch.IsEmpty || !_lost.Append(_line).Any(line => line.IsAborted(from, next)))
        {
            _ = Compaction is null
                ? throw new SimViolation("OnlyAbortsAreHidden", $"{name}: node {node} left out {from} to {next}, which are not all aborted")
                : Compacted(batch, $"node {node} handed it out");
        }
    }

    /// <summary>True if a batch is in the log and counts, false if it is absent or aborted, null while its transaction is open.</summary>
    public bool? Commits(ulong body) =>
        _bodies.TryGetValue(body, out Offset at) ? _line.Transactions.Commits(_line.RecordBefore(at + 1)) : false;

    /// <summary>Checks a batch that a reader received.</summary>
    public void Read(Offset baseOffset, ulong body, NodeId node)
    {
        if (!_line.Has(baseOffset, body) && !_lost.Exists(l => l.Has(baseOffset, body)))
        {
            throw new SimViolation(
                "ReadIsCommitted", $"{name}: node {node} handed out a batch at {baseOffset} that is not committed there");
        }

        if (!_line.Has(baseOffset, body) || _line.RecordBefore(baseOffset + 1) is not { Commits: null } batch)
        {
            return;
        }

        if (_line.Transactions.Commits(batch) is not { } commits)
        {
            _shownOpen[baseOffset] = node; // its commit marker may be appended and not committed yet
        }
        else if (!commits)
        {
            throw new SimViolation("OnlyAbortsAreHidden", $"{name}: node {node} handed out the aborted batch at {baseOffset}");
        }
    }

    private void Add(SimLogEntry item, NodeId leader)
    {
        if (item.BaseOffset != CommittedEnd)
        {
            throw new SimViolation(
                "CommittedNeverChanges", $"{name}: node {leader} commits {item.BaseOffset} where {CommittedEnd} is due");
        }

        // A group coordinator may store the same state twice in one millisecond, as for two aborts. No client has sent those batches.
        // So may the controller, one after the other, for two equal requests.
        bool MayRepeat() => name.Topic == OffsetsTopic.Name
            || (name.Topic == SimCluster.MetadataTopic && _line.RecordBefore(item.BaseOffset).Body == item.Body);
        if (item.Commits is null && !_bodies.TryAdd(item.Body, item.BaseOffset) && !MayRepeat())
        {
            throw new SimViolation(
                "WrittenOnce",
                $"{name}: the batch at {_bodies[item.Body]} is committed again at {item.BaseOffset}: {item}");
        }

        if (_refused.Contains(item.Body))
        {
            throw new SimViolation("RefusedIsNotWritten", $"{name}: the batch at {item.BaseOffset} was refused for good");
        }

        RecordSequence(item);
        AddTo(_line, item);
        foreach ((Offset shown, NodeId node) in item.Commits is null ? [] : _shownOpen)
        {
            if (_line.Transactions.Commits(_line.RecordBefore(shown + 1)) is { } commits && _shownOpen.Remove(shown) && !commits)
            {
                throw new SimViolation(
                    "ShownStays", $"{name}: node {node} handed out the batch at {shown}, which is aborted at {item.BaseOffset}");
            }
        }
    }

    private void RecordSequence(SimLogEntry item)
    {
        if (item is { Producer.IsSome: true, Commits: null })
        {
            (ProducerId, short) producer = (item.Producer, item.ProducerEpoch);
            int due = _nextSequence.GetValueOrDefault(producer, 0);
            if (item.Sequence != due)
            {
                throw new SimViolation(
                    "SequencesInOrder", $"{name}: producer {item.Producer} wrote {item.Sequence} at {item.BaseOffset}, {due} is due");
            }

            _nextSequence[producer] = due + (int)(item.Position.Offset - item.BaseOffset);
        }
    }
}

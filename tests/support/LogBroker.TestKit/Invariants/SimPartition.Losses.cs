using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <content>The losses allowed with durability=memory: only records after the last committed epoch marker, and only once a power cut has
/// left them on less than a majority.</content>
internal sealed partial class SimPartition
{
    private static readonly Epoch Open = new(int.MaxValue);

    private readonly List<SimLogBranch> _lost = [];
    private bool _hasLateCommits;
    private readonly List<(LogPosition Floor, ulong Chain, Epoch Until)> _excuses = [];

    /// <summary>The last committed epoch marker. It and all entries before it are durable, whatever the topic's durability.</summary>
    public (LogPosition Position, ulong Chain) Settled { get; private set; } = (LogPosition.Zero, 1);

    /// <summary>Committed batches that power cuts lost.</summary>
    public int BatchesLost { get; private set; }

    /// <summary>How often committed records were replaced by others.</summary>
    public int Losses { get; private set; }

    /// <summary>True if a power cut ever lost records of a replica. A leader may have counted them, or still may.</summary>
    public bool HasLostInMemory { get; set; }

    /// <summary>True while a power cut has left committed records on a minority.</summary>
    public bool IsAtRisk => _excuses.Count > 0 && _excuses[^1].Until == Open;

    /// <summary>True if committed records are or may be lost.</summary>
    public bool MayHaveLost => IsAtRisk || Losses > 0 || _hasLateCommits;

    /// <summary>The prefix that a majority of voters must hold in memory now.</summary>
    public (LogPosition Position, ulong Chain) Demanded =>
        !IsAtRisk ? Committed
            : _excuses[^1].Floor > Settled.Position ? (_excuses[^1].Floor, _excuses[^1].Chain)
            : Settled;

    /// <summary>The highest committed end offset of any branch that a node may still know.</summary>
    public Offset EverCommittedEnd => _lost.Aggregate(CommittedEnd, (end, lost) => Offset.Max(end, lost.End));

    /// <summary>The committed records by key, for each branch. A node that was down serves an old branch until it catches up.</summary>
    public IEnumerable<SimFold> Folds => _lost.Select(l => l.Fold).Append(_line.Fold);

    /// <summary>Like <see cref="FirstOpen"/>, in the branch that a replica has up to its high watermark.</summary>
    public Offset? FirstOpenIn(SimLogModel? log, Offset highWatermark)
    {
        if (log is null || _line.IsOf(log, highWatermark))
        {
            return FirstOpen;
        }

        return (_lost.Find(lost => lost.IsOf(log, highWatermark)) ?? _line).Transactions.FirstOpen;
    }

    /// <summary>A power cut left committed records on a minority. Lowers the required prefix to what a majority still has.</summary>
    /// <param name="voterSets">The logs of each voter set, with null for an exempt voter.</param>
    public void Risk(IEnumerable<IReadOnlyList<SimLogModel?>> voterSets)
    {
        int kept = voterSets.Min(
            logs => logs.Select(l => l is null ? _line.Records.Count : _line.CountIn(l)).OrderDescending().ElementAt(logs.Count / 2));
        SimLogEntry? last = kept == 0 ? null : _line.Records[kept - 1];
        if (IsAtRisk)
        {
            _excuses.RemoveAt(_excuses.Count - 1);
        }

        _excuses.Add((last?.Position ?? LogPosition.Zero, last?.Chain ?? 1, Open));
    }

    /// <summary>A majority with no epoch past the leader's holds everything again. From that epoch on, no loss is allowed.</summary>
    public void Regain(Epoch epoch) => _excuses[^1] = _excuses[^1] with { Until = epoch };

    /// <summary>Called after the healing. No node may serve lost records from then on.</summary>
    public void ForgetLost() => _lost.Clear();

    private bool MayLack(LogPosition position, Epoch leaderEpoch) =>
        (position > Settled.Position || leaderEpoch < Settled.Position.Epoch)
        && _excuses.Exists(e => leaderEpoch < e.Until && position > e.Floor);

    /// <summary>
    /// Handles a leader that commits records outside the current branch. If its epoch is the latest, its log becomes the branch. Otherwise
    /// it is a stale leader that counted records that a follower held before a power cut.
    /// </summary>
    private bool IsElsewhere(SimLogModel log, int count, Epoch leaderEpoch, NodeId leader)
    {
        Offset upto = log.Items[count - 1].Position.Offset;
        bool isNewest = leaderEpoch >= Committed.Position.Epoch;
        bool isHere = isNewest ? log.Has(Committed.Position, Committed.Chain) : upto <= log.Start.Offset || _line.IsOf(log, upto);
        if (isHere)
        {
            return false;
        }

        if (!MayLack(Committed.Position, leaderEpoch) && (isNewest || !HasLostInMemory))
        {
            throw new SimViolation(
                "CommittedIsKept",
                $"{name}: node {leader} commits {upto} in {leaderEpoch} and lacks {Committed.Position}, "
                + "which no power cut took from a majority");
        }

        AllowLoss(SimLossRule.MemoryDurability, "a leader commits other records in place of committed ones");
        int kept = _line.CountIn(log);
        var line = new SimLogBranch();
        for (int i = 0; i < kept; i++)
        {
            AddTo(line, _line.Records[i]);
        }

        if (isNewest)
        {
            Leave(line, log, leaderEpoch);
            return false;
        }

        foreach (SimLogEntry item in log.Items.Take(count).Where(i => !i.IsEpochMarker && i.BaseOffset >= line.End))
        {
            AddTo(line, item);
        }

        _hasLateCommits = true;
        line.LeftIn = Committed.Position.Epoch;
        _lost.Add(line);
        return true;
    }

    private void AddTo(SimLogBranch line, SimLogEntry item)
    {
        foreach (SimLogEntry counted in line.Add(item))
        {
            Compaction?.Commit(counted.Position, line.Fold);
        }
    }

    /// <summary>Abandons the current branch where the next one diverges from it.</summary>
    private void Leave(SimLogBranch next, SimLogModel log, Epoch leaderEpoch)
    {
        Losses++;
        BatchesLost += _line.Records.Count - next.Records.Count;
        _line.LeftIn = leaderEpoch;
        Compaction?.Lost.Add(_line.Fold);
        _lost.Add(_line);
        _line = next;
        _bodies.Clear();
        _nextSequence.Clear();
        foreach (SimLogEntry item in next.Records)
        {
            _bodies[item.Body] = item.BaseOffset;
            RecordSequence(item);
        }

        AcknowledgedEnd = Offset.Min(AcknowledgedEnd, next.End);
        Committed = next.Records.Count == 0 ? (LogPosition.Zero, 1) : (next.Records[^1].Position, next.Records[^1].Chain);
        foreach ((int epoch, (LogPosition position, ulong chain)) in _committedIn.ToArray())
        {
            if (!log.Has(position, chain))
            {
                _committedIn.Remove(epoch);
            }
        }
    }
}

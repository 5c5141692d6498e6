using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <content>
/// What may go with the power where durability is memory: records behind the last row that a majority was counted with, once a power cut
/// has left them on fewer voters than a majority; and what must not, which is all else.
/// </content>
internal sealed partial class SimPartition
{
    private static readonly Epoch Open = new(int.MaxValue);

    private readonly List<SimLine> _lost = [];
    private bool _hasLateCommits;
    private readonly List<(LogPosition Floor, ulong Chain, Epoch Until)> _excuses = [];

    /// <summary>The last row that a majority was counted with: it and all in front of it are durable, whatever the topic says.</summary>
    public (LogPosition Position, ulong Chain) Settled { get; private set; } = (LogPosition.Zero, 1);

    /// <summary>Committed batches that went with the power.</summary>
    public int BatchesLost { get; private set; }

    /// <summary>How often what was committed was replaced by something else.</summary>
    public int Losses { get; private set; }

    /// <summary>True when a power cut ever took something from a replica: a leader may have counted it, or will.</summary>
    public bool HasLostInMemory { get; set; }

    /// <summary>True while a power cut has left committed records on a minority.</summary>
    public bool IsAtRisk => _excuses.Count > 0 && _excuses[^1].Until == Open;

    /// <summary>True when records that were committed once may be gone, or are.</summary>
    public bool MayHaveLost => IsAtRisk || Losses > 0 || _hasLateCommits;

    /// <summary>What must be in the memory of a majority of voters now.</summary>
    public (LogPosition Position, ulong Chain) Demanded =>
        !IsAtRisk ? Committed
            : _excuses[^1].Floor > Settled.Position ? (_excuses[^1].Floor, _excuses[^1].Chain)
            : Settled;

    /// <summary>Offset behind all that was committed on any line that a node may still know.</summary>
    public Offset EverCommittedEnd => _lost.Aggregate(CommittedEnd, (end, lost) => Offset.Max(end, lost.End));

    /// <summary>What was committed by key on each line that there was: a node that was away shows an old one until told.</summary>
    public IEnumerable<SimFold> Folds => _lost.Select(l => l.Fold).Append(_line.Fold);

    /// <summary>A power cut left what was committed on a minority: no more than what a majority still has is demanded.</summary>
    /// <param name="lists">For each list the logs of its voters, or null where nothing is demanded of one.</param>
    public void Risk(IEnumerable<IReadOnlyList<SimShadow?>> lists)
    {
        int kept = lists.Min(
            logs => logs.Select(l => l is null ? _line.Records.Count : _line.CountIn(l)).OrderDescending().ElementAt(logs.Count / 2));
        SimItem? last = kept == 0 ? null : _line.Records[kept - 1];
        if (IsAtRisk)
        {
            _excuses.RemoveAt(_excuses.Count - 1);
        }

        _excuses.Add((last?.Position ?? LogPosition.Zero, last?.Chain ?? 1, Open));
    }

    /// <summary>
    /// A majority that knows no later epoch than that of the leader has all again: from that epoch on nothing may be missing.
    /// </summary>
    public void Regain(Epoch epoch) => _excuses[^1] = _excuses[^1] with { Until = epoch };

    /// <summary>All has healed: from now on nobody may show anything of what was lost.</summary>
    public void ForgetLost() => _lost.Clear();

    private bool MayLack(LogPosition position, Epoch leaderEpoch) =>
        (position > Settled.Position || leaderEpoch < Settled.Position.Epoch)
        && _excuses.Exists(e => leaderEpoch < e.Until && position > e.Floor);

    /// <summary>
    /// A leader commits what is not on the line. When its epoch is the latest, its log becomes the line; else it does not know yet that it
    /// was replaced, and counted what a follower held before it lost power.
    /// </summary>
    private bool IsElsewhere(SimShadow log, int count, Epoch leaderEpoch, NodeId leader)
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

        int kept = _line.CountIn(log);
        var line = new SimLine();
        for (int i = 0; i < kept; i++)
        {
            AddTo(line, _line.Records[i]);
        }

        if (isNewest)
        {
            Leave(line, log, leaderEpoch);
            return false;
        }

        foreach (SimItem item in log.Items.Take(count).Where(i => !i.IsRow && i.BaseOffset >= line.End))
        {
            AddTo(line, item);
        }

        _hasLateCommits = true;
        line.LeftIn = Committed.Position.Epoch;
        _lost.Add(line);
        return true;
    }

    private void AddTo(SimLine line, SimItem item)
    {
        line.Add(item);
        Compaction?.Commit(item.Position, line.Fold);
    }

    /// <summary>The line ends where another one leaves it.</summary>
    private void Leave(SimLine next, SimShadow log, Epoch leaderEpoch)
    {
        Losses++;
        BatchesLost += _line.Records.Count - next.Records.Count;
        _line.LeftIn = leaderEpoch;
        Compaction?.Lost.Add(_line.Fold);
        _lost.Add(_line);
        _line = next;
        _bodies.Clear();
        _nextSequence.Clear();
        foreach (SimItem item in next.Records)
        {
            _bodies.Add(item.Body, item.BaseOffset);
            NoteSequence(item);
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

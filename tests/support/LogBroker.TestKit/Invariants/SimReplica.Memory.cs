using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <content>Tracks the unflushed records of durability=memory topics, and those that power cuts lost.</content>
internal sealed partial class SimReplica
{
    private readonly List<SimLogModel> _lostWithPower = [];
    private int _powerCutsAtOpen;
    private bool _outlivedDeletion;

    /// <summary>The model of its log: current, or as of the end of its process.</summary>
    public SimLogModel? Log => _log;

    public Epoch Epoch => _epoch;

    private bool IsGivenUp => Live?.Log.CloseReason is AbandonedLog;

    /// <summary>True while it is exempt from the checks and neither votes nor counts toward a majority.</summary>
    public bool HasNoVote => IsExempt && (Live is null || !Live.Core.HasVotingRights || _isUnreadable || IsGivenUp);

    /// <summary>True when it has a prefix, durable or not, or has no vote.</summary>
    public bool HoldsInMemory((LogPosition Position, ulong Chain) prefix) => HasNoVote || Has(_log, prefix);

    /// <summary>True when it had a prefix before its power or its disk failed, and has not got it back since.</summary>
    public bool LostWithPower((LogPosition Position, ulong Chain) prefix) => IsExempt || _lostWithPower.Exists(l => Has(l, prefix));

    /// <summary>Makes it persist its high watermark, as it does when it stores producer state.</summary>
    public void StoreHighWatermark() => node.Enter(() => Live?.StoreHighWatermark());

    private static bool Has(SimLogModel? log, (LogPosition Position, ulong Chain) prefix) =>
        log is not null && log.Position >= prefix.Position && log.Has(prefix.Position, prefix.Chain);

    private bool HoldsItsPart() =>
        partition.IsDurable ? Holds(partition.Committed) : Holds(partition.Settled) && Has(_log, partition.Demanded);

    private void RecordLoss(SimLogModel? before)
    {
        // The node may have run in between without opening this log.
        bool mayLose = !partition.IsDurable && node.PowerCuts > _powerCutsAtOpen;
        _powerCutsAtOpen = node.PowerCuts;
        if (mayLose && before is not null && !Has(_log, (before.Position, before.Chain)))
        {
            _lostWithPower.Add(before);
            partition.HasLostInMemory = true;
        }
    }

    private void ForgetLostThatIsBack() => _lostWithPower.RemoveAll(l => Has(_log, (l.Position, l.Chain)));

    /// <summary>
    /// A log may be abandoned only if others lost its records, or if it cannot know what its compaction relied on: after a lost state
    /// store, or a repair with compacted copies (R65). So may a compacted log from a stale directory, or one whose deletion a crash
    /// interrupted after its hard state, until it has its vote (C7). A replica that keeps nothing cannot vote until readmitted.
    /// </summary>
    private void OnLogAbandoned(CloseReason? reason)
    {
        if (reason is not (AbandonedLog or AbandonedTail))
        {
            return;
        }

        bool countsForNothing = IsExempt && !Live!.Core.HasVotingRights && !partition.IsDurable;
        bool mayHaveCompactedCopies = node.WasDamaged && partition is { IsDurable: false, Compaction: not null };
        bool mayBeStale = (node.MayBeOldCopy && IsExempt) || _outlivedDeletion;
        bool mayLackTombstones = mayBeStale && !Live!.Core.HasVotingRights && partition.Compaction is not null;
        if (partition.MayHaveLost || partition.HasLostInMemory)
        {
            partition.AllowLoss(SimLossRule.MemoryDurability, "a replica abandons records that the others have lost");
        }
        else if (!countsForNothing && !mayHaveCompactedCopies && !mayLackTombstones) // these lose a copy, and no record
        {
            throw new SimViolation(
                "CommittedIsKept", $"{partition.Name}: node {node.Id} gives up {Position}, and no power cut took anything");
        }

        IsExempt |= reason is AbandonedLog;
    }
}

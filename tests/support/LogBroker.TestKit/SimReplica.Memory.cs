using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <content>What it has in memory only, where the durability of the topic is that, and what power cuts took of it.</content>
internal sealed partial class SimReplica
{
    private readonly List<SimShadow> _lostWithPower = [];

    /// <summary>Its log as it is known, or was when its process ended.</summary>
    public SimShadow? Log => _log;

    public Epoch Epoch => _epoch;

    private bool IsGivenUp => Live?.Log.Damage is { IsGivenUp: true };

    /// <summary>True while it is excused and neither votes nor counts.</summary>
    public bool HasNoVote => IsExcused && (Live is null || !Live.Core.IsReadmitted || _isUnreadable || IsGivenUp);

    /// <summary>True when it has a prefix, durable or not, or has no vote.</summary>
    public bool HoldsInMemory((LogPosition Position, ulong Chain) prefix) => HasNoVote || Has(_log, prefix);

    /// <summary>True when it had a prefix before its power or its disk failed, and has not got it back since.</summary>
    public bool LostWithPower((LogPosition Position, ulong Chain) prefix) => IsExcused || _lostWithPower.Exists(l => Has(l, prefix));

    /// <summary>Has it store its high watermark, as it does when it stores producers.</summary>
    public void StoreHighWatermark() => node.Enter(() => Live?.StoreHighWatermark());

    private static bool Has(SimShadow? log, (LogPosition Position, ulong Chain) prefix) =>
        log is not null && log.Position >= prefix.Position && log.Has(prefix.Position, prefix.Chain);

    private bool HoldsItsPart() =>
        partition.IsDurable ? Holds(partition.Committed) : Holds(partition.Settled) && Has(_log, partition.Demanded);

    private void NoteLost(SimShadow? before)
    {
        bool mayLose = !partition.IsDurable && node.LastLoss != LossMode.KeepAll;
        if (mayLose && before is not null && !Has(_log, (before.Position, before.Chain)))
        {
            _lostWithPower.Add(before);
            partition.HasLostInMemory = true;
        }
    }

    private void ForgetLostThatIsBack() => _lostWithPower.RemoveAll(l => Has(_log, (l.Position, l.Chain)));

    /// <summary>
    /// A log may be given up only where others lost what it has; without any of it the replica has no vote until it is readmitted.
    /// </summary>
    private void NoteGivenUp(LogDamage? damage)
    {
        if (damage is not ({ IsGivenUp: true } or { IsGivenUpInPart: true }))
        {
            return;
        }

        if (!partition.MayHaveLost && !partition.HasLostInMemory)
        {
            throw new SimViolation(
                "CommittedIsKept", $"{partition.Name}: node {node.Id} gives up {Position}, and no power cut took anything");
        }

        IsExcused |= damage.IsGivenUp;
    }
}

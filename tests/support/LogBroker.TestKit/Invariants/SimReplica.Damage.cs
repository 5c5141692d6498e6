using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <content>Tracks damage that exempts the replica from no check: flipped bits and unreadable segments.</content>
internal sealed partial class SimReplica
{
    private bool _wasDamaged;

    /// <summary>True while it is in doubt (R68), or was when it was closed.</summary>
    public bool IsInDoubt { get; private set; }

    /// <summary>Where its segments are.</summary>
    public string Directory { get; private set; } = "";

    /// <summary>The offset from which the next opening may truncate because of damage, or null.</summary>
    public Offset? DamagedTail { get; private set; }

    /// <summary>The offsets that its damaged segments cannot supply to a repair.</summary>
    public IEnumerable<OffsetRange> LostInSegments() => SimSegment.AllOf(node, Directory)
        .Where(segment => segment.IsDamaged)
        .SelectMany(segment => segment.Lost(SimCheckpoint.Of(node, partition.Id)));

    /// <summary>Records that its segments, or its node's journal, were damaged.</summary>
    public void OnDamaged(Offset? tail)
    {
        _wasDamaged = true;
        node.WasDamaged = true;
        if (tail is { } from)
        {
            DamagedTail = Offset.Min(from, DamagedTail ?? from);
        }
    }

    /// <summary>Doubt rests on this: truncating damage after the checkpoint removes no epoch marker that was acknowledged (R68).</summary>
    private void RequireMarkerBeforeCheckpoint(LogBounds bounds)
    {
        Epoch durable = bounds.Durable.Epoch;
        if (durable > bounds.Start.Epoch && SimCheckpoint.Of(node, partition.Id).Epoch < durable)
        {
            throw new SimViolation(
                "MarkerIsBeforeCheckpoint", $"{partition.Name}: node {node.Id} reports {durable} as durable, after its checkpoint");
        }
    }

    /// <summary>It may have truncated, or given up its vote. CommittedIsDurable and IntactCopyIsKept check the result.</summary>
    private void OnOpenedAfterDamage(PartitionReplica replica)
    {
        Directory = replica.Log.Directory;
        IsInDoubt = replica.Core.IsInDoubt;
        if (IsInDoubt && node is { WasDamaged: false, IsDamaged: false, Wipes: 0 })
        {
            throw new SimViolation("OnlyDamageCausesDoubt", $"{partition.Name}: node {node.Id} is in doubt without any damage");
        }

        if (_wasDamaged)
        {
            _mayBeCut = true;
            IsExempt |= !replica.Core.HasVotingRights;
            DamagedTail = null;
            _wasDamaged = SimSegment.AllOf(node, Directory).Any(segment => segment.IsDamaged);
        }
    }
}

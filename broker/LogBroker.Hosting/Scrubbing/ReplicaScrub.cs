using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Verifies this node's replica of a partition in steps, and goes on when it is open again after a repair. It quarantines the replica only
/// if each damaged batch of a segment has an intact copy; otherwise the replica keeps serving (R69 in docs/internals/replication.md). One
/// step at a time.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="id">The partition.</param>
/// <param name="from">The first offset.</param>
/// <param name="until">It begins no segment at or after this offset; null for where the log is flushed when it begins or goes on.</param>
internal sealed class ReplicaScrub(ScrubParts parts, PartitionId id, Offset from, Offset? until = null)
{
    private PartitionReplica? _replica;
    private Offset _until;
    private SegmentScrub? _segment;

    /// <summary>The first batch of the segment that has no copy, and why.</summary>
    private (Offset Offset, string Why)? _missing;

    /// <summary>Damage that comes back here after its repair would not be helped by another.</summary>
    private Offset? _repairedAt;

    public PartitionId Id => id;

    /// <summary>Everything before this offset is checked. After a quarantine it is where the check of the damaged segment began.</summary>
    public Offset Next { get; private set; } = from;

    /// <summary>Where a later process may continue without missing damage.</summary>
    public Offset Verified => _segment is { IsCurrent: true, Damage: null } segment ? segment.Next : Next;

    public bool IsDone { get; private set; }

    /// <summary>True once this node no longer has the replica.</summary>
    public bool IsGone => parts.Cluster.HostedOrQuarantined.Find(id) is null or HostedPartition.Elsewhere;

    /// <summary>True if it has seen the replica quarantined.</summary>
    public bool WasQuarantined { get; private set; }

    /// <summary>True if it has left damage of which another replica has, or may have, an intact copy.</summary>
    public bool NeedsOtherReplicas { get; private set; }

    private PartitionReplica Replica => _replica!;

    private PartitionInfo Partition => new(Replica.LatestTopic, Replica.Index);

    private string SingleNodeAdvice => "a single node has no other copy; see "
        + (Partition.Topic.IsInternal ? "`logbroker storage cut` and docs/operations/damaged-data.md" : CopyClient.AdviceFor(Partition));

    /// <summary>False at the end, and while the replica is closed. Call it before each step.</summary>
    public bool TryContinue()
    {
        if (IsDone)
        {
            return false;
        }

        WasQuarantined |= (_replica?.Log.CloseReason ?? parts.Cluster.HostedOrQuarantined.Find(id)?.CloseReason) is LogDamage;
        if (parts.UsableReplica(id) is var usable && usable != _replica)
        {
            _replica = usable;
            _until = until ?? usable?.Log.Bounds.Flushed ?? Offset.Zero;
            _segment = null;
        }

        return _replica is not null;
    }

    /// <summary>Reads about this many bytes, and returns how many it has read.</summary>
    /// <exception cref="DiskBusyException">The process is at a limit. The step can be repeated.</exception>
    public async Task<long> Step(int bytesMax)
    {
        if (_segment is not { IsCurrent: true })
        {
            _segment = BeginSegment();
            _missing = null;
        }

        if (_segment is not { } segment)
        {
            EndLog();
            return 0;
        }

        long bytes = await parts.Scans.Read(() => segment.Advance(bytesMax));
        if (segment is { Wanted: { } wanted, IsCurrent: true })
        {
            await FindCopy(segment, wanted);
        }
        else if (segment is { IsComplete: true, IsCurrent: true })
        {
            Finish(segment);
        }

        return bytes;
    }

    private SegmentScrub? BeginSegment()
    {
        // A single node repairs nothing, so damage in its deleted records would only be a false alarm.
        PartitionLog log = Replica.Log;
        Offset kept = Offset.Max(Next, log.Bounds.LogStart);
        return log.Scrub(parts.Self.IsStandalone ? kept : Next, _until) ?? (kept >= log.Bounds.End ? log.ScrubLastMarkers() : null);
    }

    private void EndLog()
    {
        IsDone = Replica.Log is { CloseReason: null, IsClosed: false };
        if (IsDone)
        {
            // No segment is left to verify, so the deleted records in the rest of the range have none.
            Forget(Next >= Replica.Log.Bounds.End ? Next + 1 : Offset.Min(_until, Replica.Log.Bounds.LogStart), except: null);
        }
    }

    private async Task FindCopy(SegmentScrub segment, LogPosition wanted)
    {
        NodeId[] others = parts.Copies.OtherReplicasOf(Partition);
        NodeId[] sources = others.Length == 0 ? [] : parts.Copies.SourcesAmong(Partition, (await parts.States.Query(others, [id]))[id]);
        CopySearch search = await parts.Copies.Search(id, wanted, sources, segment.TryTakeCopies, findsNext: true);
        if (search.Found is null && segment.IsCurrent)
        {
            NeedsOtherReplicas |= !others.All(search.Refusals.ContainsKey);
            _missing ??= (wanted.Offset, parts.Self.IsStandalone ? SingleNodeAdvice : parts.Copies.Explain(Partition, search));
            _ = await parts.Scans.Read(() => segment.Skip(search.NextCopy));
        }
    }

    private void Finish(SegmentScrub segment)
    {
        // The retry begins here: at the first record that is not deleted, or earlier if only deleted ones are damaged.
        Offset first = Offset.Min(Offset.Max(Next, Replica.Log.Bounds.LogStart), segment.LastDamaged ?? segment.End);
        NeedsOtherReplicas |= _missing is null ? segment.Damage is not null : segment.CopiedBatches > 0;
        if (segment.Damage is null)
        {
            End(segment, damagedAt: null);
        }
        else if (_missing is var (offset, why))
        {
            Keep(segment, segment.CopiedBatches > 0 ? first : offset, why);
        }
        else if (parts.Self.IsStandalone)
        {
            Keep(segment, first, SingleNodeAdvice);
        }
        else if (_repairedAt == Next)
        {
            Keep(segment, first, "it is damaged again after a repair; replace the disk");
        }
        else if (!segment.HasSpaceForRepair)
        {
            Keep(segment, first, "its repair needs free disk space for the segment");
        }
        else
        {
            Forget(EndOf(segment), except: null);
            _repairedAt = Next;
            segment.Quarantine();
        }
    }

    private void Keep(SegmentScrub segment, Offset damagedAt, string why)
    {
        string detail = $"{segment.Damage}; {why}";
        if (parts.Damage.Add(new ScrubPosition(id, damagedAt), detail))
        {
            RepairLog.DamageRemains(parts.Self.Log, Replica.Name.ToString(), detail);
        }

        End(segment, damagedAt);
    }

    private void End(SegmentScrub segment, Offset? damagedAt)
    {
        Forget(EndOf(segment), except: damagedAt);
        IsDone = segment.IsOfLastMarkers;
        Next = segment.End;
        _segment = null;
    }

    /// <summary>Damage in the last markers counts as damage at the next offset.</summary>
    private static Offset EndOf(SegmentScrub segment) => segment.IsOfLastMarkers ? segment.End + 1 : segment.End;

    private void Forget(Offset end, Offset? except) =>
        parts.Damage.RemoveWhere(known => known.Partition == id && known.Offset >= Next && known.Offset < end && known.Offset != except);
}

/// <summary>The components of a node that scrubbing uses.</summary>
public sealed record ScrubParts(LocalNode Self, LogScans Scans, ClusterView Cluster, CopyClient Copies, ReplicaStates States)
{
    internal RemainingDamage Damage { get; } = new();

    /// <summary>The partitions that have a replica on this node, open or not, in the order in which they are scrubbed.</summary>
    internal IEnumerable<PartitionId> ReplicasOf(string? topicName) =>
        from topic in Cluster.HostedOrQuarantined.Topics
        where topicName is null || topic.Info.Name == topicName
        from partition in topic.Partitions
        where partition is not HostedPartition.Elsewhere
        orderby topic.Info.Id.Value, partition.Index
        select new PartitionId(topic.Info.Id, partition.Index);

    internal PartitionReplica? OpenReplica(PartitionId id) => Cluster.Hosted.Find(id)?.Replica;

    /// <summary>Null also for a replica that is about to be closed.</summary>
    internal PartitionReplica? UsableReplica(PartitionId id) =>
        OpenReplica(id) is { Log: { CloseReason: null, IsClosed: false } } replica ? replica : null;
}

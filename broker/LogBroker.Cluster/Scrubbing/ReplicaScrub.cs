using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Verifies one open replica in steps, up to where it was flushed at the beginning. It quarantines the replica for a repair only if each
/// damaged batch of a segment has an intact copy; otherwise the replica keeps serving (R69 in docs/internals/replication.md). One step at a
/// time.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="replica">The replica.</param>
/// <param name="from">The first offset.</param>
/// <param name="until">It begins no segment at or after this offset.</param>
internal sealed class ReplicaScrub(ScrubParts parts, PartitionReplica replica, Offset from, Offset until)
{
    private SegmentScrub? _segment;

    public PartitionId Id => replica.Id;

    /// <summary>Everything before this offset is checked. After a quarantine it is where the check of the damaged segment began.</summary>
    public Offset Next { get; private set; } = from;

    /// <summary>Where a later process may continue without missing damage.</summary>
    public Offset Verified => _segment is { IsCurrent: true, Damage: null } segment ? segment.Next : Next;

    /// <summary>True at the end, and once the replica is closed or quarantined.</summary>
    public bool IsDone { get; private set; }

    /// <summary>True if it has ended early, because the replica was closed or quarantined.</summary>
    public bool IsInterrupted => IsDone && (replica.Log.CloseReason is not null || replica.Log.IsClosed);

    /// <summary>True if it has ended by quarantining the replica.</summary>
    public bool HasQuarantined { get; private set; }

    /// <summary>True if it has left damage of which another replica has, or may have, an intact copy.</summary>
    public bool NeedsOtherReplicas { get; private set; }

    /// <summary>Damage in the segment at this offset has come back after a repair, so another one would not help.</summary>
    public Offset? RepairedAt { get; init; }

    private string SingleNodeAdvice => "a single node has no other copy; see "
        + (TopicName.IsInternal(replica.Name.Topic) ? "" : $"`logbroker cluster recover-partition {replica.Name}` and ")
        + "docs/operations/damaged-data.md";

    private PartitionInfo Partition => new(replica.LatestTopic, replica.Index);

    /// <summary>Reads about this many bytes, and returns how many it has read.</summary>
    /// <exception cref="DiskBusyException">The process is at a limit. The step can be repeated.</exception>
    public async Task<long> Step(int bytesMax)
    {
        if (_segment is not { IsCurrent: true })
        {
            // A single node repairs nothing, so damage in its deleted records would only be a false alarm.
            _segment = replica.Log.Scrub(replica.Self.IsStandalone ? Offset.Max(Next, replica.Log.Bounds.LogStart) : Next, until);
        }

        if (_segment is not { } segment || replica.Log.CloseReason is not null)
        {
            IsDone = true;
            if (!IsInterrupted)
            {
                // No segment is left to verify, so the deleted records in the rest of the range have none.
                Forget(Offset.Min(until, replica.Log.Bounds.LogStart), except: null);
            }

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

    private async Task FindCopy(SegmentScrub segment, LogPosition wanted)
    {
        NodeId[] others = parts.Copies.OtherReplicasOf(Partition);
        NodeId[] sources = others.Length == 0 ? [] : parts.Copies.SourcesAmong(Partition, (await parts.States.Query(others, [Id]))[Id]);
        CopySearch search = await parts.Copies.Search(Id, wanted, sources, segment.TryTakeCopies);
        if (search.Found is null && segment.IsCurrent)
        {
            NeedsOtherReplicas |= !others.All(search.Refusals.ContainsKey);
            Keep(segment, wanted.Offset, replica.Self.IsStandalone ? SingleNodeAdvice : parts.Copies.Explain(Partition, search));
        }
    }

    private void Finish(SegmentScrub segment)
    {
        // The retry begins here: at the first record that is not deleted, or earlier if only deleted ones are damaged.
        Offset first = Offset.Min(Offset.Max(Next, replica.Log.Bounds.LogStart), segment.LastDamaged ?? segment.End);
        NeedsOtherReplicas |= segment.Damage is not null;
        if (segment.Damage is null)
        {
            End(segment, damagedAt: null);
        }
        else if (replica.Self.IsStandalone)
        {
            Keep(segment, first, SingleNodeAdvice);
        }
        else if (RepairedAt == Next)
        {
            Keep(segment, first, "it is damaged again after a repair; replace the disk");
        }
        else if (!segment.HasSpaceForRepair)
        {
            Keep(segment, first, "its repair needs free disk space for the segment");
        }
        else
        {
            Forget(segment.End, except: null);
            segment.Quarantine();
            HasQuarantined = true;
            IsDone = true;
        }
    }

    private void Keep(SegmentScrub segment, Offset damagedAt, string why)
    {
        string detail = $"{segment.Damage}; {why}";
        if (parts.Damage.Add(new ScrubPosition(Id, damagedAt), detail))
        {
            RepairLog.DamageRemains(replica.Self.Log, replica.Name.ToString(), detail);
        }

        End(segment, damagedAt);
    }

    private void End(SegmentScrub segment, Offset? damagedAt)
    {
        Forget(segment.End, except: damagedAt);
        Next = segment.End;
        _segment = null;
    }

    private void Forget(Offset end, Offset? except) =>
        parts.Damage.RemoveWhere(known => known.Partition == Id && known.Offset >= Next && known.Offset < end && known.Offset != except);
}

/// <summary>The components of a node that scrubbing uses.</summary>
internal sealed record ScrubParts(IBrokerThreads Threads, LogScans Scans, ClusterView Cluster, CopyClient Copies, ReplicaStates States)
{
    public RemainingDamage Damage { get; } = new();

    /// <summary>The partitions that have a replica on this node, open or not, in the order in which they are scrubbed.</summary>
    public IEnumerable<PartitionId> ReplicasOf(string? topicName) =>
        from topic in Cluster.HostedOrQuarantined.Topics
        where topicName is null || topic.Info.Name == topicName
        from partition in topic.Partitions
        where partition is not HostedPartition.Elsewhere
        orderby topic.Info.Id.Value, partition.Index
        select new PartitionId(topic.Info.Id, partition.Index);

    public PartitionReplica? OpenReplica(PartitionId id) => Cluster.Hosted.Find(id)?.Replica;

    /// <summary>Null also for a replica that is about to be closed.</summary>
    public PartitionReplica? UsableReplica(PartitionId id) =>
        OpenReplica(id) is { Log: { CloseReason: null, IsClosed: false } } replica ? replica : null;
}

using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Flips bits in the segments and journals of all nodes, and makes segments unreadable. It leaves an intact copy of each committed batch,
/// and avoids the exceptions in docs/operations/damaged-data.md that lose records. So no node is exempt from a check. Not thread-safe.
/// </summary>
internal sealed class DiskDamage(SimCluster cluster, Swarm swarm, SimNode victim, Action<string, SimNode, Action<SimNode>> count)
{
    private const int AttemptsMax = 5;
    private const int RepairSecondsMax = 120;

    /// <summary>The last 64 bytes before an entry, which may be an epoch marker and the end of a batch.</summary>
    private const int BytesCheckedByJournal = 64;

    private readonly SimRandom _random = new(cluster.Seed ^ 0xDA3A_0000_DA3A_0000);
    private (SimPartition Partition, Offset Offset)? _last;

    private IEnumerable<SimPartition> Partitions => cluster.Checks.Partitions.Where(
        partition => !partition.IsDeleted && cluster.Newest?.Topics.Find(partition.Id.Topic) is not null);

    /// <summary>True if the victim may lose its disk or its vote.</summary>
    private bool IsVictimAtRisk => swarm.DamagesAtRest || swarm.Membership?.Deaths > 0;

    public void OnBeat(double beatSeconds)
    {
        if (_random.Chance(swarm.DamagesPerSecond * beatSeconds))
        {
            Damage(_random.Pick(cluster.InService));
        }
    }

    public void BeforeStart(SimNode node)
    {
        if (swarm.DamagesPerSecond > 0 && _random.Chance(0.5))
        {
            Damage(node);
        }
    }

    /// <summary>After the healing, one scrubbing pass on each node must find all damage, and it must be repaired.</summary>
    public void RequireRepaired()
    {
        RequireIntactCopies();
        HashSet<SimNode> scrubbing = [];
        for (int seconds = 0; FindDamage() is { } damage; seconds++)
        {
            foreach (SimNode node in cluster.InService.Except(scrubbing).ToArray())
            {
                node.Call(broker => Task.FromResult(broker.Scrubber.StartPass(topic: null).IsOk && scrubbing.Add(node)));
            }

            if (seconds == RepairSecondsMax)
            {
                throw new SimViolation("DamageIsRepaired", $"two minutes after a scrubbing pass began, {damage}");
            }

            cluster.RunUntil(cluster.Scheduler.NowTicks + SimScheduler.Ms(1_000));
        }
    }

    public void RequireIntactCopies()
    {
        foreach (SimPartition partition in swarm.DamagesPerSecond > 0 ? Partitions : [])
        {
            new SimIntactCopies(cluster, partition).RequireOneOfEach();
        }
    }

    /// <summary>True if some sector's part of an entry is all zeros. After the checkpoint, that counts as a torn write (R67).</summary>
    private static bool HasBlankSector(SimFile file, SimSegmentEntry entry)
    {
        var bytes = new byte[entry.Bytes];
        file.Read(entry.At, bytes);
        return Enumerable.Range(0, bytes.Length)
            .GroupBy(i => (entry.At + i) / SimFile.SectorBytes)
            .Any(sector => sector.All(i => bytes[i] == 0));
    }

    /// <summary>Null if there is none.</summary>
    private string? FindDamage() => cluster.InService.SelectMany(ReplicasOn)
        .SelectMany(replica => replica.LostInSegments()
            .Select(lost => $"{replica.Partition.Name} is damaged on node {replica.Node} at offset {lost.First}"))
        .FirstOrDefault();

    private SimReplica[] ReplicasOn(SimNode node) =>
        [.. Partitions.Select(each => cluster.Checks.Find(node.Id, each.Id)).OfType<SimReplica>().Where(each => each.Log is not null)];

    private void Damage(SimNode node)
    {
        SimReplica[] replicas = ReplicasOn(node);
        if (replicas.Length == 0)
        {
            return;
        }

        RequireIntactCopies();
        if (node.State == SimNodeState.Down && _random.Chance(0.3) && TryFlipInJournal(node))
        {
            return;
        }

        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            // Most damage hits the partition that was damaged last, so that several of its replicas are damaged at once.
            SimReplica? ofLast = Array.Find(replicas, each => each.Partition == _last?.Partition);
            SimReplica replica = _random.Chance(0.7) && ofLast is not null ? ofLast : _random.Pick(replicas);
            if (TryDamageSegment(node, replica))
            {
                return;
            }
        }
    }

    private bool TryDamageSegment(SimNode node, SimReplica replica)
    {
        if (SimSegment.AllOf(node, replica.Directory) is not [_, ..] segments)
        {
            return false;
        }

        // It often hits the batch that was damaged last, so that a single intact copy remains.
        Offset? again = _last is var (partition, offset) && partition == replica.Partition && _random.Chance(0.4) ? offset : null;
        bool isAtEnd = again is null && _random.Chance(0.5);
        SimSegment segment = isAtEnd ? segments[^1] : Array.FindLast(segments, each => each.Base <= again) ?? _random.Pick(segments);
        var checkpoint = SimCheckpoint.Of(node, replica.Partition.Id);
        if (segment.Base < checkpoint.FileBase && _random.Chance(0.15))
        {
            return TryMakeUnreadable(node, replica, segment);
        }

        SimSegmentEntry[] entries = [.. segment.ReadEntries().Where(entry => segment.File.IsSynced(entry.At + entry.Bytes - 1))];
        SimSegmentEntry[] candidates = isAtEnd ? [.. entries.TakeLast(3)]
            : again is null ? entries
            : [.. entries.Where(entry => entry.Offsets.End > again).Take(1)];
        return candidates.Length > 0 && TryFlip(node, replica, segment, _random.Pick(candidates), checkpoint);
    }

    private bool TryMakeUnreadable(SimNode node, SimReplica replica, SimSegment segment)
    {
        if (!MayLose(replica, new OffsetRange(segment.Base, segment.End)))
        {
            return false;
        }

        replica.OnDamaged(tail: null);
        count("unreadable segment", node, _ => segment.File.IsUnreadable = true);
        return true;
    }

    private bool TryFlip(SimNode node, SimReplica replica, SimSegment segment, SimSegmentEntry entry, SimCheckpoint checkpoint)
    {
        int at = entry.At + _random.Next(_random.Chance(0.3) ? BatchHeader.Bytes : entry.Bytes);
        byte bit = (byte)(1 << _random.Next(8));
        bool isInTail = !checkpoint.Covers(segment.Base, entry.At);
        bool isTruncated = isInTail && node is { State: SimNodeState.Down, LastLoss: not LossMode.KeepAll };
        if (segment.File.Flips.Any(entry.Contains) || !segment.File.IsSynced(at)
            || !MayLose(replica, segment.LostWith(entry, at, checkpoint), isTruncated))
        {
            return false;
        }

        // The journal checks the bytes before its entries. If they have changed, it counts as damaged (J6).
        bool mayHitJournal = swarm.Journal is not null && entry.At + entry.Bytes - at <= BytesCheckedByJournal;
        if (mayHitJournal && !(node.State == SimNodeState.Down && TryGiveUpJournal(node)))
        {
            return false;
        }

        segment.File.Flip(at, bit);
        if (isInTail && HasBlankSector(segment.File, entry))
        {
            segment.File.Flip(at, bit);
            return false;
        }

        _last = (replica.Partition, entry.Offsets.First);
        replica.OnDamaged(isInTail ? entry.Offsets.First : null);
        string details = $"{replica.Partition.Name} file {segment.Base} byte {at - entry.At} of the entry at {entry.At}, {entry.Offsets}";
        string kind = isInTail ? "flip after the checkpoint" : "flip in a segment";
        count(kind, node, _ => cluster.Trace.Note("flip", node.Id.Value, details: details));
        return true;
    }

    private bool TryFlipInJournal(SimNode node)
    {
        const string Directory = "/data/journal";
        SimFile[] files = [.. node.Disk.PeekNames(Directory).Select(name => node.Disk.PeekFile($"{Directory}/{name}")!)];
        if (files.Length == 0 || _random.Pick(files) is not { Written: > 0 } file)
        {
            return false;
        }

        int at = _random.Next(file.Written);
        if (!file.IsSynced(at) || !TryGiveUpJournal(node))
        {
            return false;
        }

        count("flip in the journal", node, _ => file.Flip(at, (byte)(1 << _random.Next(8))));
        return true;
    }

    /// <summary>A damaged journal may cost each log of its node its end. False if that could lose a committed record.</summary>
    private bool TryGiveUpJournal(SimNode node)
    {
        SimReplica[] replicas = ReplicasOn(node);
        if (!replicas.All(replica => MayLose(replica, new OffsetRange(replica.LogStart, OffsetRange.NoEnd))))
        {
            return false;
        }

        foreach (SimReplica replica in replicas)
        {
            replica.OnDamaged(replica.LogStart);
        }

        return true;
    }

    /// <summary>True if the cluster must still keep every committed record when a replica loses these offsets.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="range">The offsets.</param>
    /// <param name="isTruncated">True if its next start truncates them, so that it waits for no copy.</param>
    private bool MayLose(SimReplica replica, OffsetRange range, bool isTruncated = false)
    {
        SimPartition partition = replica.Partition;
        if (cluster.VotersOf(partition.Id).Count < 3)
        {
            return false;
        }

        // With durability=memory, a power cut may take the other copies of all that follows the last committed epoch marker.
        if (!partition.IsDurable && range.End > partition.Settled.Position.Offset)
        {
            return false;
        }

        // A batch that is committed later has two copies, so only one node may lose it.
        var copies = new SimIntactCopies(cluster, partition);
        OffsetRange[] damagedElsewhere = [.. copies.LostOutside(replica.Node)];
        if (MayBeCommittedLater(replica, range) && MayAnotherNodeLoseItsTail(replica, damagedElsewhere, isTruncated))
        {
            return false;
        }

        // An operator may move any replica away, also the last intact one.
        if (swarm.Membership is not null && Array.Exists(damagedElsewhere, range.Overlaps))
        {
            return false;
        }

        return copies.FindBatchWithoutCopy(range, node => node != replica.Node && IsRepairSource(node, partition)) is null;
    }

    /// <summary>False if the range has only committed batches, and the replica holds them all.</summary>
    private static bool MayBeCommittedLater(SimReplica replica, OffsetRange range)
    {
        SimPartition partition = replica.Partition;
        if (range.End > partition.CommittedEnd)
        {
            return true;
        }

        return partition.BatchesBetween(range.First, range.End).Any(batch => !replica.Holds((batch.Position, batch.Chain)));
    }

    private bool MayAnotherNodeLoseItsTail(SimReplica replica, OffsetRange[] damagedElsewhere, bool isTruncated)
    {
        SimPartition partition = replica.Partition;
        if (IsVictimAtRisk && replica.Node != victim.Id)
        {
            return true;
        }

        if (Array.Exists(damagedElsewhere, damaged => damaged.End > partition.CommittedEnd))
        {
            return true;
        }

        // A replica in doubt may have lost its tail already. That matters only if this one will wait for a copy.
        return !isTruncated && cluster.VotersOf(partition.Id).Any(node => cluster.Checks.Find(node, partition.Id) is { IsInDoubt: true });
    }

    /// <summary>True for a voter that has its disk, and will keep it.</summary>
    private bool IsRepairSource(NodeId node, SimPartition partition)
    {
        if (IsVictimAtRisk && node == victim.Id)
        {
            return false;
        }

        return cluster.VotersOf(partition.Id).Contains(node) && cluster.Checks.Find(node, partition.Id) is { IsExempt: false };
    }
}

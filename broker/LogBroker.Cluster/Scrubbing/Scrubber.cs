using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Runs the <see cref="ScrubCycle"/>, and the requested passes one after the other. Thread-safe.</summary>
internal sealed class Scrubber(ScrubParts parts, ReplicaEnvironment env, long periodMs, RepairWaits waits, TickWatches watches)
    : IScrubber
{
    private const int FinishedPassesMax = 32;
    private const int PauseMs = 1_000;

    private readonly ScrubCycle _cycle = new(parts, env, periodMs);
    private readonly Lock _gate = new();
    private readonly List<ScrubPass> _passes = []; // in the order of their requests

    public ScrubStatus Status => new(periodMs, _cycle.AgeMs, DamageOf(topicName: null));

    public Result<ScrubPass> StartPass(string? topic)
    {
        if (parts.Cluster.NotReady is { } notReady)
        {
            return notReady;
        }

        if (topic is not null && parts.Cluster.Hosted.Find(topic) is null)
        {
            return PartitionErrors.Unknown(new TopicPartition(topic, 0), isTopicKnown: false);
        }

        long bytes = parts.ReplicasOf(topic).Sum(id => parts.OpenReplica(id)?.Log.SizeBytes ?? 0);
        lock (_gate)
        {
            if (_passes.Find(pass => !pass.IsDone && pass.Topic == topic) is { } same)
            {
                return same;
            }

            if (_passes.TrueForAll(pass => pass.IsDone))
            {
                parts.Threads.Start(RunPasses);
            }

            _passes.RemoveRange(0, Math.Max(0, _passes.Count(pass => pass.IsDone) - FinishedPassesMax));
            _passes.Add(new ScrubPass(env.Self.Settings.NewId(), topic) { TotalBytes = bytes });
            return _passes[^1];
        }
    }

    public ScrubPass? FindPass(Guid id)
    {
        lock (_gate)
        {
            return _passes.Find(pass => pass.Id == id);
        }
    }

    public void Tick() => _cycle.Tick();

    /// <summary>Call it when the scans have ended.</summary>
    public void Close() => _cycle.Store();

    private DamagedReplica[] DamageOf(string? topicName)
    {
        Dictionary<PartitionId, string> found =
            parts.Damage.FirstOfEach(position => position.Offset >= parts.OpenReplica(position.Partition)?.Log.Bounds.LogStart);
        var damaged = new List<DamagedReplica>();
        foreach (HostedTopic topic in parts.Cluster.HostedOrQuarantined.Topics.Where(t => topicName is null || t.Info.Name == topicName))
        {
            foreach (HostedPartition partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Info.Name, partition.Index);
                if (partition.CloseReason is LogDamage damage)
                {
                    string detail = waits.ReasonOf(partition) is { } why ? $"{damage}; {why}" : damage.ToString();
                    damaged.Add(new DamagedReplica(name, detail, IsQuarantined: true));
                }
                else if (found.TryGetValue(new PartitionId(topic.Info.Id, partition.Index), out string? detail))
                {
                    damaged.Add(new DamagedReplica(name, detail, IsQuarantined: false));
                }
            }
        }

        return [.. damaged.OrderBy(each => each.Partition.Topic, StringComparer.Ordinal)];
    }

    private async Task RunPasses()
    {
        for (ScrubPass? pass = Update(changed: null); pass is not null;)
        {
            foreach (PartitionId id in parts.ReplicasOf(pass.Topic).ToArray())
            {
                pass = await Check(pass, id);
            }

            DamagedReplica[] damage = DamageOf(pass.Topic);
            if (pass.Topic is null && !damage.Any(replica => replica.IsQuarantined))
            {
                _cycle.OnAllRead();
            }

            pass = Update(pass with { IsDone = true, Damage = damage });
        }
    }

    /// <summary>Publishes a pass's progress, and returns the first pass that is not done.</summary>
    private ScrubPass? Update(ScrubPass? changed)
    {
        lock (_gate)
        {
            if (changed is not null)
            {
                _passes[_passes.FindIndex(pass => pass.Id == changed.Id)] = changed;
            }

            return _passes.Find(pass => !pass.IsDone);
        }
    }

    /// <summary>Reads one replica to its end. It waits for each repair, and then reads the repaired segment again.</summary>
    private async Task<ScrubPass> Check(ScrubPass pass, PartitionId id)
    {
        Offset next = Offset.Zero;
        Offset? repairedAt = null;
        bool wasDamaged = IsQuarantined(id);
        while (await UntilOpen(id) is { } replica)
        {
            var scrub = new ReplicaScrub(parts, replica, next, replica.Log.Bounds.Flushed) { RepairedAt = repairedAt };
            while (!scrub.IsDone)
            {
                pass = pass with { CheckedBytes = pass.CheckedBytes + await Step(scrub) };
                _ = Update(pass);
            }

            if (!scrub.IsInterrupted)
            {
                bool isRepaired = wasDamaged && !parts.Damage.Positions.Any(position => position.Partition == id);
                int repaired = pass.RepairedReplicas + (isRepaired ? 1 : 0);
                return pass with { CheckedReplicas = pass.CheckedReplicas + 1, RepairedReplicas = repaired };
            }

            next = scrub.Next;
            wasDamaged |= replica.Log.CloseReason is not null;
            repairedAt = scrub.HasQuarantined ? next : null;
        }

        return pass;
    }

    private async Task<long> Step(ReplicaScrub scrub)
    {
        try
        {
            return await scrub.Step(SegmentCheck.StepBytesMax);
        }
        catch (DiskBusyException)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(PauseMs), env.Self.Time); // until descriptors are free again
            return 0;
        }
    }

    private bool IsQuarantined(PartitionId id) => parts.Cluster.HostedOrQuarantined.Find(id)?.State == PartitionState.Quarantined;

    /// <summary>Null if the replica is gone, or stays closed.</summary>
    private async Task<PartitionReplica?> UntilOpen(PartitionId id)
    {
        bool IsBlocked() => parts.Cluster.HostedOrQuarantined.Find(id) is not { } hosted
            || hosted is HostedPartition.Elsewhere or HostedPartition.Postponed
            || env.Self.IsStandalone
            || waits.ReasonOf(hosted) is not null;

        while (!await watches.Until(() => parts.UsableReplica(id) is not null || IsBlocked(), PauseMs))
        {
            await parts.Scans.Read(() => true); // ends the pass when the node stops
        }

        return parts.UsableReplica(id);
    }
}

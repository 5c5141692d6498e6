using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>Gives the <see cref="ScrubDriver"/> its cycle, retries and requested passes, and reports on them. Thread-safe.</summary>
public sealed class Scrubber : IScrubber
{
    private const int FinishedPassesMax = 32;

    private readonly ScrubParts _parts;
    private readonly ScrubDriver _driver;
    private readonly long _periodMs;
    private readonly RepairWaits _waits;
    private readonly ScrubCycle _cycle;
    private readonly Lock _gate = new();
    private readonly List<RequestedPass> _passes = []; // in the order of their requests

    public Scrubber(ScrubParts parts, ScrubDriver driver, ReplicaEnvironment env, long periodMs, RepairWaits waits)
    {
        (_parts, _driver, _periodMs, _waits) = (parts, driver, periodMs, waits);
        _cycle = new ScrubCycle(parts, env, periodMs);
        driver.Add(_cycle);
        driver.Add(new ScrubRetries(parts));
    }

    public ScrubStatus Status => new(_periodMs, _cycle.AgeMs, DamageOf(topicName: null));

    public Result<ScrubPass> StartPass(string? topic)
    {
        if (_parts.Cluster.NotReady is { } notReady)
        {
            return notReady;
        }

        if (topic is not null && _parts.Cluster.Hosted.Find(topic) is null)
        {
            return PartitionErrors.Unknown(new TopicPartition(topic, 0), isTopicKnown: false);
        }

        long bytes = _parts.ReplicasOf(topic).Sum(id => _parts.OpenReplica(id)?.Log.SizeBytes ?? 0);
        lock (_gate)
        {
            if (_passes.Find(pass => !pass.IsDone && pass.Progress.Topic == topic) is { } same)
            {
                return same.Progress;
            }

            foreach (RequestedPass old in _passes.FindAll(pass => pass.IsDone).SkipLast(FinishedPassesMax))
            {
                _passes.Remove(old);
            }

            var requested = new ScrubPass(_parts.Self.Settings.NewId(), topic) { TotalBytes = bytes };
            _passes.Add(new RequestedPass(_parts, _waits, requested, () => OnPassRead(topic)));
            _driver.Add(_passes[^1]);
            return requested;
        }
    }

    public ScrubPass? FindPass(Guid id)
    {
        lock (_gate)
        {
            return _passes.Find(pass => pass.Progress.Id == id)?.Progress;
        }
    }

    /// <summary>Call it when the scans have ended.</summary>
    public void Close() => _cycle.Store();

    private DamagedReplica[] DamageOf(string? topicName)
    {
        Dictionary<PartitionId, string> found =
            _parts.Damage.FirstOfEach(position => position.Offset >= _parts.OpenReplica(position.Partition)?.Log.Bounds.LogStart);
        var damaged = new List<DamagedReplica>();
        foreach (HostedTopic topic in _parts.Cluster.HostedOrQuarantined.Topics.Where(t => topicName is null || t.Info.Name == topicName))
        {
            foreach (HostedPartition partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Info.Name, partition.Index);
                if (partition.CloseReason is LogDamage damage)
                {
                    string detail = _waits.ReasonOf(partition) is { } why ? $"{damage}; {why}" : damage.ToString();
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

    private DamagedReplica[] OnPassRead(string? topic)
    {
        DamagedReplica[] damage = DamageOf(topic);
        if (topic is null && !damage.Any(replica => replica.IsQuarantined))
        {
            _cycle.OnAllRead();
        }

        return damage;
    }
}

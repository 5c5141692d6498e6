using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The store of a seed with its outages, and clients that go back in the partitions and look up times. Not thread-safe.</summary>
internal sealed class ArchiveWorkload
{
    private const int ConvergeMsMax = 90_000;

    private readonly Clients _clients;
    private readonly TopicChanges _topics;
    private readonly ArchiveMix _mix;
    private readonly SimRandom _random;
    private readonly SimObjectStore _store;
    private readonly ClientLink _link;
    private readonly ArchiveOperator _operator;
    private bool _isDown;
    private bool _isOver;

    /// <summary>Call it before the nodes start.</summary>
    public ArchiveWorkload(Clients clients, TopicChanges topics)
    {
        (_clients, _topics, _mix, _random) = (clients, topics, clients.Swarm.Archive!, clients.Random.Fork());
        _link = new ClientLink(Cluster.Nodes.Count);
        _store = new SimObjectStore(Cluster.Scheduler, _random.Fork()) { CanBeUnmounted = _mix.IsDirectory, Refuses = (_, _) => _isDown };
        Cluster.Settings = Cluster.Settings with { Archive = _mix.Settings with { Url = _store.Url, OpenStore = () => _store } };
        _operator = new ArchiveOperator(clients);
        Checks = new ArchiveChecks(Cluster, _store, topics) { KeptIds = _operator.KeptIds };
    }

    public ArchiveChecks Checks { get; }

    public SimObjectStore Store => _store;

    public int Outages { get; private set; }

    public int Downloads => _store.Requests.GetValueOrDefault("get");

    private SimCluster Cluster => _clients.Cluster;

    public void Begin(IReadOnlyList<PartitionReader> readers)
    {
        _store.Faults = _mix.Faults;
        _store.Holds = (operation, _) =>
        {
            if (operation == "put" && _random.Chance(_mix.AimedFaults))
            {
                Cluster.Scheduler.After(0, PauseSomeNode);
            }

            return false;
        };
        PlanOutage();
        Every(400, () => _random.Pick(readers).Rewind(_random.Next(2) * _random.NextDouble()));
        Every(300, FindTime);
        bool switchesOn = _mix.IsSwitchedOnLate && _clients.Swarm.ArchivesTopics;
        foreach (string topic in switchesOn ? _topics.Partitions.Select(p => p.Topic).Distinct() : [])
        {
            Cluster.Scheduler.After(SimScheduler.Ms(_random.Between(0, 6_000)), () => SwitchOn(topic, _clients.Any()));
        }
    }

    public void Heal()
    {
        (_isOver, _isDown, _store.IsUnmounted, _store.Faults, _store.Holds) = (true, false, false, new SimStoreFaults(), null);
    }

    /// <summary>Begins or ends an outage after the healing.</summary>
    public void SetDown(bool isDown) => _store.Refuses = (_, _) => isDown;

    /// <summary>After the healing the store must get all records and lose its garbage, and the leaders must serve them.</summary>
    public void Converge()
    {
        _clients.RunToEnd(_operator.AwaitUploads(
            ruleForOtherHistory: name => Cluster.Checks.Find(name)!.HasLostInMemory ? SimLossRule.MemoryDurability : null));
        for (int ms = 0; WhyNotConverged() is { } why; ms += 200)
        {
            _ = ms < ConvergeMsMax ? 0 : throw new SimViolation("ArchiveConverges", $"long after all was healed, {why}");
            Cluster.RunUntil(Cluster.Scheduler.NowTicks + SimScheduler.Ms(200));
        }

        foreach (TopicPartition name in _clients.Swarm.ArchivesTopics ? _topics.Partitions : [])
        {
            var reader = new PartitionReader(_clients, name, readsFollowers: false) { TrimmedUpto = _topics.TrimmedUpto, PauseMsMax = 1 };
            reader.Begin();
            if (!Cluster.RunUntil(() => reader.Next >= Cluster.Checks.Find(name)!.CommittedEnd, SimScheduler.Ms(60_000)))
            {
                throw new SimViolation("ArchiveConverges", $"{name} cannot be read beyond {reader.Next}");
            }

            reader.End();
        }
    }

    private string? WhyNotConverged()
    {
        PartitionArchive[] all = [.. _operator.Status];
        if (all.FirstOrDefault(ArchiveOperator.IsBehind) is { } behind)
        {
            return behind.ToString();
        }

        foreach (TopicPartition name in _clients.Swarm.ArchivesTopics ? _topics.Partitions : [])
        {
            SimPartition partition = Cluster.Checks.Find(name)!;
            (Offset start, Offset end) = Checks.Covered(partition.Id);
            string[] names = [.. Checks.NamesOf(partition.Id)];
            ObjectName[] objects = [.. names.Select(one => ObjectName.Parse(one)).OfType<ObjectName>()];
            bool hasGarbage = names.Length - objects.Length > 1
                || objects.Any(one => one.Next <= start || objects.Count(other => other.First <= one.First && other.Next >= one.Next) > 1);
            if (end != partition.CommittedEnd || hasGarbage || !all.Any(p => (p.Topic, p.Partition) == (name.Topic, name.Partition)))
            {
                return $"{name} ends at {partition.CommittedEnd}, and the store has {string.Join(' ', names)}";
            }
        }

        return null;
    }

    private void Every(int msMax, Action action) => Cluster.Scheduler.After(SimScheduler.Ms(_random.Between(1, msMax)), () =>
    {
        if (!_isOver)
        {
            action();
            Every(msMax, action);
        }
    });

    /// <summary>A directory is unmounted only once the metadata names it, and for longer than a request takes.</summary>
    private void PlanOutage()
    {
        if (_mix.OutagesPerSecond > 0)
        {
            Cluster.Scheduler.After(SimScheduler.Ms(_random.NextDouble() * 2_000 / _mix.OutagesPerSecond), () =>
            {
                bool unmounts = _mix.IsDirectory && _random.Chance(0.5)
                    && Cluster.InService.All(node => node.Broker?.Cluster.MetadataIfBootstrapped?.State.Archive.StoreId is not null);
                (_store.IsUnmounted, _isDown) = _isOver ? default : (unmounts, !unmounts);
                Outages += _isOver ? 0 : 1;
                Cluster.Scheduler.After(SimScheduler.Ms(_random.Between(1_500, 4_000)), () =>
                {
                    (_store.IsUnmounted, _isDown) = (false, false);
                    _ = _isOver ? null : Cluster.Scheduler.After(SimScheduler.Ms(1_500), PlanOutage);
                });
            });
        }
    }

    private void PauseSomeNode()
    {
        if (_random.Pick(Cluster.InService) is { State: SimNodeState.Up, IsPaused: false } node && !_isOver)
        {
            node.Pause();
            Cluster.Scheduler.After(SimScheduler.Ms(_random.Between(100, 2_500)), node.Resume);
        }
    }

    private void SwitchOn(string topic, NodeId to) => _clients.Request(
        _link, to, broker => broker.AlterTopic(new AlterTopicCommand(topic, ArchiveMix.Enabling(), [], false), default),
        (end, response) => _ = end == CallEnd.Responded && response.IsOk
            ? null
            : Cluster.Scheduler.After(SimScheduler.Ms(100), () => SwitchOn(topic, _clients.Next(response.Error))));

    /// <summary>The record that is found must match the timestamp, and no earlier one may match unless it can have been deleted.</summary>
    private void FindTime()
    {
        TopicPartition name = _random.Pick(_topics.Partitions);
        if (_clients.Swarm.Compacts || Cluster.Checks.Find(name) is not { Batches: [_, ..] batches } partition)
        {
            return;
        }

        long TimeOf(SimLogEntry batch) => new RecordBatch(partition.BytesOf(batch)).MaxTimestampMs;
        long timeMs = TimeOf(_random.Pick(batches));
        var query = new LogQuery(LogQueryKind.Timestamp, timeMs) { ReadsUncommitted = true };
        _clients.Request(_link, _clients.Any(), broker => broker.FindOffset(name, query, default), (end, found) =>
        {
            if (end == CallEnd.Responded && found.IsOk && found.Value is { TimestampMs: >= 0 } hit && (hit.TimestampMs < timeMs
                || partition.Batches.Any(b => b.BaseOffset >= _topics.TrimmedUpto(name)
                    && b.BaseOffset < hit.Offset && TimeOf(b) >= timeMs)))
            {
                throw new SimViolation("TimesAreFound", $"{name}: {hit} was found for {timeMs}");
            }
        });
    }
}

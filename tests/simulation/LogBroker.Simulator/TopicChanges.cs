using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

internal enum TopicChange
{
    AddPartition,
    CreateAndDelete,
    Trim,
}

/// <summary>Creates the initial topics, then trims, adds partitions, and creates and deletes topics. Not thread-safe.</summary>
internal sealed class TopicChanges(Clients clients)
{
    /// <summary>The topic that fills the disks in a seed without a queue.</summary>
    public const string Backlog = "backlog";

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private readonly Dictionary<TopicPartition, Offset> _trimmed = [];
    private readonly Dictionary<TopicPartition, Offset> _acknowledged = [];
    private NodeId _to = clients.Any();
    private int _passing;
    private int _unacknowledged;
    private bool _isOver;

    /// <summary>The known partitions of the permanent topics.</summary>
    public List<TopicPartition> Partitions { get; } = [];

    /// <summary>The highest start that a trim or retention may have given a partition. The checks excuse all records before it.</summary>
    public Offset TrimmedUpto(TopicPartition partition)
    {
        Offset trimmed = _trimmed.GetValueOrDefault(partition);
        Offset retained = RetainedFrom(partition);
        if (retained > trimmed)
        {
            clients.Cluster.AllowedLosses.Allow(SimLossRule.Retention, partition, "the oldest records exceed retention.bytes");
            return retained;
        }

        if (trimmed > Offset.Zero)
        {
            clients.Cluster.AllowedLosses.Allow(SimLossRule.Deletion, partition, "a trim was requested");
        }

        return trimmed;
    }

    /// <summary>The minimum log start offset of a partition, from acknowledged trims.</summary>
    public Offset DeletedUpto(TopicPartition partition) => _acknowledged.GetValueOrDefault(partition, Offset.Zero);

    /// <summary>The counter and step partitions of the table topic, which is never trimmed.</summary>
    public List<TopicPartition> Tables { get; } = [];

    /// <summary>The partitions of further permanent topics, which only some clients use.</summary>
    public List<TopicPartition> Others { get; } = [];

    public IEnumerable<TopicPartition> All => Partitions.Concat(Tables).Concat(Others);

    public bool HasTrimmed => _acknowledged.Count > 0;

    public bool HasAddedPartition { get; private set; }

    /// <summary>True for the topics whose retention deletes all that it may.</summary>
    public static bool IsExpiring(TopicPartition partition) => partition.Topic is QueueMix.Jobs or Backlog;

    public bool IsCompacted(TopicPartition partition) => Tables.Contains(partition) || (clients.Swarm.Compacts && !IsExpiring(partition));

    public bool HasSizeLimit(TopicPartition partition) =>
        clients.Swarm.Archive is { RetentionBytes: >= 0 } && Partitions.Contains(partition);

    public bool IsInQueue(TopicPartition partition) =>
        clients.Swarm.Queues is not null && (Partitions.Contains(partition) || partition.Topic == QueueMix.Jobs);

    public bool MayBeTrimmed(TopicPartition partition) =>
        clients.Swarm.ChangesPerSecond > 0 && clients.Swarm.Changes.Contains(TopicChange.Trim) && Partitions.Contains(partition);

    /// <summary>The configuration of the seed's topics, with the archive on from the start and without a limit of size.</summary>
    public Dictionary<string, string> ConfigWithoutRetention() => WithSeedSettings(
        clients.Swarm.ArchivesTopics ? (clients.Swarm.Archive! with { RetentionBytes = -1, IsSwitchedOnLate = false }).TopicConfig()
            : Config(clients.Swarm));

    /// <summary>Creates a topic, retrying until it exists.</summary>
    public void Create(string topic, int partitions, Action made) => Create(topic, partitions, Config(clients.Swarm), Partitions, made);

    /// <summary>Creates the table topic.</summary>
    public void CreateTables(Action made) => Create("table", 2, TableConfig(), Tables, made);

    private Dictionary<string, string> WithSeedSettings(Dictionary<string, string> config)
    {
        if (clients.Swarm.IsInMemory)
        {
            config["durability"] = "memory";
        }

        if (clients.Swarm.IsIndexed)
        {
            config["search.index"] = "true";
        }

        return config;
    }

    private void Create(string topic, int partitions, Dictionary<string, string> config, List<TopicPartition> into, Action made)
    {
        var command = new CreateTopicCommand(topic, partitions, 0, WithSeedSettings(config), topic, false);
        clients.Request(_link, _to, b => b.CreateTopic(command, CancellationToken.None), (end, response) =>
        {
            bool isMade = end == CallEnd.Responded && (response!.IsOk || response.Error!.Code == ErrorCode.TopicAlreadyExists);
            if (isMade)
            {
                into.AddRange(Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p)));
                made();
                return;
            }

            Retry(end, end == CallEnd.Responded ? response!.Error : null, () => Create(topic, partitions, config, into, made));
        });
    }

    /// <summary>False while one of the final trims is unacknowledged.</summary>
    public bool AreTrimsAcknowledged => _unacknowledged == 0;

    /// <summary>The last failed trim, for failure messages.</summary>
    public string LastRefusal { get; private set; } = "";

    public void Begin() => Plan();

    /// <summary>Trims idle partitions. Followers must still learn of the trim, and it must be acknowledged.</summary>
    public void TrimWhatIsQuiet()
    {
        foreach (TopicPartition partition in Partitions.Where(MayBeTrimmed))
        {
            var before = new Offset(clients.Cluster.Checks.Find(partition)!.CommittedEnd.Value / 2);
            _unacknowledged++;
            TrimUntilAcknowledged(partition, before);
        }
    }

    private static Dictionary<string, string> Config(Swarm swarm) => swarm.Compacts
        ? new Dictionary<string, string>
        {
            ["cleanup.policy"] = "compact,delete",
            ["segment.ms"] = "1000",
            ["min.cleanable.dirty.ratio"] = "0",
            ["delete.retention.ms"] = "2000",
        }
        : swarm.ArchivesTopics ? swarm.Archive!.TopicConfig() : [];

    /// <summary>Tombstones stay for longer than any clock jumps.</summary>
    private static Dictionary<string, string> TableConfig() => new()
    {
        ["cleanup.policy"] = "compact",
        ["segment.ms"] = "1000",
        ["min.cleanable.dirty.ratio"] = "0",
        ["delete.retention.ms"] = $"{30L * 24 * 3_600_000}",
    };

    public void End() => _isOver = true;

    /// <summary>Trailers, epoch markers and overlaps make sizes inexact, so only half of retention.bytes is required.</summary>
    private Offset RetainedFrom(TopicPartition name)
    {
        if (clients.Swarm.Archive is not { RetentionBytes: >= 0 and var bytes } || !Partitions.Contains(name)
            || clients.Cluster.Checks.Find(name) is not { } partition)
        {
            return Offset.Zero;
        }

        bytes -= partition.UncommittedBytes; // they count towards the size of a log
        return bytes <= 0
            ? partition.CommittedEnd
            : partition.Batches.Reverse().FirstOrDefault(batch => (bytes -= 2 * partition.BytesOf(batch).Length) <= 0).BaseOffset;
    }

    private void Retry(CallEnd end, BrokerError? error, Action again)
    {
        clients.Cluster.Trace.Note("change failed", 0, (long)end, (long)(error?.Code ?? 0), details: error?.Message ?? end.ToString());
        _to = clients.Next(error);
        clients.Cluster.Scheduler.After(SimScheduler.Ms(clients.Random.Between(5, 200)), again);
    }

    private void Plan()
    {
        if (clients.Swarm.ChangesPerSecond > 0)
        {
            double ms = 1_000 / clients.Swarm.ChangesPerSecond;
            clients.Cluster.Scheduler.After(SimScheduler.Ms(clients.Random.NextDouble() * 2 * ms), Change);
        }
    }

    private void Change()
    {
        if (_isOver)
        {
            return;
        }

        Plan();
        switch (clients.Random.Pick(clients.Swarm.Changes))
        {
            case TopicChange.AddPartition:
                Grow();
                break;
            case TopicChange.CreateAndDelete:
                CreateAndDelete();
                break;
            case TopicChange.Trim:
                Trim();
                break;
        }
    }

    private void Trim()
    {
        TopicPartition partition = clients.Random.Pick(Partitions);
        if (clients.Cluster.Checks.Find(partition) is not { } known || known.CommittedEnd == Offset.Zero)
        {
            return;
        }

        var before = new Offset(clients.Random.Between(0, known.CommittedEnd.Value));
        NodeId to = known.Voters.HasVoterSets ? clients.Random.Pick(known.Voters.InForce.Voters) : clients.Any();
        Trim(partition, before, to, static _ => { });
    }

    private void TrimUntilAcknowledged(TopicPartition partition, Offset before) => Trim(partition, before, clients.Any(), isDone =>
    {
        if (isDone)
        {
            _unacknowledged--;
            return;
        }

        clients.Cluster.Scheduler.After(SimScheduler.Ms(50), () => TrimUntilAcknowledged(partition, before));
    });

    private void Trim(TopicPartition partition, Offset before, NodeId to, Action<bool> done)
    {
        _trimmed[partition] = Offset.Max(before, _trimmed.GetValueOrDefault(partition));
        clients.Request(_link, to, b => b.DeleteRecords(partition, before, false, CancellationToken.None), (end, response) =>
        {
            bool isDone = end == CallEnd.Responded && response.IsOk;
            LastRefusal = isDone ? LastRefusal : $"{partition} up to {before}: {end} {(end == CallEnd.Responded ? response.Error : null)}";
            if (isDone)
            {
                _acknowledged[partition] = Offset.Max(before, DeletedUpto(partition));
            }

            done(isDone);
        });
    }

    private void Grow()
    {
        string topic = clients.Random.Pick(Partitions).Topic;
        int count = Partitions.Count(p => p.Topic == topic) + 1;
        if (count > 4)
        {
            return;
        }

        var added = new TopicPartition(topic, count - 1);
        clients.AddedTicks.TryAdd(added, clients.Cluster.Scheduler.NowTicks);
        var command = new AddPartitionsCommand(topic, count, ValidateOnly: false);
        clients.Request(_link, _to, b => b.AddPartitions(command, CancellationToken.None), (end, response) =>
        {
            if (end == CallEnd.Responded && response!.IsOk && !Partitions.Contains(added))
            {
                Partitions.Add(added);
                HasAddedPartition = true;
            }
        });
    }

    private void CreateAndDelete()
    {
        string topic = $"passing-{++_passing}";
        var command = new CreateTopicCommand(topic, 1, 0, new Dictionary<string, string>(), topic, false);
        clients.Request(_link, _to, b => b.CreateTopic(command, CancellationToken.None), (end, response) =>
        {
            if (end == CallEnd.Responded && response!.IsOk)
            {
                clients.Cluster.Scheduler.After(SimScheduler.Ms(clients.Random.Between(1, 1_000)), () => clients.Request(
                    _link, _to, b => b.DeleteTopic(topic, null, false, CancellationToken.None), static (_, _) => { }));
            }
        });
    }
}

using System.Diagnostics;
using System.Net.Sockets;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Controls and queries the processes of a Kafka-protocol broker, either one node or a cluster.</summary>
internal sealed class KafkaBroker : IAsyncDisposable, INodes
{
    /// <summary>The heap of a single node; several share the memory.</summary>
    private const int HeapMegabytesAlone = 1024;
    private const int HeapMegabytesOfSeveral = 512;

    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Empty for a cluster that the user started.</summary>
    private readonly KafkaNode[] _nodes;

    private KafkaBroker(KafkaNode[] nodes, KafkaTarget target)
    {
        _nodes = nodes;
        Target = target;
    }

    public int Count => _nodes.Length;

    public KafkaTarget Target { get; }

    /// <summary>The bootstrap servers.</summary>
    public string Address => Target.Address;

    /// <summary>LogBroker's addresses for the SDK; empty for Kafka.</summary>
    public string GrpcServers { get; set; } = "";

    /// <summary>Null for a single node, and for a cluster that the user started.</summary>
    public TlsListeners? Tls { get; set; }

    /// <summary>The directory of a borrowed broker, which outlives the run. Null if the run owns the broker.</summary>
    public string? SharedDirectory { get; private init; }

    public IReadOnlyList<int> ProcessIds => [.. _nodes.Where(n => n.IsRunning).Select(n => n.ProcessId)];

    /// <summary>From the start of the process to the first metadata response that lists all brokers; the format is not in it.</summary>
    public TimeSpan StartTime { get; private set; }

    public static int HeapMegabytes(Scenario scenario) => scenario.Nodes == 1 ? HeapMegabytesAlone : HeapMegabytesOfSeveral;

    /// <summary>Starts Apache Kafka, each node broker and controller.</summary>
    public static async Task<KafkaBroker> StartAsync(
        string home, string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        int[][] ports = [.. FreePorts.Take(3 * scenario.Nodes).Chunk(scenario.Nodes)];
        var members = new KafkaMembers(ports[0], ports[1], scenario.Nodes > 1 ? TlsListeners.Create(dataDirectory, ports[2]) : null);
        string clusterId = Convert.ToBase64String(Guid.NewGuid().ToByteArray()).TrimEnd('=').Replace('+', 'A').Replace('/', 'B');
        var nodes = new KafkaNode[scenario.Nodes];
        for (int i = 0; i < nodes.Length; i++)
        {
            string own = scenario.Nodes == 1 ? dataDirectory : Path.Combine(dataDirectory, $"node{i + 1}");
            var directory = new KafkaDirectory(home, own, HeapMegabytes(scenario), processes);
            string properties = KafkaProperties.Broker(members, i, directory.Logs, scenario);
            nodes[i] = new KafkaNode(
                await directory.PrepareAsync(properties, clusterId, scenario, cancellationToken), members.Ports[i], processes);
        }

        KafkaBroker broker = await StartAsync(nodes, KafkaProperties.Topic(scenario.Class), cancellationToken);
        broker.Tls = members.Tls;
        return broker;
    }

    /// <summary>Starts nodes that speak the protocol.</summary>
    /// <param name="nodes">In order of their ids, from 1.</param>
    /// <param name="topicConfig">The topic settings for the scenario's durability class.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<KafkaBroker> StartAsync(
        KafkaNode[] nodes, IReadOnlyDictionary<string, string> topicConfig, CancellationToken cancellationToken)
    {
        var broker = new KafkaBroker(nodes, new KafkaTarget(string.Join(',', nodes.Select(n => n.Address)), "bench", topicConfig));
        try
        {
            TimeSpan[] times = await Task.WhenAll(
                nodes.Select(n => n.StartAsync(m => Task.FromResult(m.Brokers >= nodes.Length), cancellationToken)));
            broker.StartTime = times.Max();
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }

        return broker;
    }

    /// <summary>A cluster that runs already. Only the topics with the target's prefix are seen.</summary>
    public static KafkaBroker At(KafkaTarget target) => new([], target);

    /// <summary>The same nodes with other topics. Disposing the result leaves them running.</summary>
    public KafkaBroker Borrowed(string topicPrefix, IReadOnlyDictionary<string, string> topicConfig, string directory) =>
        new(_nodes, new KafkaTarget(Address, topicPrefix, topicConfig))
        {
            StartTime = StartTime,
            GrpcServers = GrpcServers,
            Tls = Tls,
            SharedDirectory = directory,
        };

    /// <summary>Restarts the only node on the same data. Returns the time until all its partitions respond again.</summary>
    /// <exception cref="BenchException">It did not end, or did not come back.</exception>
    public async Task<TimeSpan> RestartAsync(bool isKilled, CancellationToken cancellationToken)
    {
        int partitions = (await PartitionsAsync(cancellationToken)).Count;
        await _nodes[0].EndAsync(isKilled, cancellationToken);
        return await _nodes[0].StartAsync(
            async metadata =>
            {
                if (metadata.Partitions.Count < partitions || metadata.Partitions.Any(p => p.Leader < 0))
                {
                    return false;
                }

                IReadOnlyList<KafkaOffset> ends = await OffsetsAsync(metadata.Partitions, KafkaRequests.LatestOffset, cancellationToken);
                return ends.All(o => o.Offset != null);
            },
            cancellationToken);
    }

    public async Task CreateTopicAsync(string topic, Scenario scenario, CancellationToken cancellationToken)
    {
        await KafkaRequests.CreateTopicAsync(
            AnyAddress, topic, scenario.Partitions, scenario.Replicas, Target.TopicConfigOf(scenario), cancellationToken);
        await WaitAsync(
            partitions => partitions.Count(p => p.Topic == topic && p.Leader >= 0) >= scenario.Partitions, PollInterval, cancellationToken);
    }

    /// <summary>Deletes all topics but the internal ones, and waits until no node lists them.</summary>
    public async Task DeleteTopicsAsync(CancellationToken cancellationToken)
    {
        string[] topics = [.. (await PartitionsAsync(cancellationToken)).Select(p => p.Topic).Distinct()];
        if (topics.Length > 0)
        {
            await KafkaRequests.DeleteTopicsAsync(AnyAddress, topics, cancellationToken);
            await WaitAsync(partitions => !partitions.Any(p => topics.Contains(p.Topic)), WatchInterval, cancellationToken);
        }
    }

    /// <summary>The records of all topics but Kafka's own.</summary>
    public async Task<long> CountRecordsAsync(CancellationToken cancellationToken) =>
        await CountAppendedAsync(cancellationToken) - await SumOffsetsAsync(KafkaRequests.EarliestOffset, cancellationToken);

    /// <summary>The same, with the records that retention has deleted.</summary>
    public Task<long> CountAppendedAsync(CancellationToken cancellationToken) =>
        SumOffsetsAsync(KafkaRequests.LatestOffset, cancellationToken);

    /// <summary>The address of the leader of a topic's first partition.</summary>
    public async Task<string> LeaderAddressAsync(string topic, CancellationToken cancellationToken) =>
        (await PartitionsAsync(cancellationToken)).First(p => p.Topic == topic && p.Index == 0).LeaderAddress
        ?? throw new BenchException($"{topic} has no leader");

    /// <summary>The records of each partition of a topic.</summary>
    public async Task<IReadOnlyList<long>> RecordsOfAsync(string topic, CancellationToken cancellationToken)
    {
        KafkaPartition[] partitions = [.. (await PartitionsAsync(cancellationToken)).Where(p => p.Topic == topic)];
        return [.. (await OffsetsAsync(partitions, KafkaRequests.LatestOffset, cancellationToken)).Select(o => o.Offset ?? 0)];
    }

    /// <summary>Finds a topic by prefix, because tools that create their own topics choose the suffix.</summary>
    public async Task<string> TopicNamedAsync(string prefix, CancellationToken cancellationToken) =>
        (await PartitionsAsync(cancellationToken))
            .Select(p => p.Topic)
            .FirstOrDefault(t => t.StartsWith(prefix, StringComparison.Ordinal))
        ?? throw new BenchException($"Kafka has no topic {prefix}…");

    /// <summary>Waits until the group is stable, with all members assigned.</summary>
    /// <exception cref="BenchException">It took longer than a minute, or a member exited; the message has its output.</exception>
    public async Task WaitForStableGroupAsync(string group, Func<string?> outputOfEnded, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        while (await KafkaRequests.GroupStateAsync(AnyAddress, group, cancellationToken) != "Stable")
        {
            string? output = outputOfEnded();
            if (output != null || clock.Elapsed > TimeSpan.FromMinutes(1))
            {
                throw new BenchException($"Kafka's consumer group {group} did not settle: {output ?? "a minute is over"}");
            }

            await Task.Delay(PollInterval * 10, cancellationToken);
        }
    }

    public Task WaitUntilLeaderAsync(int node, CancellationToken cancellationToken) =>
        WaitAsync(partitions => partitions.Any(p => p.Leader == node + 1), WatchInterval, cancellationToken);

    public Task WaitForLeadersWithoutAsync(int node, CancellationToken cancellationToken) =>
        WaitAsync(partitions => partitions.All(p => p.Leader > 0 && p.Leader != node + 1), WatchInterval, cancellationToken);

    public Task WaitInSyncAsync(CancellationToken cancellationToken) => WaitAsync(
        partitions => partitions.All(p => p.Leader > 0 && p.InSync == _nodes.Length), WatchInterval, cancellationToken);

    public Task EndAsync(int node, bool isKilled, CancellationToken cancellationToken) =>
        _nodes[node].EndAsync(isKilled, cancellationToken);

    public Task<TimeSpan> StartAsync(int node, CancellationToken cancellationToken) =>
        _nodes[node].StartAsync(m => Task.FromResult(m.Brokers > 0), cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (SharedDirectory is null)
        {
            await Task.WhenAll(_nodes.Select(n => n.DisposeAsync().AsTask()));
        }
    }

    private IEnumerable<string> RunningAddresses => _nodes.Length == 0 ? [Address] : _nodes.Where(n => n.IsRunning).Select(n => n.Address);

    private string AnyAddress => RunningAddresses.FirstOrDefault() ?? throw new BenchException("Kafka is not running");

    private async Task<IReadOnlyList<KafkaPartition>> PartitionsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<KafkaPartition> all = (await KafkaRequests.MetadataAsync(AnyAddress, cancellationToken)).Partitions;
        return _nodes.Length > 0 ? all : [.. all.Where(p => Target.Owns(p.Topic))];
    }

    private async Task<long> SumOffsetsAsync(long which, CancellationToken cancellationToken)
    {
        IReadOnlyList<KafkaOffset> offsets = await OffsetsAsync(await PartitionsAsync(cancellationToken), which, cancellationToken);
        return offsets.Sum(o => o.Offset ?? throw new BenchException($"Partition {o.Topic}/{o.Index} does not answer"));
    }

    /// <summary>Only the leader of a partition reports its offsets.</summary>
    private async Task<IReadOnlyList<KafkaOffset>> OffsetsAsync(
        IEnumerable<KafkaPartition> partitions, long which, CancellationToken cancellationToken)
    {
        var offsets = new List<KafkaOffset>();
        foreach (IGrouping<string?, KafkaPartition> led in partitions.GroupBy(p => p.LeaderAddress))
        {
            offsets.AddRange(await KafkaRequests.OffsetsAsync(led.Key ?? AnyAddress, led, which, cancellationToken));
        }

        return [.. offsets.OrderBy(o => o.Topic, StringComparer.Ordinal).ThenBy(o => o.Index)];
    }

    /// <summary>Polls every running node until all that respond agree.</summary>
    private async Task WaitAsync(Func<IReadOnlyList<KafkaPartition>, bool> isThere, TimeSpan interval, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        while (!await AgreeAsync(isThere, cancellationToken))
        {
            if (clock.Elapsed > SettleLimit)
            {
                throw new BenchException(
                    $"Kafka's partitions did not get their leaders and replicas within {SettleLimit.TotalSeconds:0} s");
            }

            await Task.Delay(interval, cancellationToken);
        }
    }

    private async Task<bool> AgreeAsync(Func<IReadOnlyList<KafkaPartition>, bool> isThere, CancellationToken cancellationToken)
    {
        int responses = 0;
        foreach (string address in RunningAddresses)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(AskLimit);
            try
            {
                if (!isThere((await KafkaRequests.MetadataAsync(address, limit.Token)).Partitions))
                {
                    return false;
                }

                responses++;
            }
            catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        return responses > 0;
    }
}

using System.Net.Sockets;
using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Systems;

/// <summary>
/// A cluster of either system that the user started, loaded by Kafka's clients. Each run names its topics with a random prefix, and deletes
/// them at its end, also when it is interrupted. It touches no other topic and creates no group.
/// </summary>
/// <param name="name">The system.</param>
/// <param name="servers">Its listeners for Kafka's clients, <c>HOST:PORT,HOST:PORT</c>; null when none was given.</param>
/// <param name="clients">The load programs.</param>
/// <param name="errors">Gets a line if topics could not be deleted.</param>
internal sealed class GivenCluster(string name, string? servers, KafkaClients clients, TextWriter errors) : IBenchedSystem
{
    private const int ReplicasMax = 3;

    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DeletionLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DeletionInterval = TimeSpan.FromMilliseconds(500);

    private bool _isWarm;

    public string Name => name;

    public string? WhyAbsent() => servers is null ? $"its address was not given (--{name}-cluster HOST:PORT)" : null;

    public IEnumerable<string> NoticesFor(IReadOnlyList<Scenario> scenarios)
    {
        string[] skipped = [.. scenarios.Where(s => !s.RunsOnAnyCluster).Select(s => s.Name)];
        if (skipped.Length > 0)
        {
            yield return $"{string.Join(", ", skipped)}: these need control of the brokers' processes, or create more than topics";
        }

        foreach (string notice in clients.NoticesFor([]))
        {
            yield return notice;
        }

        foreach (Scenario scenario in scenarios.Where(s => s.RunsOnAnyCluster && ClientsFor(s).Count == 0))
        {
            yield return $"{scenario.Name}: on a running cluster it needs kgo-bench";
        }
    }

    /// <summary>Kafka's tool for reading is left out, because it would leave a consumer group behind.</summary>
    public IReadOnlyList<string> ClientsFor(Scenario scenario) => scenario.RunsOnAnyCluster
        ? [.. clients.For(scenario).Where(client => client != JavaLoads.Client || scenario.Kind != LoadKind.CatchUp)]
        : [];

    public async Task<IRunningSystem> StartAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        if (!_isWarm)
        {
            await WarmupLoad.RunAsync(name, scenario, async window =>
            {
                await using Visit visit = await VisitAsync(dataDirectory, window, processes, cancellationToken);
                return await visit.OfferAsync(window, cancellationToken);
            });
            _isWarm = true;
        }

        return await VisitAsync(dataDirectory, scenario, processes, cancellationToken);
    }

    private async Task<Visit> VisitAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        (string address, int brokers) = await ConnectAsync(cancellationToken);
        int replicas = Math.Min(brokers, ReplicasMax);
        IReadOnlyDictionary<string, string> config = name == Report.Contender.Ours
            ? LoadTarget.TopicConfig(scenario.Class)
            : KafkaProperties.Topic(scenario.Class);
        var target = new KafkaTarget(address, $"logbroker-bench-{Guid.NewGuid():N}", config);
        string settings = config.Count == 0 ? "none" : string.Join(' ', config.Select(c => $"{c.Key}={c.Value}"));
        string configuration = $"a running cluster of {brokers} node(s), with its own settings; replication factor {replicas}, acks=all; "
            + $"topic settings: {settings}";
        RunningKafka running = clients.Attach(KafkaBroker.At(target), "", configuration, Path.GetFullPath(dataDirectory), processes);
        return new Visit(this, target, replicas, running);
    }

    /// <summary>The first of the servers that responds, and the number of nodes that it knows.</summary>
    /// <exception cref="BenchException">None responds.</exception>
    public async Task<(string Address, int Brokers)> ConnectAsync(CancellationToken cancellationToken)
    {
        string why = "";
        foreach (string address in servers!.Split(','))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(AskLimit);
            try
            {
                return (address, (await KafkaRequests.MetadataAsync(address, limit.Token)).Brokers);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                why = e is OperationCanceledException ? $"no response within {AskLimit.TotalSeconds:0} s" : e.Message;
            }
        }

        throw new BenchException($"--{name}-cluster: {servers} does not respond ({why}); give a plaintext listener for Kafka's clients");
    }

    /// <summary>Ends when two listings in a row show none: after an interruption, a creation may still be in flight.</summary>
    private async Task DeleteTopicsAsync(KafkaTarget target)
    {
        using var limit = new CancellationTokenSource(DeletionLimit);
        try
        {
            (string address, _) = await ConnectAsync(limit.Token);
            int emptyListings = 0;
            while (emptyListings < 2)
            {
                KafkaMetadata metadata = await KafkaRequests.MetadataAsync(address, limit.Token);
                string[] own = [.. metadata.Partitions.Select(p => p.Topic).Where(target.Owns).Distinct()];
                emptyListings = own.Length == 0 ? emptyListings + 1 : 0;
                if (own.Length > 0)
                {
                    await KafkaRequests.DeleteTopicsAsync(address, own, limit.Token);
                }

                await Task.Delay(DeletionInterval, limit.Token);
            }
        }
        catch (Exception e) when (e is BenchException or SocketException or IOException or OperationCanceledException)
        {
            await errors.WriteLineAsync(
                $"warning: the topics {target.TopicPrefix}* could not be deleted from {servers}; delete them yourself");
        }
    }

    /// <summary>One run. Its topics get the cluster's replication factor in place of the scenario's.</summary>
    private sealed class Visit(GivenCluster cluster, KafkaTarget target, int replicas, RunningKafka running) : IRunningSystem
    {
        public IReadOnlyList<int> ProcessIds => [];

        public TimeSpan StartTime => TimeSpan.Zero;

        public string Version => running.Version;

        public string Configuration => running.Configuration;

        public Task<ClientResult?> PrepareAsync(string client, Scenario scenario, CancellationToken cancellationToken) =>
            running.PrepareAsync(client, scenario with { Nodes = replicas }, cancellationToken);

        public Task<ClientResult> OfferAsync(Scenario scenario, CancellationToken cancellationToken) =>
            running.Defaults.OfferAsync(scenario with { Nodes = replicas }, cancellationToken);

        public async Task<ClientResult> RunAsync(string client, Scenario scenario, CancellationToken cancellationToken)
        {
            ClientResult result = await running.RunAsync(client, scenario with { Nodes = replicas }, cancellationToken);

            // Reports are passed on, so they name no host.
            return result with { CommandLine = result.CommandLine?.Replace(target.Address, "HOST:PORT", StringComparison.Ordinal) };
        }

        public Task<VerifyResult?> VerifyAsync(
            string client, Scenario scenario, ClientResult written, CancellationToken cancellationToken) =>
            running.VerifyAsync(client, scenario, written, cancellationToken);

        public Task<TimeSpan> RestartAsync(bool isKilled, Scenario scenario, CancellationToken cancellationToken) =>
            throw new BenchException("a running cluster cannot be restarted from here");

        public async ValueTask DisposeAsync()
        {
            await running.DisposeAsync();
            await cluster.DeleteTopicsAsync(target);
        }
    }
}

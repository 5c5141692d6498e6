using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Promoting;
using LogBroker.Mirror.Running;
using LogBroker.Mirror.Source.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Gives each test two empty brokers, and mirrors between them with short intervals.</summary>
public abstract class StandbyScenario : IAsyncLifetime
{
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly List<IAsyncDisposable> _owned = [];

    internal Site East { get; private set; } = null!;

    internal Site West { get; private set; } = null!;

    internal ConcurrentQueue<string> Messages { get; } = [];

    internal MirrorOptions Options { get; set; } = new() { SyncInterval = TimeSpan.FromMilliseconds(100) };

    internal CancellationToken Deadline => _deadline.Token;

    internal virtual bool IsEastInMemory => true;

    public async ValueTask InitializeAsync()
    {
        East = await StartSiteAsync(IsEastInMemory);
        West = await StartSiteAsync();
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', Messages));
        foreach (IAsyncDisposable owned in Enumerable.Reverse(_owned))
        {
            await owned.DisposeAsync();
        }

        _deadline.Dispose();
        GC.SuppressFinalize(this);
    }

    internal async Task<Site> StartSiteAsync(bool inMemory = true)
    {
        LogBrokerTestServer server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions
        {
            InMemory = inMemory,
            ServesKafka = true,
            ServesRegistry = true,
            Configuration = new Dictionary<string, string>
            {
                ["Archive:UploadInterval"] = "100ms",
                ["Archive:ObjectBytes"] = "32KiB",
                ["Storage:RetentionCheckInterval"] = "50ms",
                ["Groups:OffsetsPartitions"] = "1",
            },
        });
        var site = new Site(server, server.CreateClient());
        _owned.AddRange(server, site.Client);
        return site;
    }

    /// <summary>From east to west, unless other sites are named.</summary>
    internal MirrorClusters Clusters(Site? from = null, Site? to = null)
    {
        var source = KafkaSource.Open((from ?? East).Server.KafkaServers, null);
        _owned.Add(source);
        return new MirrorClusters(source, (to ?? West).Client, Options with { Notify = Messages.Enqueue });
    }

    internal async Task<RunStatus> TryCopyAsync(Site? from = null, Site? to = null)
    {
        await using var run = new MirrorRun(Clusters(from, to));
        await run.RunAsync(untilCaughtUp: true, Deadline);
        return run.Status;
    }

    /// <summary>Runs a new mirror until it has caught up, which must leave no problem.</summary>
    internal async Task CopyAsync(Site? from = null, Site? to = null)
    {
        RunStatus status = await TryCopyAsync(from, to);
        Assert.Empty(status.Errors);
        Assert.All(status.Partitions, p => Assert.Equal((CopyPhase.Copying, null), (p.Phase, p.Problem)));
    }

    internal RunningMirror Start() => new(new MirrorRun(Clusters()));

    internal Task PromoteAsync(Site? from = null, Site? to = null) =>
        new Promotion(Clusters(from, to)).RunAsync(_ => Task.CompletedTask, Deadline);

    /// <summary>Promotes west. For a forced switch, it kills east first.</summary>
    internal async Task SwitchAsync(bool isForced)
    {
        if (!isForced)
        {
            await PromoteAsync();
            return;
        }

        await East.Server.Nodes[0].KillAsync();
        await new ForcedPromotion(West.Client, Options with { Notify = Messages.Enqueue }).RunAsync(_ => Task.CompletedTask, Deadline);
    }
}

/// <summary>A broker and its client.</summary>
internal sealed record Site(LogBrokerTestServer Server, LogBrokerClient Client)
{
    public Task<CliRun> TryAsync(string line, string input = "") => CliRun.With([.. line.Split(' '), "-s", Server.Servers], input);

    /// <summary>Runs a command, which must succeed, and returns the lines of its output joined by spaces.</summary>
    public async Task<string> RunAsync(string line, string input = "") =>
        (await TryAsync(line, input)).MustSucceed().Output.TrimEnd().Replace('\n', ' ');

    /// <summary>Writes a record for each word.</summary>
    public Task ProduceAsync(string topicAndOptions, string words) =>
        RunAsync("produce " + topicAndOptions, words.Replace(' ', '\n') + "\n");

    /// <summary>Registers an Avro record whose fields are numbers, and returns its id.</summary>
    public async Task<int> RegisterAsync(string subject, string name, params string[] fields)
    {
        string list = string.Join(',', fields.Select(field => $$"""{"name":"{{field}}","type":"long","default":0}"""));
        var schema = new SchemaDefinition(SchemaFormat.Avro, $$"""{"type":"record","name":"{{name}}","fields":[{{list}}]}""");
        return (await Client.Schemas.RegisterAsync(subject, schema)).Version.Id;
    }

    /// <summary>Works until a queue has no ready job, and returns the jobs, sorted. Those that begin with "bad" are rejected.</summary>
    public async Task<string> WorkAsync(string queue, string topic, bool rejectsBad = true)
    {
        var jobs = new ConcurrentBag<string>();
        Task Handle(Record<string?, string> record, CancellationToken _)
        {
            jobs.Add(record.Value);
            bool isBad = record.Value.StartsWith("bad", StringComparison.Ordinal);
            return rejectsBad && isBad ? throw new FormatException() : Task.CompletedTask;
        }

        using var stop = new CancellationTokenSource();
        Task worker = Client.HandleQueueAsync<string?, string>(
            topic, queue, Handle, new HandlerOptions { IsRetriable = _ => false }, cancellationToken: stop.Token);
        await Wait.UntilAsync(async () => worker.IsCompleted
            || await Client.Queues.DescribeAsync(queue) is { IsComplete: true, Total: { Ready: 0, Held: 0, DeadLettering: 0 } });
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        return string.Join(' ', jobs.Order(StringComparer.Ordinal));
    }

    /// <summary>The original offsets of a queue's dead letters that are not redriven.</summary>
    public async Task<long[]> OpenDeadLettersAsync(string queue) =>
        await Client.Queues.ReadDeadLettersAsync(queue).Select(dead => dead.Letter.Offset).Order().ToArrayAsync();
}

using System.Diagnostics;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems.Kafka;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Bench.Systems.Warm;

/// <summary>Starts a broker with its data in a directory.</summary>
internal delegate Task<KafkaBroker> BrokerStart(string directory, IProcessStarter processes);

/// <summary>A broker that serves one run after another. It owns its processes and its directory, so they outlive a run's.</summary>
internal sealed class WarmBroker : IAsyncDisposable
{
    private const string TopicPrefix = "bench";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly ProcessStarter _processes = new();
    private readonly WorkDirectory _work;
    private KafkaBroker? _broker;
    private int _runs;
    private bool _isTlsWarm;
    private BulkWarmupResult? _bulkWarmup;
    private BulkWarmupResult? _tlsBulkWarmup;

    public WarmBroker(BrokerSetup setup, RunOptions options)
    {
        Setup = setup;
        string parent = setup.IsOnCloudVolume ? options.CloudDirectory! : options.DataDirectory ?? Path.GetTempPath();
        _work = new WorkDirectory(parent, isKept: false, _processes.Guard);
    }

    public BrokerSetup Setup { get; }

    public required TimeSpan DeletionLimit { get; init; }

    /// <summary>The median latency of each window of the warm-up, in microseconds.</summary>
    public IReadOnlyList<double> WarmupMedians { get; private set; } = [];

    public bool IsRunning => _broker?.ProcessIds.Count == Setup.Nodes;

    public BulkWarmupResult? BulkWarmupFor(Scenario scenario) => scenario.HasTls ? _tlsBulkWarmup : _bulkWarmup;

    public async Task StartAsync(
        string system, Scenario scenario, BrokerStart start, KafkaClients clients, CancellationToken cancellationToken)
    {
        _broker = await start(_work.FullName, _processes);
        if (clients.For(DefaultsScenarios.Keyed).Count == 0)
        {
            return;
        }

        WarmupMedians = await WarmupLoad.RunAsync(system, scenario, async window =>
        {
            RunningKafka running = await WithoutTopicsAsync(clients, cancellationToken);
            return await running.Defaults.OfferAsync(window, cancellationToken);
        });
        if (scenario.HasBulkWarmup)
        {
            _bulkWarmup = await WarmUpInBulkAsync(BulkWarmup.LoadOf(scenario), clients, cancellationToken);
        }

        await DeleteTopicsAsync(cancellationToken);
    }

    /// <summary>Before the first run with TLS, repeats its load, because no other load has used that code.</summary>
    public async Task WarmUpTlsAsync(string system, Scenario scenario, KafkaClients clients, CancellationToken cancellationToken)
    {
        if (!scenario.HasTls || _isTlsWarm)
        {
            return;
        }

        var clock = Stopwatch.StartNew();
        if (scenario.HasBulkWarmup)
        {
            _tlsBulkWarmup = await WarmUpInBulkAsync(scenario, clients, cancellationToken);
        }

        while (clock.Elapsed < WarmupLoad.TlsTimeOf(system, scenario))
        {
            await WriteAsync(scenario, clients, cancellationToken);
        }

        await DeleteTopicsAsync(cancellationToken);
        _isTlsWarm = true;
    }

    /// <summary>The broker for one run. Its topics get new names, and so do its groups, whose killed members outlive a run.</summary>
    public KafkaBroker Lend(IReadOnlyDictionary<string, string> topicConfig)
    {
        _runs++;
        return _broker!.Borrowed(FormattableString.Invariant($"{TopicPrefix}{_runs}"), topicConfig, _work.FullName);
    }

    /// <summary>Returns when the files are gone, so that neither their deletion nor their writeback slows the next run.</summary>
    /// <exception cref="BenchException">They are still there after <see cref="DeletionLimit"/>.</exception>
    public async Task DeleteTopicsAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(DeletionLimit);
        List<SafeFileHandle> segments = OpenSegments();
        try
        {
            await _broker!.DeleteTopicsAsync(limit.Token);
            while (HasTopicDirectories())
            {
                await Task.Delay(PollInterval, limit.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new BenchException($"the broker did not delete its topics within {DeletionLimit.TotalSeconds:0} s");
        }
        finally
        {
            foreach (SafeFileHandle segment in segments)
            {
                segment.Dispose();
            }
        }

        NativeFile.SyncEverything();
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.KillAllAsync();
        _work.Dispose();
        await _processes.DisposeAsync();
    }

    private Task<BulkWarmupResult> WarmUpInBulkAsync(Scenario load, KafkaClients clients, CancellationToken cancellationToken) =>
        BulkWarmup.RunAsync(load, BulkWarmup.TimeMax, () => WriteAsync(load, clients, cancellationToken));

    /// <summary>Deletes the topics first, so that a warm-up never has more than one run's data on the disk.</summary>
    private async Task<ClientResult> WriteAsync(Scenario load, KafkaClients clients, CancellationToken cancellationToken)
    {
        string client = clients.For(load)[0];
        RunningKafka running = await WithoutTopicsAsync(clients, cancellationToken);
        await running.PrepareAsync(client, load, cancellationToken);
        return await running.RunAsync(client, load, cancellationToken);
    }

    private async Task<RunningKafka> WithoutTopicsAsync(KafkaClients clients, CancellationToken cancellationToken)
    {
        await DeleteTopicsAsync(cancellationToken);
        return clients.Attach(Lend(new Dictionary<string, string>()), "", "", _work.FullName, _processes);
    }

    /// <summary>
    /// LogBroker frees a deleted file in paced steps, which takes longer than the run that wrote it. It skips a file that another process
    /// has open, and the file system frees that one as soon as it is closed.
    /// </summary>
    private List<SafeFileHandle> OpenSegments()
    {
        var segments = new List<SafeFileHandle>();
        try
        {
            foreach (string path in TopicDirectories().SelectMany(topic => Directory.GetFiles(topic, "*.log", SearchOption.AllDirectories)))
            {
                segments.Add(File.OpenHandle(path, share: FileShare.ReadWrite));
            }
        }
        catch (IOException)
        {
            // Retention has deleted one meanwhile. The broker frees the rest itself.
        }

        return segments;
    }

    private IEnumerable<string> TopicDirectories() =>
        Directory.EnumerateDirectories(_work.FullName, TopicPrefix + "*", SearchOption.AllDirectories);

    private bool HasTopicDirectories()
    {
        try
        {
            return TopicDirectories().Any();
        }
        catch (DirectoryNotFoundException)
        {
            // The broker is deleting them.
            return true;
        }
    }
}

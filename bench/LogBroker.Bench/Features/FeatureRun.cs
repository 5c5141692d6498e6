using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Features;

/// <summary>
/// One run of a feature's workload, with the servers that it has started and the load programs that it can use. Both brokers are
/// started, prepared and counted through their plaintext port for Kafka's clients.
/// </summary>
internal sealed class FeatureRun(
    IFeatureWorkload workload, Scenario scenario, FeaturePrograms programs, string directory, IProcessStarter processes) : IRunningSystem
{
    private const string KafkaClusterId = "AAAAAAAAAAAAAAAAAAAAAQ";

    /// <summary>Variables that keep a client from reading the user's profiles, which may name TLS files and credentials.</summary>
    public static readonly Dictionary<string, string> NoProfiles = new()
    {
        ["LOGBROKER_PROFILES"] = "/dev/null",
        ["LOGBROKER_PROFILE"] = "",
    };

    private readonly Stack<IAsyncDisposable> _started = [];
    private KafkaBroker? _broker;
    private JavaGroups? _java;

    /// <summary>True if the measured broker is Kafka, false if it is LogBroker.</summary>
    public required bool IsKafka { get; init; }

    public Scenario Scenario => scenario;

    public FeaturePrograms Programs => programs;

    public IProcessStarter Processes => processes;

    /// <summary>The measured broker.</summary>
    public KafkaBroker Broker => _broker ?? throw new InvalidOperationException("no broker was started");

    public string Topic => Broker.Target.TopicPrefix;

    /// <summary>What a reader reads before <see cref="Topic"/>, so that the measured records are read for the first time.</summary>
    public string WarmupTopic => Topic + "-warmup";

    /// <summary>LogBroker's plaintext address for the SDK.</summary>
    public string Grpc { get; private set; } = "";

    /// <summary>True if the run's client is Java's.</summary>
    public bool IsJava { get; private set; }

    public IReadOnlyList<int> ProcessIds => Broker.ProcessIds;

    public TimeSpan StartTime => Broker.StartTime;

    public string Version => IsKafka ? KafkaSystem.VersionIn(programs.KafkaHome!) : LogBrokerSystem.Version;

    public string Configuration { get; set; } = "";

    public static string Loopback(int port) => FormattableString.Invariant($"127.0.0.1:{port}");

    /// <summary>A path in the run's directory, which is deleted afterwards.</summary>
    public string PathOf(string name) => Path.Combine(directory, name);

    /// <summary>Measures a broker that runs already.</summary>
    public void Use(KafkaBroker warm)
    {
        _broker = warm;
        Grpc = warm.GrpcServers;
        Configuration = "one node, as for the other workloads at the defaults";
    }

    /// <summary>Starts the measured broker with the scenario's durability, and no other setting.</summary>
    public Task StartBrokerAsync(CancellationToken cancellationToken) =>
        IsKafka ? StartKafkaAsync(_ => [], cancellationToken) : StartLogBrokerAsync([], [], cancellationToken);

    public async Task StartLogBrokerAsync(string[] flags, Dictionary<string, string> environment, CancellationToken cancellationToken)
    {
        int[] ports = FreePorts.Take(2);
        Grpc = Loopback(ports[0]);
        string[] arguments =
            ["--data-dir", PathOf("logbroker"), "--grpc", Grpc, "--kafka", Loopback(ports[1]), "--http", Loopback(0), .. flags];
        var node = new KafkaNode(new NodeProgram(programs.Server!, arguments, environment), ports[1], processes);
        _broker = await KafkaBroker.StartAsync([node], LoadTarget.TopicConfig(scenario.Class), cancellationToken);
        _started.Push(_broker);
        Configuration = scenario.Class == DurabilityClass.A ? "one node, durability=memory" : "one node, durability=fsync (default)";
    }

    /// <summary>Starts Kafka. In class B it fsyncs every topic, also its own for transactions and share groups.</summary>
    /// <param name="properties">Gives properties that add to the usual ones or replace them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<KafkaBroker> StartKafkaAsync(Func<KafkaMembers, string[]> properties, CancellationToken cancellationToken)
    {
        int[] ports = FreePorts.Take(2);
        var members = new KafkaMembers([ports[0]], [ports[1]]);
        var home = new KafkaDirectory(programs.KafkaHome!, PathOf("kafka"), KafkaBroker.HeapMegabytes(scenario), processes);
        string[] fsync = scenario.Class == DurabilityClass.B ? ["log.flush.interval.messages=1"] : [];
        string text = string.Join('\n', [KafkaProperties.Broker(members, 0, home.Logs, scenario), .. fsync, .. properties(members)]);
        var node = new KafkaNode(await home.PrepareAsync(text, KafkaClusterId, scenario, cancellationToken), ports[0], processes);
        KafkaBroker kafka = await KafkaBroker.StartAsync([node], new Dictionary<string, string>(), cancellationToken);
        _started.Push(kafka);
        if (IsKafka)
        {
            _broker = kafka;
            Configuration = $"KRaft, one node, heap 1 GiB, {fsync.FirstOrDefault("Kafka's own flushing")}, acks=all, no compression";
        }

        return kafka;
    }

    /// <summary>Starts another program, which is stopped at the end of the run.</summary>
    public IRunningProcess Start(string file, string[] arguments, Dictionary<string, string> environment)
    {
        IRunningProcess process = processes.Start(file, arguments, environment);
        _started.Push(process);
        return process;
    }

    /// <summary>Runs a phase of the command <c>load</c>. With <paramref name="tls"/> it connects there, and trusts that CA.</summary>
    public Task<ClientResult> SdkAsync(
        LoadPhase phase, CancellationToken cancellationToken, string? topic = null, (string Address, string AuthorityFile)? tls = null)
    {
        string loadFile = Path.Combine(AppContext.BaseDirectory, "LogBroker.Bench");
        Dictionary<string, string>? environment = tls is null ? null : new(NoProfiles) { ["LOGBROKER_TLS_CA"] = tls.Value.AuthorityFile };
        var loads = new SdkLoads(loadFile, tls?.Address ?? Grpc, topic ?? Topic, directory, processes) { Environment = environment };
        return loads.RunAsync(phase, scenario, cancellationToken);
    }

    /// <summary>Runs a load on Kafka's Java client. The options, as <c>key=value</c>, add to the scenario's or replace them.</summary>
    public async Task<ClientResult> JavaAsync(string mode, string[] options, CancellationToken cancellationToken)
    {
        JavaGroups java = await CompileJavaAsync(cancellationToken);
        return await java.LoadAsync(mode, Topic, JavaGroups.Client, scenario, cancellationToken, options);
    }

    public async Task<ClientResult?> PrepareAsync(string client, Scenario _, CancellationToken cancellationToken)
    {
        IsJava = client == JavaGroups.Client;
        if (IsJava)
        {
            await CompileJavaAsync(cancellationToken);
        }

        return await workload.PrepareAsync(this, cancellationToken);
    }

    public Task<ClientResult> RunAsync(string client, Scenario _, CancellationToken cancellationToken) =>
        workload.RunAsync(this, cancellationToken);

    public async Task<VerifyResult?> VerifyAsync(string client, Scenario _, ClientResult written, CancellationToken cancellationToken)
    {
        long expected = written.RecordsAcknowledged ?? throw new BenchException("the load did not say how many records it wrote");
        long found = written.RecordsFound ?? await workload.CountAsync(this, cancellationToken);
        return found > expected
            ? throw new BenchException($"{found} records were found, but only {expected} were written")
            : new VerifyResult(expected, found, null);
    }

    public Task<TimeSpan> RestartAsync(bool isKilled, Scenario _, CancellationToken cancellationToken) =>
        Broker.RestartAsync(isKilled, cancellationToken);

    public Task<long?> SyncsAsync(CancellationToken cancellationToken) => Task.FromResult<long?>(null);

    public async ValueTask DisposeAsync()
    {
        while (_started.TryPop(out IAsyncDisposable? last))
        {
            await last.DisposeAsync();
        }
    }

    private async Task<JavaGroups> CompileJavaAsync(CancellationToken cancellationToken)
    {
        if (_java is null)
        {
            _java = new JavaGroups(programs.KafkaHome!, Broker, directory, processes);
            await _java.PrepareAsync(cancellationToken);
        }

        return _java;
    }
}

using LogBroker.Bench.Load;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>
/// Our own broker, from the build output of this checkout, with its defaults. Loads run through the public SDK, except those that compare
/// both brokers with the same client of Kafka.
/// </summary>
internal sealed class LogBrokerSystem : IBenchedSystem, IBrokerLender
{
    internal const string ServerBelowRoot = "broker/LogBroker.Server/bin/Release/net10.0/logbrokerd";
    internal const string Version = "this checkout";

    private readonly string? _serverFile;
    private readonly string _loadFile;
    private readonly Func<CancellationToken, Task> _dropPageCache;
    private readonly KafkaClients _clients;

    /// <param name="serverFile">The program logbrokerd; null is the Release build of the checkout that this program is in.</param>
    /// <param name="loadFile">The program with the command <c>load</c>; null is this one.</param>
    /// <param name="dropPageCache">Empties the page cache of the machine before cold reads; null does it by /proc, as root.</param>
    /// <param name="kafkaHome">An unpacked Kafka, whose clients are used; null when none was given.</param>
    /// <param name="kgoBenchFile">The kgo-bench program; null when none was given.</param>
    public LogBrokerSystem(
        string? serverFile = null,
        string? loadFile = null,
        Func<CancellationToken, Task>? dropPageCache = null,
        string? kafkaHome = null,
        string? kgoBenchFile = null)
    {
        _clients = new KafkaClients(kafkaHome, kgoBenchFile);
        _serverFile = serverFile ?? (Checkout.Root is null ? null : Path.Combine(Checkout.Root, ServerBelowRoot));
        _loadFile = loadFile ?? Path.Combine(AppContext.BaseDirectory, "LogBroker.Bench");
        _dropPageCache = dropPageCache ?? PageCache.DropAsync;
    }

    public string Name => "logbroker";

    /// <summary>Without them, every run starts a broker of its own.</summary>
    public WarmBrokers? WarmBrokers { get; init; }

    public string? WhyAbsent() => _serverFile switch
    {
        null => "no checkout lies above this program; name logbrokerd yourself",
        _ when !File.Exists(_serverFile) => $"{_serverFile} does not exist; build broker/LogBroker.Server with -c Release",
        _ when !File.Exists(_loadFile) => $"{_loadFile} does not exist",
        _ => null,
    };

    public IReadOnlyList<string> ClientsFor(Scenario scenario) =>
        scenario.IsSameClient ? _clients.For(scenario) : [LoadProgram.ClientName];

    public async Task<IRunningSystem> StartAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        if (WhyAbsent() is { } why)
        {
            throw new BenchException(why);
        }

        string directory = Path.GetFullPath(dataDirectory);
        KafkaBroker? warm = await BorrowAsync(scenario, cancellationToken);
        if (scenario.IsSameClient)
        {
            KafkaBroker broker =
                warm ?? await KafkaListenerNodes.StartAsync(_serverFile!, directory, scenario, processes, cancellationToken);
            return _clients.Attach(broker, Version, KafkaListenerNodes.Configuration(scenario), directory, processes);
        }

        if (warm is not null)
        {
            var loads = new SdkLoads(_loadFile, warm.GrpcServers, warm.Target.TopicPrefix, directory, processes);
            return new SdkOnWarmBroker(warm, loads, SdkLoads.Configuration(scenario));
        }

        LogBrokerNodes nodes = await LogBrokerNodes.StartAsync(_serverFile!, dataDirectory, scenario, processes, cancellationToken);
        return new RunningLogBroker(nodes, dataDirectory, scenario, processes) { LoadFile = _loadFile, DropPageCache = _dropPageCache };
    }

    public async Task<KafkaBroker?> BorrowAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        if (WarmBrokers is null)
        {
            return null;
        }

        WarmBroker? broker = await WarmBrokers.GetAsync(
            Name,
            scenario,
            (directory, processes) => KafkaListenerNodes.StartAsync(_serverFile!, directory, scenario, processes, cancellationToken),
            cancellationToken);
        return broker?.Lend(LoadTarget.TopicConfig(scenario));
    }
}

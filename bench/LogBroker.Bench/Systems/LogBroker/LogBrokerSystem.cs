using LogBroker.Bench.Load;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>
/// Our own broker, as this checkout publishes it, with its defaults. Loads run through the public SDK, except those that compare
/// both brokers with the same client of Kafka.
/// </summary>
internal sealed class LogBrokerSystem : IBenchedSystem, IBrokerLender
{
    private const string ServerBelowRoot = "artifacts/packages/programs/logbrokerd";
    internal const string Version = "this checkout";

    private readonly KafkaClients _clients;

    /// <param name="serverFile">The program logbrokerd; null is the published one of the checkout that this program is in.</param>
    /// <param name="kafkaHome">An unpacked Kafka, whose clients are used; null when none was given.</param>
    /// <param name="kgoBenchFile">The kgo-bench program; null when none was given.</param>
    public LogBrokerSystem(string? serverFile = null, string? kafkaHome = null, string? kgoBenchFile = null)
    {
        _clients = new KafkaClients(kafkaHome, kgoBenchFile);
        ServerFile = serverFile ?? (Checkout.Root is null ? null : Path.Combine(Checkout.Root, ServerBelowRoot));
    }

    public string Name => "logbroker";

    public string? ServerFile { get; }

    /// <summary>Without them, every run starts a broker of its own.</summary>
    public WarmBrokers? WarmBrokers { get; init; }

    public string? WhyAbsent() => ServerFile switch
    {
        null => "no checkout lies above this program; name logbrokerd yourself",
        _ when !File.Exists(ServerFile) => $"{ServerFile} does not exist; publish it with `packaging/build.sh programs`",
        _ => null,
    };

    public IReadOnlyList<string> ClientsFor(Scenario scenario) => scenario switch
    {
        { IsSameClient: true } => _clients.For(scenario),
        { ComparesClients: true } => [LoadProgram.ClientName, ConfluentLoad.ClientName],
        _ => [LoadProgram.ClientName],
    };

    public async Task<IRunningSystem> StartAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        if (WhyAbsent() is { } why)
        {
            throw new BenchException(why);
        }

        string directory = Path.GetFullPath(dataDirectory);
        KafkaBroker broker = await BorrowAsync(scenario, cancellationToken)
            ?? await LogBrokerNodes.StartAsync(ServerFile!, directory, scenario, processes, cancellationToken);
        if (scenario.IsSameClient)
        {
            return _clients.Attach(broker, Version, LogBrokerNodes.Configuration(scenario), directory, processes);
        }

        var loads = new SdkLoads(broker.GrpcServers, broker.Target.TopicPrefix, directory, processes);
        return new RunningSdk(broker, loads, new ConfluentProcess(broker, directory, processes), SdkLoads.Configuration(scenario));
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
            (directory, processes) => LogBrokerNodes.StartAsync(ServerFile!, directory, scenario, processes, cancellationToken),
            cancellationToken);
        return broker?.Lend(LoadTarget.TopicConfig(scenario.Class));
    }
}

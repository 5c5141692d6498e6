using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Queues;
using LogBroker.Bench.Report;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Systems.Warm;
using LogBroker.Bench.Transactions;

namespace LogBroker.Bench.Features;

/// <summary>Adds the scenarios of features to a system. Only LogBroker and Kafka have clients for them.</summary>
internal sealed class FeatureSystem(IBenchedSystem system, FeaturePrograms programs) : IBenchedSystem
{
    public string Name => system.Name;

    private bool IsLogBroker => Name == Contender.Ours;

    private bool IsKafka => Name == Contender.Kafka;

    public string? WhyAbsent() => system.WhyAbsent();

    public IEnumerable<string> NoticesFor(IReadOnlyList<Scenario> scenarios)
    {
        IEnumerable<string> own = scenarios.DistinctBy(s => s.Workload)
            .Select(s => WhyLeftOut(s) is { } why ? $"{s.Workload} on {Name}: {why}" : null)
            .OfType<string>();
        Scenario[] plain = [.. scenarios.Where(s => s.Feature == Feature.None)];
        return plain.Length == 0 ? own : system.NoticesFor(plain).Concat(own);
    }

    public IReadOnlyList<string> ClientsFor(Scenario scenario)
    {
        if (scenario.Feature == Feature.None)
        {
            return system.ClientsFor(scenario);
        }

        List<string> clients = [];
        if (IsLogBroker)
        {
            clients.Add(LoadProgram.ClientName);
        }

        if ((IsLogBroker || IsKafka) && programs.WhyNoKafka() is null)
        {
            clients.Add(JavaLoads.Client);
        }

        return clients;
    }

    public async Task<IRunningSystem> StartAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        if (WorkloadOf(scenario) is not { } workload)
        {
            return await system.StartAsync(dataDirectory, scenario, processes, cancellationToken);
        }

        string directory = Path.GetFullPath(dataDirectory);
        KafkaBroker? broker = system is IBrokerLender lender ? await lender.BorrowAsync(scenario, cancellationToken) : null;
        broker ??= IsKafka
            ? await KafkaBroker.StartAsync(programs.KafkaHome!, directory, scenario, processes, cancellationToken)
            : await LogBrokerNodes.StartAsync(programs.Server!, directory, scenario, processes, cancellationToken);
        var java = new JavaFeatureLoads(programs.KafkaHome ?? "", broker, directory, processes);
        var sdk = new SdkLoads(broker.GrpcServers, broker.Target.TopicPrefix, directory, processes);
        return new FeatureRun(workload, scenario, broker, sdk, java)
        {
            Version = IsKafka ? KafkaSystem.VersionIn(programs.KafkaHome!) : LogBrokerSystem.Version,
        };
    }

    private string? WhyLeftOut(Scenario scenario) => IsKafka && scenario.Feature != Feature.None ? programs.WhyNoKafka() : null;

    private static IFeatureWorkload? WorkloadOf(Scenario scenario) => scenario.Feature switch
    {
        Feature.Transactions => new TransactionsWorkload(),
        Feature.Queues => new QueuesWorkload(),
        _ => null,
    };
}

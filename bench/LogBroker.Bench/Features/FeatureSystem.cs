using LogBroker.Bench.Archive;
using LogBroker.Bench.Mirror;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Queues;
using LogBroker.Bench.Report;
using LogBroker.Bench.Search;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Warm;
using LogBroker.Bench.Tls;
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
        if (WorkloadOf(scenario) is not { } workload)
        {
            return system.ClientsFor(scenario);
        }

        List<string> clients = [];
        if (IsLogBroker && workload.WhyAbsent(programs) is null)
        {
            clients.Add(workload.Client);
        }

        if ((IsLogBroker || IsKafka) && workload.IsInKafka && programs.WhyNoKafka() is null)
        {
            clients.Add(JavaGroups.Client);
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

        var run = new FeatureRun(workload, scenario, programs, Path.GetFullPath(dataDirectory), processes) { IsKafka = IsKafka };
        if (system is IBrokerLender lender && await lender.BorrowAsync(scenario, cancellationToken) is { } warm)
        {
            run.Use(warm);
            return run;
        }

        try
        {
            await workload.StartAsync(run, cancellationToken);
            return run;
        }
        catch
        {
            await run.DisposeAsync();
            throw;
        }
    }

    private string? WhyLeftOut(Scenario scenario) => WorkloadOf(scenario) switch
    {
        { } workload when IsLogBroker => workload.WhyAbsent(programs),
        { IsInKafka: true } when IsKafka => programs.WhyNoKafka(),
        _ => null,
    };

    private static IFeatureWorkload? WorkloadOf(Scenario scenario) => scenario.Feature switch
    {
        Feature.Transactions => new TransactionsWorkload(),
        Feature.Queues => new QueuesWorkload(),
        Feature.Tls => new TlsWorkload(),
        Feature.Mirror => new MirrorWorkload(scenario),
        Feature.Search => new SearchWorkload(),
        Feature.Archive => new ArchiveWorkload(),
        _ => null,
    };
}

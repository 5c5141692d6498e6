using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>LogBroker as its own rival, in the workload <see cref="DefaultsScenarios.FsyncWorkload"/>.</summary>
internal sealed class LogBrokerVariant : IBenchedSystem
{
    public const string MemoryName = "logbroker-memory";
    public const string EarlierName = "logbroker-earlier";

    private readonly LogBrokerSystem _system;
    private readonly DurabilityClass _durability;

    private LogBrokerVariant(string name, LogBrokerSystem system, DurabilityClass durability)
    {
        Name = name;
        _system = system;
        _durability = durability;
    }

    public string Name { get; }

    /// <summary>The same build, with <c>durability=memory</c>.</summary>
    public static LogBrokerVariant Memory(LogBrokerSystem system) => new(MemoryName, system, DurabilityClass.A);

    /// <summary>Another build, at its defaults.</summary>
    public static LogBrokerVariant Earlier(LogBrokerSystem system) => new(EarlierName, system, DurabilityClass.Defaults);

    public string? WhyAbsent() => _system.WhyAbsent();

    public IReadOnlyList<string> ClientsFor(Scenario scenario) =>
        scenario.Workload == DefaultsScenarios.FsyncWorkload ? _system.ClientsFor(scenario) : [];

    public Task<IRunningSystem> StartAsync(
        string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken) =>
        _system.StartAsync(dataDirectory, scenario with { Class = _durability }, processes, cancellationToken);
}

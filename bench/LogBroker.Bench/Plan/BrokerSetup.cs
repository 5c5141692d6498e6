namespace LogBroker.Bench.Plan;

/// <summary>The broker settings that scenarios must agree on to share a warm broker.</summary>
internal sealed record BrokerSetup(int Nodes, bool IsOnCloudVolume)
{
    /// <summary>On two slow cores, Kafka's latency falls tenfold in its first 50 seconds under load, while its JIT compiles.</summary>
    public static readonly TimeSpan WarmupOfOneNode = TimeSpan.FromSeconds(75);

    public static readonly TimeSpan WarmupOfThreeNodes = TimeSpan.FromSeconds(180);

    public BrokerSetup(Scenario scenario)
        : this(scenario.Nodes, scenario.IsOnCloudVolume)
    {
    }

    public string Title => (Nodes == 1 ? "one node" : $"{Nodes} nodes") + (IsOnCloudVolume ? ", cloud volume" : "");

    /// <summary>Both brokers get it. It is short where <see cref="SteadyScenarios.Short"/> runs, and else LogBroker's default.</summary>
    public int RetentionCheckSeconds => Nodes == 1 && !IsOnCloudVolume ? 2 : 60;

    /// <summary>Null if each run of the scenario starts a broker of its own.</summary>
    public static BrokerSetup? Of(Scenario scenario) => scenario.BrokerWarmup > TimeSpan.Zero ? new BrokerSetup(scenario) : null;
}

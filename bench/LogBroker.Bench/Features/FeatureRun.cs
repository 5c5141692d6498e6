using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Features;

/// <summary>One run of a feature's workload. Both brokers are prepared and counted through their port for Kafka's clients.</summary>
internal sealed class FeatureRun(IFeatureWorkload workload, Scenario scenario, KafkaBroker broker, SdkLoads sdk, JavaFeatureLoads java)
    : IRunningSystem
{
    public Scenario Scenario => scenario;

    /// <summary>True if the run's client is Java's.</summary>
    public bool IsJava { get; private set; }

    public IReadOnlyList<int> ProcessIds => broker.ProcessIds;

    public TimeSpan StartTime => broker.StartTime;

    public required string Version { get; init; }

    public string Configuration => scenario.Class == DurabilityClass.B ? "one node, every topic is fsynced" : "one node at its defaults";

    private string Topic => broker.Target.TopicPrefix;

    public Task<ClientResult> SdkAsync(CancellationToken cancellationToken) => sdk.RunAsync(LoadPhase.Run, scenario, cancellationToken);

    /// <summary>Runs a load on Kafka's Java client. The options, as <c>key=value</c>, add to the scenario's.</summary>
    public Task<ClientResult> JavaAsync(string mode, string[] options, CancellationToken cancellationToken) =>
        java.RunAsync(mode, scenario, options, cancellationToken);

    public async Task<ClientResult?> PrepareAsync(string client, Scenario _, CancellationToken cancellationToken)
    {
        IsJava = client == JavaLoads.Client;
        if (IsJava)
        {
            await java.CompileAsync(cancellationToken);
        }

        await broker.CreateTopicAsync(Topic, scenario, cancellationToken);
        return null;
    }

    public Task<ClientResult> RunAsync(string client, Scenario _, CancellationToken cancellationToken) =>
        workload.RunAsync(this, cancellationToken);

    public async Task<VerifyResult?> VerifyAsync(string client, Scenario _, ClientResult written, CancellationToken cancellationToken)
    {
        long expected = written.RecordsAcknowledged ?? throw new BenchException("the load did not say how many records it wrote");
        long found = written.RecordsFound ?? (await broker.RecordsOfAsync(Topic, cancellationToken)).Sum();
        return found > expected
            ? throw new BenchException($"{found} records were found, but only {expected} were written")
            : new VerifyResult(expected, found, null);
    }

    public Task<TimeSpan> RestartAsync(bool isKilled, Scenario _, CancellationToken cancellationToken) =>
        broker.RestartAsync(isKilled, cancellationToken);

    public ValueTask DisposeAsync() => broker.DisposeAsync();
}

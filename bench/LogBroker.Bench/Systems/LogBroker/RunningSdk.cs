using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>One run of a .NET client against LogBroker. The SDK prepares and verifies it, whichever client is measured.</summary>
internal sealed class RunningSdk(KafkaBroker broker, SdkLoads loads, ConfluentProcess confluent, string configuration) : IRunningSystem
{
    public IReadOnlyList<int> ProcessIds => broker.ProcessIds;

    public TimeSpan StartTime => broker.StartTime;

    public string Version => LogBrokerSystem.Version;

    public string Configuration => configuration;

    public Task<ClientResult?> PrepareAsync(string client, Scenario scenario, CancellationToken cancellationToken) =>
        loads.PrepareAsync(scenario, cancellationToken);

    public Task<ClientResult> RunAsync(string client, Scenario scenario, CancellationToken cancellationToken) =>
        client == ConfluentLoad.ClientName
            ? confluent.RunAsync(scenario, cancellationToken)
            : loads.RunAsync(LoadPhase.Run, scenario, cancellationToken);

    public Task<VerifyResult?> VerifyAsync(string client, Scenario scenario, ClientResult written, CancellationToken cancellationToken) =>
        loads.VerifyAsync(scenario, written, cancellationToken);

    public Task<TimeSpan> RestartAsync(bool isKilled, Scenario scenario, CancellationToken cancellationToken) =>
        broker.RestartAsync(isKilled, cancellationToken);

    public ValueTask DisposeAsync() => broker.DisposeAsync();
}

using LogBroker.Bench.Features;
using LogBroker.Bench.Load;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Search;

/// <summary>Runs <see cref="SearchLoad"/> on a broker that begins to index at once.</summary>
internal sealed class SearchWorkload : IFeatureWorkload
{
    public async Task StartAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        await run.StartLogBrokerAsync(["--storage:cleanerinterval", "200ms"], [], cancellationToken);
        run.Configuration += ", Storage:CleanerInterval=200ms";
    }

    public async Task<ClientResult?> PrepareAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        await run.Broker.CreateTopicAsync(run.Topic, run.Scenario, cancellationToken);
        ClientResult written = await run.SdkAsync(LoadPhase.Prepare, cancellationToken);
        NativeFile.SyncEverything();
        return written;
    }

    public Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken) =>
        run.SdkAsync(LoadPhase.Run, cancellationToken);
}

using System.Diagnostics;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>At its defaults Kafka acknowledges from the page cache, so a short load measures memory. This adds the disk's part.</summary>
internal static class WriteBack
{
    /// <summary>Runs a load. If it writes at full speed to a local broker in the main comparison, times a sync afterwards.</summary>
    public static async Task<ClientResult> TimeAfterAsync(KafkaBroker broker, Scenario scenario, Func<Task<ClientResult>> load)
    {
        if (broker.Count == 0 || scenario is not { IsSameClient: true, Kind: LoadKind.Ingest or LoadKind.Tail })
        {
            return await load();
        }

        NativeFile.SyncEverything(); // what the warm-up has left
        ClientResult result = await load();
        var clock = Stopwatch.StartNew();
        NativeFile.SyncEverything();
        return result with { WriteBackSeconds = clock.Elapsed.TotalSeconds };
    }
}

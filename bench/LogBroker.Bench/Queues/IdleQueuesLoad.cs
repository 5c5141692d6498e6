using static LogBroker.Bench.Load.FigureLine;

namespace LogBroker.Bench.Queues;

/// <summary>Many queues, each with a connected worker that has finished one job: what the broker writes and uses afterwards.</summary>
internal static class IdleQueuesLoad
{
    private const string StateTopic = "__share_group_state";

    /// <summary>As long as the longest timer of an idle queue, so that none is left out.</summary>
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(60);

    /// <summary>Until the workers count as idle, and the runtime has compiled what they make the broker do.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(40);

    public static async Task RunAsync(SdkQueueClient sdk, int queues, BrokerProbe broker, CancellationToken cancellation)
    {
        await using var workers = new WorkerPool(cancellation);
        workers.Start(stop => sdk.WorkAsync(static _ => { }, stop));
        while (workers.Count < queues)
        {
            string queue = $"idle-{workers.Count}";
            await sdk.Client.Queues.CreateAsync(queue, [SdkQueueClient.Name], cancellationToken: cancellation);
            workers.Start(stop => sdk.WorkAsync(queue, static _ => { }, stop));
        }

        await sdk.SendAsync(new byte[JobsLoad.JobBytes]);
        await workers.UntilAsync(
            async () => await sdk.Client.Queues.DescribeAllAsync(cancellation).AllAsync(queue => queue.Total.Accepted == 1, cancellation),
            "each queue had finished its job");
        await Task.Delay(WarmUp, cancellation);

        (long records, long bytes, double cpuSeconds) = (await StateRecordsAsync(), broker.BytesWritten, broker.CpuSeconds);
        await Task.Delay(Measured, cancellation);
        Print($"{queues} queues, CPU % of one core", 100 * (broker.CpuSeconds - cpuSeconds) / Measured.TotalSeconds);
        Print($"{queues} queues, bytes written by the process", broker.BytesWritten - bytes);
        Print($"{queues} queues, state records written", await StateRecordsAsync() - records);
        Print($"{queues} queues, process MB", broker.AnonymousMegabytes);

        async Task<long> StateRecordsAsync() =>
            (await sdk.Client.Topics.GetAsync(StateTopic, cancellation)).Partitions.Sum(partition => partition.HighWatermark);
    }
}

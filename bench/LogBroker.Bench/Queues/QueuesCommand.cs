using System.CommandLine;

namespace LogBroker.Bench.Queues;

/// <summary>The command <c>queues</c>: the loads of bench/queues.sh, each for an empty broker.</summary>
public static class QueuesCommand
{
    /// <summary>The command, to be added to the root.</summary>
    public static Command Create() => new("queues", "Measures work queues; used by bench/queues.sh.")
    {
        Jobs(),
        AtSize("scheduled", "Memory and lateness with so many scheduled records.", ScheduledLoad.RunAsync),
        AtSize("idle", "Writes and CPU with so many idle queues.", IdleQueuesLoad.RunAsync),
    };

    private static Command Jobs()
    {
        Argument<string> client = new Argument<string>("client").AcceptOnlyFromAmong("sdk", "rabbitmq");
        var server = new Argument<string>("server");
        var command = new Command("jobs", "Jobs per second with 1, 8 and 64 workers, and their latency.") { client, server };
        command.SetAction(async (parsed, cancellation) =>
        {
            string at = parsed.GetRequiredValue(server);
            await using IQueueClient queue = parsed.GetValue(client) == "sdk" ? new SdkQueueClient(at) : new RabbitQueueClient(at);
            await using var workers = new WorkerPool(cancellation);
            await new JobsLoad(queue, workers, cancellation).RunAsync();
        });
        return command;
    }

    private static Command AtSize(string name, string description, Func<SdkQueueClient, int, BrokerProbe, CancellationToken, Task> run)
    {
        var server = new Argument<string>("server");
        var size = new Argument<int>("size");
        var http = new Option<string>("--http") { Description = "HOST:PORT of the broker's metrics", Required = true };
        var pid = new Option<int>("--pid") { Description = "The broker's process", Required = true };
        var command = new Command(name, description) { server, size, http, pid };
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var sdk = new SdkQueueClient(parsed.GetRequiredValue(server));
            await sdk.CreateAsync();
            await run(sdk, parsed.GetValue(size), new BrokerProbe(parsed.GetRequiredValue(http), parsed.GetValue(pid)), cancellation);
        });
        return command;
    }
}

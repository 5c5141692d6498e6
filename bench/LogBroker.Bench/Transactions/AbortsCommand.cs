using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Bench.Transactions;

/// <summary>The command <c>aborts</c>: leaves a broker with many transactional ids, and ten aborted transactions of each.</summary>
public static class AbortsCommand
{
    private const string Topic = "aborts";
    private const int AbortsPerId = 10;

    /// <summary>The command, to be added to the root.</summary>
    public static Command Create()
    {
        var servers = new Argument<string>("servers");
        var ids = new Argument<int>("ids");
        var command = new Command(Topic, "Aborts ten transactions for each of so many ids, in one partition.") { servers, ids };
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = new LogBrokerClient(parsed.GetRequiredValue(servers));
            await client.Topics.EnsureAsync(Topic, static options => options.Partitions = 1, cancellation);
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = 200, CancellationToken = cancellation };
            await Parallel.ForAsync(0, parsed.GetValue(ids), parallel, (id, stop) => AbortAsync(client, $"id-{id}", stop));
        });
        return command;
    }

    private static async ValueTask AbortAsync(LogBrokerClient client, string id, CancellationToken cancellation)
    {
        await using TransactionalProducer producer = client.CreateTransactionalProducer(id);
        for (int i = 0; i < AbortsPerId; i++)
        {
            await using Transaction transaction = await producer.BeginAsync(cancellation);
            await transaction.EnqueueAsync(Topic, "key", "value", cancellationToken: cancellation);
            await transaction.FlushAsync(cancellation);
        }
    }
}

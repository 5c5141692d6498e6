using System.Collections.Concurrent;
using System.CommandLine;
using System.Diagnostics;
using static LogBroker.Bench.Load.FigureLine;

namespace LogBroker.Bench.Transactions;

/// <summary>
/// The command <c>transactions</c>, the load of bench/transactions.sh: one producer writes as fast as its responses come. Prints a name
/// and a figure per line. <c>Transactions.java</c> does the same with Kafka's Java client.
/// </summary>
public static class TransactionsCommand
{
    private const int Many = 1_000;
    private const int Unlimited = 50_000;
    private static readonly TimeSpan PhaseTime = TimeSpan.FromSeconds(3);
    private static readonly byte[] Value = new byte[1_000];

    /// <summary>The command, to be added to the root.</summary>
    public static Command Create()
    {
        Argument<string> client = new Argument<string>("client").AcceptOnlyFromAmong("sdk", "confluent");
        var servers = new Argument<string>("servers");
        var command = new Command(
            "transactions", "Measures one transactional producer; used by bench/transactions.sh.") { client, servers };
        command.SetAction(async (parsed, _) =>
        {
            (string name, string address) = (parsed.GetRequiredValue(client), parsed.GetRequiredValue(servers));
            await using ITransactionClient load = name == "sdk"
                ? new SdkTransactionClient(address, name) : new ConfluentTransactionClient(address, name);
            await RunAsync(load, readsBack: name == "sdk");
        });
        return command;
    }

    private static async Task RunAsync(ITransactionClient client, bool readsBack)
    {
        await client.WriteAsync(1, Value, inTransaction: true);
        await MeasureSinglesAsync(client);
        Print("plain write, median ms", Percentile(await RepeatAsync(client, 1, inTransaction: false), 50));
        long written = 0;
        foreach ((string what, int records, bool inTransaction) in
            new[] { ("transactions of 1,000", Many, true), ("plain, waiting after 1,000", Many, false), ("plain", Unlimited, false) })
        {
            List<(long Start, long End)> writes = await RepeatAsync(client, records, inTransaction);
            Print($"{what}, records/s", records * Rate(writes));
            written += inTransaction ? (long)records * writes.Count : 0;
        }

        for (int pass = 0; readsBack && pass < 3; pass++)
        {
            double uncommittedSeconds = await ReadSecondsAsync(client, written, onlyCommitted: false);
            double committedSeconds = await ReadSecondsAsync(client, written, onlyCommitted: true);
            Print("committed / uncommitted read", uncommittedSeconds / committedSeconds);
        }
    }

    private static async Task MeasureSinglesAsync(ITransactionClient client)
    {
        using var seen = new BlockingCollection<long>();
        using var stop = new CancellationTokenSource();
        Task reader = client.ReadAsync(() => seen.Add(Stopwatch.GetTimestamp()), onlyCommitted: true, stop.Token);
        seen.Take();
        List<(long Start, long End)> commits = [];
        List<(long Start, long End)> visible = [];
        for (int pass = 0; pass < 3; pass++) // two warm up
        {
            commits = await RepeatAsync(client, 1, inTransaction: true);
            visible = commits.ConvertAll(commit => (commit.Start, seen.Take()));
        }

        await stop.CancelAsync();
        await reader.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Print("transactions/s", Rate(commits));
        Print("commit, median ms", Percentile(commits, 50));
        Print("visible, p99 ms", Percentile(visible, 99));
    }

    private static async Task<List<(long Start, long End)>> RepeatAsync(ITransactionClient client, int records, bool inTransaction)
    {
        var writes = new List<(long Start, long End)>();
        long first = Stopwatch.GetTimestamp();
        for (long start = first; Stopwatch.GetElapsedTime(first, start) < PhaseTime; start = writes[^1].End)
        {
            await client.WriteAsync(records, Value, inTransaction);
            writes.Add((start, Stopwatch.GetTimestamp()));
        }

        return writes;
    }

    private static async Task<double> ReadSecondsAsync(ITransactionClient client, long records, bool onlyCommitted)
    {
        using var stop = new CancellationTokenSource();
        long start = Stopwatch.GetTimestamp();
        void Count()
        {
            if (--records == 0)
            {
                stop.Cancel();
            }
        }

        await client.ReadAsync(Count, onlyCommitted, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return records <= 0 ? Stopwatch.GetElapsedTime(start).TotalSeconds : double.NaN;
    }

    private static double Rate(List<(long Start, long End)> writes) =>
        writes.Count / Stopwatch.GetElapsedTime(writes[0].Start, writes[^1].End).TotalSeconds;

    private static double Percentile(List<(long Start, long End)> spans, int percent) =>
        spans.Select(span => Stopwatch.GetElapsedTime(span.Start, span.End).TotalMilliseconds).Order()
            .ElementAt(spans.Count * percent / 100);
}

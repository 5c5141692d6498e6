using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Client;

namespace LogBroker.Bench.Load;

/// <summary>A closed loop of random key lookups, one in flight per caller. Every response is checked against what was written.</summary>
internal static class TableGetLoad
{
    public static async Task<ClientResult> RunAsync(LoadTarget target, CancellationToken cancellationToken)
    {
        Scenario scenario = target.Scenario;
        var source = new KeyedSource(scenario.Keys, scenario.ValueBytes);
        await KeyedLoad.WriteAsync(target, source, scenario.Keys, cancellationToken);
        await using LogBrokerClient client = target.Connect();
        await using Table<byte[], ReadOnlyMemory<byte>> table = client.OpenTable<byte[], ReadOnlyMemory<byte>>(target.Topic, Serde.Bytes!);
        await UntilThereAsync(table, source, cancellationToken);

        long start = Stopwatch.GetTimestamp();
        long warmupEnd = start + MeasuredSpan.TicksOf(scenario.Warmup);
        var span = new MeasuredSpan(scenario, start);
        var measured = new Lazy<LatencyRecorder>(() => new LatencyRecorder(span.StartTicks, scenario.Duration));
        Caller[] callers = [.. Enumerable.Range(0, scenario.RecordsInFlight).Select(i => new Caller(table, source, i))];
        await Task.WhenAll(callers.Select(c => Task.Run(() => c.RunAsync(span, warmupEnd, measured, cancellationToken))));
        span.Begin(warmupEnd);
        double cpuSeconds = span.CpuSeconds();
        long gets = callers.Sum(c => c.Measured);
        return new ClientResult
        {
            Client = LoadProgram.ClientName,
            Gets = new Throughput(gets, gets * scenario.ValueBytes, span.SecondsUntil(callers.Max(c => c.EndTicks))),
            GetTime = measured.Value.ToLatency(),
            CpuSeconds = cpuSeconds,
            CpuBytes = gets * scenario.ValueBytes,
            RecordsAcknowledged = scenario.Keys,
            ValuesChecksum = source.Checksum,
        };
    }

    /// <summary>Waits with linearizable reads until the tables are materialized, so that the loop can query them as they are.</summary>
    private static async Task UntilThereAsync(
        Table<byte[], ReadOnlyMemory<byte>> table, KeyedSource source, CancellationToken cancellationToken)
    {
        var linearizable = new TableReadOptions { Linearizable = true };
        byte[][] keys = [.. Enumerable.Range(0, source.Keys).Select(source.KeyAt)];
        foreach (byte[][] some in keys.Chunk(4_000))
        {
            foreach (TableEntry<byte[], ReadOnlyMemory<byte>> entry in await table.GetManyAsync(some, linearizable, cancellationToken))
            {
                if (!entry.HasValue)
                {
                    throw new BenchException($"the table has no {System.Text.Encoding.ASCII.GetString(entry.Key)}");
                }
            }
        }
    }

    private sealed class Caller(Table<byte[], ReadOnlyMemory<byte>> table, KeyedSource source, int index)
    {
        public long Measured { get; private set; }

        public long EndTicks { get; private set; }

        public async Task RunAsync(
            MeasuredSpan span, long warmupEnd, Lazy<LatencyRecorder> measured, CancellationToken cancellationToken)
        {
            var random = new Random(index + 1);
            LatencyRecorder? time = null;
            do
            {
                int key = random.Next(source.Keys);
                long begin = Stopwatch.GetTimestamp();
                if (time is null && begin >= warmupEnd)
                {
                    // Start at the first lookup after the warm-up, because the warm-up's last one may have been slow.
                    begin = Math.Max(begin, span.Begin(begin));
                    time = measured.Value;
                }

                TableEntry<byte[], ReadOnlyMemory<byte>> found =
                    await table.GetAsync(source.KeyAt(key), cancellationToken: cancellationToken);
                EndTicks = Stopwatch.GetTimestamp();
                time?.Record(begin, EndTicks);
                if (!found.HasValue || ValueChecksum.Of(found.Value.Span) != source.NewestHash(key))
                {
                    throw new BenchException($"the table answered for key {key} what was not written");
                }

                Measured += time is null ? 0 : 1;
            }
            while ((time is null || EndTicks < time.EndTicks) && !cancellationToken.IsCancellationRequested);
        }
    }
}

using Confluent.Kafka;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace LogBroker.KafkaClients;

/// <summary>The classic word count, written with Streamiz, which creates its internal topics itself.</summary>
internal static class WordCount
{
    private const int CommitIntervalMs = 200;

    public static async Task RunAsync(string servers, string from, string to, bool usesDefaults, CancellationToken stop)
    {
        var config = new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = $"{from}-counter",
            BootstrapServers = servers,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        if (!usesDefaults)
        {
            config.Guarantee = ProcessingGuarantee.EXACTLY_ONCE;
            config.CommitIntervalMs = CommitIntervalMs;
            config.ReplicationFactor = -1;
        }

        var builder = new StreamBuilder();
        builder.Stream<string, string>(from)
            .FlatMapValues((_, line, _) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .SelectKey((_, word, _) => word)
            .GroupByKey()
            .Count(InMemory.As<string, long>("counts"))
            .ToStream()
            .MapValues((_, count, _) => $"{count}")
            .To(to);
        using var stream = new KafkaStream(builder.Build(), config);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = stop.Register(() => ended.TrySetResult());
        await stream.StartAsync(stop);
        await ended.Task;
    }
}

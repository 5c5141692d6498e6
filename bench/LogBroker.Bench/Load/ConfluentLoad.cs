using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Load;

/// <summary>
/// The command <c>confluent</c>: writes the given number of records with Confluent.Kafka, reads them all back, and prints one line of
/// JSON. It takes the options and prints the figures of <c>kgo-bench bench</c>, so that both run in the same way.
/// </summary>
public static class ConfluentLoad
{
    /// <summary>The client's name in results.</summary>
    public const string ClientName = "confluent";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>The program that runs it.</summary>
    public static IReadOnlyList<string> Program { get; } = [Path.Combine(AppContext.BaseDirectory, "LogBroker.Bench"), ClientName];

    /// <summary>The command, to be added to the root.</summary>
    public static Command CreateCommand()
    {
        var command = new Command(ClientName, "Writes and reads with Confluent.Kafka, with the options of kgo-bench; used by run.")
        {
            TreatUnmatchedTokensAsErrors = false,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            IReadOnlyDictionary<string, string> options = Options([.. parsed.UnmatchedTokens]);
            string topic = await CreateTopicAsync(options);
            long count = Number(options, "-count");
            double produceSeconds = await ProduceAsync(options, topic, count, cancellationToken);
            (long consumed, double consumeSeconds) = Consume(options, topic, count, cancellationToken);
            Console.WriteLine(JsonSerializer.Serialize(new Dictionary<string, double>
            {
                ["acked"] = count,
                ["produce_seconds"] = produceSeconds,
                ["consumed"] = consumed,
                ["consume_seconds"] = consumeSeconds,
            }));
            return 0;
        });
        return command;
    }

    /// <summary>Parses name-value pairs, which may be mixed with the word <c>bench</c> and the switch <c>-keep</c>.</summary>
    internal static IReadOnlyDictionary<string, string> Options(IReadOnlyList<string> words)
    {
        var options = new Dictionary<string, string>();
        for (int i = 0; i < words.Count; i++)
        {
            if (words[i] is "bench" or "-keep")
            {
                continue;
            }

            options[words[i]] = i + 1 < words.Count ? words[i + 1] : throw new BenchException($"{ClientName}: '{words[i]}' has no value");
            i++;
        }

        return options;
    }

    private static long Number(IReadOnlyDictionary<string, string> options, string name) =>
        long.Parse(options[name], CultureInfo.InvariantCulture);

    private static async Task<string> CreateTopicAsync(IReadOnlyDictionary<string, string> options)
    {
        string topic = $"{options["-prefix"]}-{Guid.NewGuid():N}";
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = options["-brokers"] }).Build();
        await admin.CreateTopicsAsync(
        [
            new TopicSpecification
            {
                Name = topic,
                NumPartitions = (int)Number(options, "-partitions"),
                ReplicationFactor = short.Parse(options.GetValueOrDefault("-rf", "1"), CultureInfo.InvariantCulture),
                Configs = options.GetValueOrDefault("-topic-config", "").Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Select(c => c.Split('=', 2)).ToDictionary(c => c[0], c => c[1]),
            },
        ]);
        return topic;
    }

    private static async Task<double> ProduceAsync(
        IReadOnlyDictionary<string, string> options, string topic, long count, CancellationToken cancellationToken)
    {
        int producers = (int)Number(options, "-producers");
        var config = new ProducerConfig
        {
            BootstrapServers = options["-brokers"],
            Acks = Acks.All,
            EnableIdempotence = true,
            BatchSize = (int)Number(options, "-batch-bytes"),
            BatchNumMessages = int.MaxValue / 4096,
            LingerMs = double.Parse(options["-linger"].AsSpan()[..^2], CultureInfo.InvariantCulture),
            QueueBufferingMaxMessages = (int)Math.Max(1, Number(options, "-buffered")),
            EnableDeliveryReports = false,
        };
        var value = new byte[Number(options, "-size")];
        Random.Shared.NextBytes(value.AsSpan(0, value.Length / 2));
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, producers).Select(producer => Task.Factory.StartNew(
            () => ProduceAll(config, topic, value, (count / producers) + (producer < count % producers ? 1 : 0), cancellationToken),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));
        return clock.Elapsed.TotalSeconds;
    }

    /// <summary>Retries records while the buffer is full. The end of the flush marks the last acknowledgement.</summary>
    private static void ProduceAll(ProducerConfig config, string topic, byte[] value, long count, CancellationToken cancellationToken)
    {
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).Build();
        var message = new Message<Null, byte[]> { Value = value };
        for (long i = 0; i < count; i++)
        {
            while (!TryProduce(producer, topic, message))
            {
                cancellationToken.ThrowIfCancellationRequested();
                producer.Poll(TimeSpan.FromMilliseconds(1));
            }
        }

        producer.Flush(cancellationToken);
    }

    private static bool TryProduce(IProducer<Null, byte[]> producer, string topic, Message<Null, byte[]> message)
    {
        try
        {
            producer.Produce(topic, message);
            return true;
        }
        catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
        {
            return false;
        }
    }

    private static (long Records, double Seconds) Consume(
        IReadOnlyDictionary<string, string> options, string topic, long count, CancellationToken cancellationToken)
    {
        var config = new ConsumerConfig { BootstrapServers = options["-brokers"], GroupId = topic, EnableAutoCommit = false };
        using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
        consumer.Assign(Enumerable.Range(0, (int)Number(options, "-partitions"))
            .Select(partition => new TopicPartitionOffset(topic, partition, Offset.Beginning)));
        var clock = Stopwatch.StartNew();
        long consumed = 0;
        while (consumed < count && clock.Elapsed < Patience)
        {
            consumed += consumer.Consume(cancellationToken) is null ? 0 : 1;
        }

        return (consumed, clock.Elapsed.TotalSeconds);
    }
}

using Confluent.Kafka;

namespace LogBroker.KafkaClients;

/// <summary>Writes lines as records.</summary>
internal static class LineProducer
{
    private const int LinesUnacknowledgedMax = 10_000;

    /// <summary>Settings with idempotence and compression, and with those of the variable CLIENT_PROPERTIES.</summary>
    public static ProducerConfig Idempotent(string servers)
    {
        string[] more = Environment.GetEnvironmentVariable("CLIENT_PROPERTIES")?.Split('\n') ?? [];
        return new ProducerConfig(more.Select(line => line.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]))
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            CompressionType = CompressionType.Zstd,
            LingerMs = 5,
            QueueBufferingMaxMessages = LinesUnacknowledgedMax,
        };
    }

    /// <summary>The exit code: 0 when each line was acknowledged.</summary>
    public static int Run(ProducerConfig config, string topic, TextReader lines)
    {
        int failures = 0;
        using var producer = new ProducerBuilder<string, string>(config)
            .SetErrorHandler((_, error) => Console.Error.WriteLine($"{error.Code}: {error.Reason}"))
            .Build();
        while (lines.ReadLine() is { } line)
        {
            int tab = line.IndexOf('\t');
            var message = new Message<string, string> { Key = line[..tab], Value = line[(tab + 1)..] };
            while (!TryProduce(producer, topic, message, OnReport))
            {
                producer.Poll(TimeSpan.FromMilliseconds(100));
            }
        }

        producer.Flush();
        return failures == 0 ? 0 : 1;

        void OnReport(DeliveryReport<string, string> report)
        {
            if (report.Error.IsError)
            {
                failures++;
                Console.Error.WriteLine($"{report.Key} was not written: {report.Error.Reason}");
            }
        }
    }

    private static bool TryProduce(
        IProducer<string, string> producer, string topic, Message<string, string> message, Action<DeliveryReport<string, string>> onReport)
    {
        try
        {
            producer.Produce(topic, message, onReport);
            return true;
        }
        catch (ProduceException<string, string> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
        {
            return false;
        }
    }
}

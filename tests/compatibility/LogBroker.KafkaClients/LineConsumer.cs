using Confluent.Kafka;

namespace LogBroker.KafkaClients;

/// <summary>Prints records as a member of a group.</summary>
internal static class LineConsumer
{
    private const int SessionTimeoutMs = 6_000;
    private const int CommitIntervalMs = 500;

    /// <summary>The default settings, except that a new group starts at the beginning.</summary>
    public static ConsumerConfig Default(string servers, string group) =>
        new() { BootstrapServers = servers, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest };

    /// <summary>Settings with frequent commits and short sessions. In the new protocol the broker sets the session timeout.</summary>
    public static ConsumerConfig Quick(string servers, string group, bool isClassic) => new(Default(servers, group))
    {
        AutoCommitIntervalMs = CommitIntervalMs,
        GroupProtocol = isClassic ? GroupProtocol.Classic : GroupProtocol.Consumer,
        SessionTimeoutMs = isClassic ? SessionTimeoutMs : null,
    };

    public static void Run(ConsumerConfig config, string topic, TextWriter output, CancellationToken stop)
    {
        using var consumer = new ConsumerBuilder<string, string>(config)
            .SetErrorHandler((_, error) => Console.Error.WriteLine($"{error.Code}: {error.Reason}"))
            .Build();
        consumer.Subscribe(topic);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } read)
                {
                    output.WriteLine($"{read.Partition.Value}\t{read.Offset.Value}\t{read.Message.Key}\t{read.Message.Value}");
                }
            }
            catch (ConsumeException e) when (!e.Error.IsFatal)
            {
                Console.Error.WriteLine($"{e.Error.Code}: {e.Error.Reason}");
            }
        }

        consumer.Close();
    }
}

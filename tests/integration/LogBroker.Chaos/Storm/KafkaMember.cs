using Confluent.Kafka;

namespace LogBroker.Chaos;

/// <summary>
/// A group member that uses Confluent.Kafka and commits manually: every few records, when idle, and before it releases a partition. Not
/// thread-safe.
/// </summary>
internal sealed class KafkaMember
{
    private const int UncommittedMax = 40;
    private const int PauseMsMax = 30;
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(50);

    private readonly MemberReporter _reporter;
    private readonly ConsumerConfig _config;
    private readonly string _topic;
    private readonly Random _random;
    private readonly Dictionary<int, long> _ends = [];
    private int _uncommitted;

    public KafkaMember(MemberArguments order, MemberReporter reporter)
    {
        _reporter = reporter;
        _topic = order.Topic;
        _random = new Random(order.Seed);
        _config = new ConsumerConfig
        {
            BootstrapServers = order.Servers,
            ClientId = order.ClientId,
            GroupId = order.Group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            Debug = "consumer,cgrp,topic", // assignments, commits, fetched offsets and resets
            GroupProtocol = order.Kind == MemberKind.KafkaClassic ? GroupProtocol.Classic : GroupProtocol.Consumer,
        };
        if (order.Kind == MemberKind.KafkaClassic)
        {
            _config.SessionTimeoutMs = order.SessionSeconds * 1000;
            _config.PartitionAssignmentStrategy = PartitionAssignmentStrategy.CooperativeSticky;
        }
    }

    public void Run(CancellationToken stop)
    {
        using var consumer = new ConsumerBuilder<byte[], byte[]>(_config)
            .SetErrorHandler((_, error) => _reporter.ReportError($"{error.Code} {error.Reason}"))
            .SetPartitionsAssignedHandler(
                (_, partitions) => _reporter.Report(GroupEventKind.Assigned, partitions.Select(p => p.Partition.Value)))
            .SetPartitionsRevokedHandler((member, partitions) => Release(member, GroupEventKind.Revoked, partitions))
            .SetPartitionsLostHandler((member, partitions) => Release(member, GroupEventKind.Lost, partitions))
            .Build();
        consumer.Subscribe(_topic);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var read = consumer.Consume(PollTime);
                if (read is not null)
                {
                    Handle(read);
                }

                if (_uncommitted >= UncommittedMax || (read is null && _ends.Count > 0))
                {
                    Thread.Sleep(_random.Next(PauseMsMax)); // because between handling and committing a pause makes a zombie
                    Commit(consumer);
                }
            }
            catch (ConsumeException e)
            {
                _reporter.ReportError($"{e.Error.Code} {e.Error.Reason}");
            }
        }

        Commit(consumer);
        consumer.Close();
    }

    private void Handle(ConsumeResult<byte[], byte[]> read)
    {
        _reporter.Report(new GroupEvent(GroupHistory.NowNs, 0, GroupEventKind.Processed, read.Partition.Value, read.Offset.Value)
        {
            Value = ValueCoding.Decode(read.Message.Key, read.Message.Value),
        });
        _ends[read.Partition.Value] = read.Offset.Value + 1;
        _uncommitted++;
    }

    private void Release(IConsumer<byte[], byte[]> consumer, GroupEventKind how, List<TopicPartitionOffset> partitions)
    {
        if (how == GroupEventKind.Revoked)
        {
            Commit(consumer);
        }

        foreach (var partition in partitions)
        {
            _ends.Remove(partition.Partition.Value);
        }

        _reporter.Report(how, partitions.Select(p => p.Partition.Value));
    }

    private void Commit(IConsumer<byte[], byte[]> consumer)
    {
        var ends = _ends.Select(end => new TopicPartitionOffset(_topic, end.Key, end.Value)).ToList();
        _ends.Clear();
        _uncommitted = 0;
        if (ends.Count == 0)
        {
            return;
        }

        long invokedNs = GroupHistory.NowNs;
        HashSet<int> refused = [];
        try
        {
            consumer.Commit(ends);
        }
        catch (TopicPartitionOffsetException e)
        {
            refused = [.. e.Results.Where(r => r.Error.IsError).Select(r => r.Partition.Value)];
        }
        catch (KafkaException e)
        {
            refused = [.. ends.Select(end => end.Partition.Value)];
            _reporter.ReportError($"{e.Error.Code} {e.Error.Reason}");
        }

        // Retry them with the next commit: a member with a stale epoch gets the new one with its next heartbeat.
        foreach (var end in ends.Where(end => refused.Contains(end.Partition.Value)))
        {
            _ends[end.Partition.Value] = end.Offset.Value;
        }

        long now = GroupHistory.NowNs;
        _reporter.Report([.. ends.Select(end => new GroupEvent(
            now,
            0,
            refused.Contains(end.Partition.Value) ? GroupEventKind.Refused : GroupEventKind.Stored,
            end.Partition.Value,
            end.Offset.Value)
        {
            InvokedNs = invokedNs,
        })]);
    }
}

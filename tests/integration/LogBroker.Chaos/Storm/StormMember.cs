using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>A member of the group that reads with the SDK.</summary>
internal sealed class StormMember
{
    private const int BatchMax = 40;

    private readonly MemberReporter _reporter;
    private readonly Dictionary<int, long> _committed = [];
    private readonly ConsumerOptions _options;
    private readonly string _servers;
    private readonly string _clientId;
    private readonly Random _random;

    private StormMember(MemberArguments order, MemberReporter reporter)
    {
        _reporter = reporter;
        _servers = order.Servers;
        _clientId = order.ClientId;
        _random = new Random(order.Seed);
        _options = new ConsumerOptions
        {
            GroupId = order.Group,
            Topics = [order.Topic],
            CommitMode = order.Kind == MemberKind.SdkManual ? CommitMode.Manual : CommitMode.Auto,
            CommitInterval = TimeSpan.FromMilliseconds(100),
            SessionTimeout = TimeSpan.FromSeconds(order.SessionSeconds),
            RebalanceTimeout = TimeSpan.FromMinutes(1),
            OnAssigned = (_, partitions, _) => Report(GroupEventKind.Assigned, partitions),
            OnRevoking = (_, partitions, _) => Report(GroupEventKind.Revoked, partitions),
            OnLost = (_, partitions, _) => Report(GroupEventKind.Lost, partitions),
        };
    }

    /// <summary>Runs until stopped.</summary>
    public static Task RunAsync(MemberArguments order, MemberReporter reporter, CancellationToken stop) =>
        new StormMember(order, reporter).ConsumeAsync(stop);

    private async Task ConsumeAsync(CancellationToken stop)
    {
        await using (var client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = _servers,
            ClientId = _clientId,
            LoggerFactory = new MemberDebugLog(),
            ConnectTimeout = TimeSpan.FromSeconds(2),
            RequestTimeout = TimeSpan.FromSeconds(20),
        }))
        {
            await using var consumer = client.CreateConsumer(_options);
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await foreach (var batch in consumer.ConsumeBatchesAsync(BatchMax, TimeSpan.Zero, stop))
                    {
                        await HandleAsync(consumer, batch);
                    }
                }
                catch (OperationCanceledException) when (stop.IsCancellationRequested)
                {
                    // Stopped.
                }
                catch (LogBrokerException e)
                {
                    _reporter.ReportError($"{e.Reason} {e.Message}");
                }
            }
        }
    }

    private async Task HandleAsync(Consumer consumer, IReadOnlyList<ConsumedRecord> batch)
    {
        ReportCommitted(consumer);
        long now = GroupHistory.NowNs;
        _reporter.Report([.. batch.Select(record => new GroupEvent(now, 0, GroupEventKind.Processed, record.Partition, record.Offset)
        {
            Value = ValueCoding.Decode(record.Key, record.Value),
        })]);

        // A pause between processing and committing makes a zombie, so widen that window.
        await Wait.ForAsync(TimeSpan.FromMilliseconds(_random.Next(30)));
        if (_options.CommitMode == CommitMode.Manual)
        {
            await CommitAsync(consumer, batch);
        }
    }

    private async Task CommitAsync(Consumer consumer, IReadOnlyList<ConsumedRecord> batch)
    {
        var ends = batch.GroupBy(record => record.Partition).ToDictionary(same => same.Key, same => same.Last().Offset + 1);
        long invokedNs = GroupHistory.NowNs;
        IReadOnlyCollection<int> refused = [];
        try
        {
            await consumer.CommitAsync();
        }
        catch (CommitFailedException e)
        {
            refused = [.. e.Failures.Keys.Select(partition => partition.Partition)];
        }
        catch (LogBrokerException)
        {
            refused = ends.Keys;
        }

        long now = GroupHistory.NowNs;
        _reporter.Report([.. ends.Select(end => new GroupEvent(
            now, 0, refused.Contains(end.Key) ? GroupEventKind.Refused : GroupEventKind.Stored, end.Key, end.Value)
        {
            InvokedNs = invokedNs,
        })]);
    }

    // Reports the results of auto-commit.
    private void ReportCommitted(Consumer consumer)
    {
        foreach (var partition in consumer.Assignment)
        {
            if (partition.Committed < 0 || _committed.GetValueOrDefault(partition.Partition) == partition.Committed)
            {
                continue;
            }

            _committed[partition.Partition] = partition.Committed;
            _reporter.Report(new GroupEvent(GroupHistory.NowNs, 0, GroupEventKind.Stored, partition.Partition, partition.Committed));
        }
    }

    private ValueTask Report(GroupEventKind kind, IReadOnlyList<Protocol.TopicPartition> partitions)
    {
        _reporter.Report(kind, partitions.Select(partition => partition.Partition));
        return ValueTask.CompletedTask;
    }
}

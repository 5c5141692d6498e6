using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Confluent.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A Confluent.Kafka consumer that reads until it is closed, and tracks its assignment and the values that it has read.</summary>
internal sealed class ConfluentReader : IAsyncDisposable
{
    private readonly IConsumer<byte[], byte[]> _consumer;
    private readonly CancellationTokenSource _closes = new();
    private readonly ConcurrentDictionary<int, bool> _holds = new();
    private readonly ConcurrentQueue<int> _read = new();
    private readonly Task _loop;
    private int _assignments;

    /// <param name="server">HOST:PORT.</param>
    /// <param name="protocol">classic or consumer.</param>
    /// <param name="group">The group.</param>
    /// <param name="topic">The topic, of numbers.</param>
    /// <param name="instance">The instance id of a static member, or null.</param>
    public ConfluentReader(string server, string protocol, string group, string topic, string? instance = null)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = server,
            GroupId = group,
            GroupInstanceId = instance,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AutoCommitIntervalMs = 100,
        };
        config.Set("group.protocol", protocol);
        if (protocol == "classic")
        {
            // The join metadata of a sticky member changes after a restart, which would cause a rebalance.
            config.PartitionAssignmentStrategy =
                instance is null ? PartitionAssignmentStrategy.CooperativeSticky : PartitionAssignmentStrategy.Range;
            config.HeartbeatIntervalMs = 100;
            config.SessionTimeoutMs = 6_000;
        }

        _consumer = new ConsumerBuilder<byte[], byte[]>(config)
            .SetPartitionsAssignedHandler((_, partitions) =>
            {
                Interlocked.Increment(ref _assignments); // first, because tests read it once they see the partitions
                partitions.ForEach(p => _holds[p.Partition.Value] = true);
            })
            .SetPartitionsRevokedHandler((_, partitions) => partitions.ForEach(p => _holds.TryRemove(p.Partition.Value, out bool _)))
            .SetPartitionsLostHandler((_, partitions) => partitions.ForEach(p => _holds.TryRemove(p.Partition.Value, out bool _)))
            .SetErrorHandler((_, error) => LastError = error.IsFatal || LastError is null ? error : LastError)
            .Build();
        _consumer.Subscribe(topic);
        _loop = Task.Factory.StartNew(Read, TaskCreationOptions.LongRunning);
    }

    /// <summary>The partitions that it has, in order.</summary>
    public int[] Holds => [.. _holds.Keys.Order()];

    /// <summary>The number of assignments that it has received.</summary>
    public int Assignments => Volatile.Read(ref _assignments);

    /// <summary>The numbers that it has read.</summary>
    public int[] Numbers => [.. _read];

    /// <summary>The first error that it received, or a fatal one.</summary>
    public Error? LastError { get; private set; }

    /// <summary>Commits and leaves; a static member stays in the group for its session.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closes.CancelAsync();
        await _loop;
        _closes.Dispose();
    }

    private void Read()
    {
        try
        {
            while (true)
            {
                ConsumeResult<byte[], byte[]> record = _consumer.Consume(_closes.Token);
                _read.Enqueue(int.Parse(Encoding.UTF8.GetString(record.Message.Value), CultureInfo.InvariantCulture));
            }
        }
        catch (OperationCanceledException)
        {
            _consumer.Close();
        }
        finally
        {
            _consumer.Dispose();
        }
    }
}

using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Bench.Load;

/// <summary>
/// A group consumer with its own client. Tracks its assignment and the arrival time of each partition's first record since
/// <see cref="Forget"/>. Thread-safe.
/// </summary>
internal sealed class GroupMember : IAsyncDisposable
{
    private readonly LogBrokerClient _client;
    private readonly Consumer _consumer;
    private readonly CancellationTokenSource _stop = new();
    private readonly long[] _firstTicks;
    private readonly Action<ConsumedRecord>? _got;
    private Task _reading = Task.CompletedTask;
    private long _firstOfAllTicks;
    private int _held;

    /// <param name="target">The topic.</param>
    /// <param name="group">Its group.</param>
    /// <param name="holds">Called for assigned (true) and revoked (false) partitions, on the SDK's threads.</param>
    /// <param name="got">Called for each record.</param>
    public GroupMember(
        LoadTarget target, string group, Action<IReadOnlyList<TopicPartition>, bool>? holds = null, Action<ConsumedRecord>? got = null)
    {
        _got = got;
        _firstTicks = new long[target.Scenario.Partitions];
        _client = target.Connect();
        _consumer = _client.CreateConsumer(new ConsumerOptions
        {
            GroupId = group,
            Topics = [target.Topic],
            SessionTimeout = target.Scenario.Step == GroupStep.Death ? GroupScenarios.SessionTimeout : TimeSpan.FromSeconds(45),
            OnAssigned = (_, partitions, _) => Holds(partitions, isMore: true),
            OnRevoking = (_, partitions, _) => Holds(partitions, isMore: false),
            OnLost = (_, partitions, _) => Holds(partitions, isMore: false),
        });

        ValueTask Holds(IReadOnlyList<TopicPartition> partitions, bool isMore)
        {
            Interlocked.Add(ref _held, isMore ? partitions.Count : -partitions.Count);
            holds?.Invoke(partitions, isMore);
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>How many partitions it holds.</summary>
    public int Held => Volatile.Read(ref _held);

    /// <summary>Its assigned partitions.</summary>
    public int[] Partitions => [.. _consumer.Assignment.Select(p => p.Partition)];

    /// <summary>When its very first record came, a timestamp of <see cref="Stopwatch"/>; 0 before.</summary>
    public long FirstOfAllTicks => Volatile.Read(ref _firstOfAllTicks);

    /// <summary>The error that stopped it, or null.</summary>
    public Exception? Failure => _reading.IsFaulted ? _reading.Exception!.InnerException : null;

    /// <summary>Starts polling, which joins the group.</summary>
    public void Start() => _reading = Task.Run(ReadAsync);

    /// <summary>Resets the first-record time of each partition.</summary>
    public void Forget()
    {
        for (int i = 0; i < _firstTicks.Length; i++)
        {
            Volatile.Write(ref _firstTicks[i], 0);
        }
    }

    /// <summary>The time by which each of these partitions had delivered a record; null while one has not.</summary>
    public long? FirstTicksOfAll(IEnumerable<int> partitions)
    {
        long last = 0;
        foreach (int partition in partitions)
        {
            long ticks = Volatile.Read(ref _firstTicks[partition]);
            if (ticks == 0)
            {
                return null;
            }

            last = Math.Max(last, ticks);
        }

        return last;
    }

    /// <summary>Leaves the group cleanly.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _reading;
        }
        catch (Exception e) when (e is OperationCanceledException or LogBrokerException)
        {
            // Cancelled on purpose. A real error was already visible in Failure.
        }

        await _consumer.DisposeAsync();
        await _client.DisposeAsync();
        _stop.Dispose();
    }

    private async Task ReadAsync()
    {
        await foreach (ConsumedRecord record in _consumer.ConsumeAsync(_stop.Token))
        {
            long now = Stopwatch.GetTimestamp();
            if (_firstOfAllTicks == 0)
            {
                Volatile.Write(ref _firstOfAllTicks, now);
            }

            if (_firstTicks[record.Partition] == 0)
            {
                Volatile.Write(ref _firstTicks[record.Partition], now);
            }

            _got?.Invoke(record);
        }
    }
}

using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The pending Produce requests of one connection. All batches share this callback, so the broker sees them as one stream: a batch after a
/// rejected one is then out of order, and cannot be a producer's first. Thread-safe.
/// </summary>
internal sealed class ProduceRequests : IProduceCallback
{
    private readonly Lock _lock = new();
    private readonly List<ProduceOutcomes?> _waiting = [];
    private readonly Stack<int> _free = [];

    /// <summary>Partitions that still had no leader after waiting for an election. Used by one Produce request at a time.</summary>
    public HashSet<TopicPartition> Leaderless { get; } = [];

    /// <summary>The number of pending requests. It may be slightly stale.</summary>
    public int Count => _waiting.Count - _free.Count;

    /// <summary>Registers a pending request and returns its number.</summary>
    public int Add(ProduceOutcomes outcomes)
    {
        lock (_lock)
        {
            if (_free.TryPop(out int number))
            {
                _waiting[number] = outcomes;
                return number;
            }

            _waiting.Add(outcomes);
            return _waiting.Count - 1;
        }
    }

    /// <summary>Removes a request whose batches have all completed.</summary>
    public void Remove(int number)
    {
        lock (_lock)
        {
            _waiting[number] = null;
            _free.Push(number);
        }
    }

    /// <summary>The correlation id that the broker returns with a batch's result.</summary>
    public static ulong CorrelationIdOf(int request, int batch) => ((ulong)request << 32) | (uint)batch;

    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        ProduceOutcomes outcomes;
        lock (_lock)
        {
            outcomes = _waiting[(int)(correlationId >> 32)]!;
        }

        outcomes.Set((int)(uint)correlationId, outcome);
    }
}

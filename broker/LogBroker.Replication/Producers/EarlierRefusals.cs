using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Tracks the range of a producer's batches that were rejected, per stream and partition. Later batches are out of order because of the
/// rejection and may be resent (<see cref="ErrorCode.EarlierBatchFailed"/>), whereas a gap without a rejection is fatal to the producer.
/// Sequences enforce the order, except for a Kafka producer without state, which may start anywhere (<see cref="MayOvertake"/>).
/// There is one per broker, because a batch may be rejected before its partition is hosted. Thread-safe. State is dropped with its stream,
/// and is bounded per stream by evicting the oldest rejection.
/// </summary>
public sealed class EarlierRefusals(LocalNode self)
{
    internal const int RefusalsPerStreamMax = 1024;

    /// <summary>
    /// After this time a producer has resent a rejected batch, perhaps to another leader, or has given it up. It is twice librdkafka's
    /// default delivery timeout, and five times Java's.
    /// </summary>
    internal const long SettledAfterMs = 600_000;

    private readonly ConditionalWeakTable<IProduceCallback, StreamRefusals> _streams = new();
    private volatile bool _isUsed;

    /// <summary>
    /// Adds a rejection to those of the same producer epoch. Drops those of another epoch, and those before this batch if the producer has
    /// restarted sending from it: the producer has settled the batches that it does not resend.
    /// </summary>
    public void Add(IProduceCallback callback, TopicPartition partition, in ProducerBatch batch)
    {
        StreamRefusals stream = _streams.GetOrCreateValue(callback);
        long nowMs = self.MonotonicMs;
        lock (stream.Lock)
        {
            var key = new Key(partition, batch.Id.Value);
            int first = batch.BaseSequence;
            int last = first;
            var earliest = new UnsettledBatch(first, nowMs + SettledAfterMs);
            if (stream.Refused.TryGetValue(key, out Refusals known) && known.Epoch == batch.Epoch)
            {
                bool isSentAgain = !IsBefore(known.Newest, first);
                if (!isSentAgain && !IsBefore(first, known.First))
                {
                    first = known.First;
                }

                if (!IsBefore(known.Last, last))
                {
                    last = known.Last;
                }

                if (known.Earliest.Precedes(batch, nowMs))
                {
                    earliest = known.Earliest;
                }
            }

            if (!stream.Refused.Remove(key) && stream.Refused.Count == RefusalsPerStreamMax)
            {
                stream.EvictedUntilMs = Math.Max(stream.EvictedUntilMs, stream.Refused.GetAt(0).Value.Earliest.UntilMs);
                stream.Refused.RemoveAt(0);
            }

            stream.Refused.Add(key, new Refusals(batch.Epoch, first, last, batch.BaseSequence, earliest));
        }

        _isUsed = true;
    }

    /// <summary>Finds the sequence of the producer's earliest rejected batch on the stream; false unless it precedes this batch.</summary>
    internal bool TryFind(IProduceCallback callback, TopicPartition partition, in ProducerBatch batch, out int sequence)
    {
        sequence = -1;
        if (!_isUsed || !_streams.TryGetValue(callback, out StreamRefusals? stream))
        {
            return false;
        }

        lock (stream.Lock)
        {
            if (!stream.Refused.TryGetValue(new Key(partition, batch.Id.Value), out Refusals known)
                || known.Epoch != batch.Epoch
                || !IsBefore(known.First, batch.BaseSequence))
            {
                return false;
            }

            sequence = known.First;
            return true;
        }
    }

    /// <summary>
    /// True if the producer may still resend an earlier batch that was rejected on the stream, under the topic's name or its id. Also true
    /// while that is unknown, because a recent rejection was evicted.
    /// </summary>
    internal bool MayOvertake(IProduceCallback callback, TopicPartition partition, TopicId topic, in ProducerBatch batch)
    {
        if (!_isUsed || !_streams.TryGetValue(callback, out StreamRefusals? stream))
        {
            return false;
        }

        long nowMs = self.MonotonicMs;
        lock (stream.Lock)
        {
            return nowMs < stream.EvictedUntilMs
                || stream.HasUnsettledBefore(partition, batch, nowMs)
                || stream.HasUnsettledBefore(new TopicPartition(topic.ToString(), partition.Partition), batch, nowMs);
        }
    }

    /// <summary>
    /// Clears the rejections up to an accepted batch. Later rejections remain: those batches have not been resent yet, or were rejected
    /// while this one was in the partition's queue.
    /// </summary>
    internal void Clear(IProduceCallback callback, TopicPartition partition, in ProducerBatch batch)
    {
        if (!_isUsed || !_streams.TryGetValue(callback, out StreamRefusals? stream))
        {
            return;
        }

        lock (stream.Lock)
        {
            var key = new Key(partition, batch.Id.Value);
            if (!stream.Refused.TryGetValue(key, out Refusals known) || known.Epoch > batch.Epoch)
            {
                return;
            }

            if (known.Epoch < batch.Epoch || !IsBefore(batch.LastSequence, known.Last))
            {
                stream.Refused.Remove(key);
            }
            else if (!IsBefore(batch.LastSequence, known.First))
            {
                stream.Refused[key] = known with { First = (int)((batch.LastSequence + 1L) & int.MaxValue) };
            }
        }
    }

    /// <summary>Whether a sequence comes before another; they wrap at 2^31.</summary>
    private static bool IsBefore(int sequence, int other) => ((other - sequence) & int.MaxValue) is > 0 and < 1 << 30;

    private readonly record struct Key(TopicPartition Partition, long ProducerId);

    private readonly record struct Refusals(short Epoch, int First, int Last, int Newest, UnsettledBatch Earliest);

    /// <summary>A rejected batch, and the monotonic time until which its producer may resend it.</summary>
    private readonly record struct UnsettledBatch(int Sequence, long UntilMs)
    {
        public bool Precedes(in ProducerBatch batch, long nowMs) => nowMs < UntilMs && IsBefore(Sequence, batch.BaseSequence);
    }

    private sealed class StreamRefusals
    {
        public Lock Lock { get; } = new();

        public OrderedDictionary<Key, Refusals> Refused { get; } = [];

        /// <summary>The monotonic time until which a batch may be resent whose rejection was evicted.</summary>
        public long EvictedUntilMs { get; set; } = long.MinValue;

        public bool HasUnsettledBefore(TopicPartition partition, in ProducerBatch batch, long nowMs) =>
            Refused.TryGetValue(new Key(partition, batch.Id.Value), out Refusals known)
            && known.Epoch == batch.Epoch
            && known.Earliest.Precedes(batch, nowMs);
    }
}

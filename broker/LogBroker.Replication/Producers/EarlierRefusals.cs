using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Tracks the range of a producer's batches that were rejected, per stream and partition. Later batches are out of order because of the
/// rejection and may be resent (<see cref="ErrorCode.EarlierBatchFailed"/>), whereas a gap without a rejection is fatal to the producer.
/// Sequences enforce the order; this class only tells the two cases apart. There is one per broker, because a batch may be rejected before
/// its partition is hosted. Thread-safe. State is dropped with its stream, and is bounded per stream by evicting the oldest rejection.
/// </summary>
internal sealed class EarlierRefusals
{
    internal const int RefusalsPerStreamMax = 1024;

    private readonly ConditionalWeakTable<IProduceCallback, StreamRefusals> _streams = new();
    private volatile bool _isUsed;

    /// <summary>
    /// Adds a rejection to those of the same producer epoch. Drops those of another epoch, and those before this batch if the producer has
    /// restarted sending from it: the producer has settled the batches that it does not resend.
    /// </summary>
    public void Add(IProduceCallback callback, TopicPartition partition, in ProducerBatch batch)
    {
        StreamRefusals stream = _streams.GetOrCreateValue(callback);
        lock (stream.Lock)
        {
            var key = new Key(partition, batch.Id.Value);
            int first = batch.BaseSequence;
            int last = first;
            if (stream.Refused.TryGetValue(key, out Refusals known) && known.Epoch == batch.Epoch)
            {
                bool isSentAgain = !IsBefore(known.Newest, first);
                first = isSentAgain || IsBefore(first, known.First) ? first : known.First;
                last = IsBefore(known.Last, last) ? last : known.Last;
            }

            if (!stream.Refused.Remove(key) && stream.Refused.Count == RefusalsPerStreamMax)
            {
                stream.Refused.RemoveAt(0);
            }

            stream.Refused.Add(key, new Refusals(batch.Epoch, first, last, batch.BaseSequence));
        }

        _isUsed = true;
    }

    /// <summary>Finds the sequence of the producer's earliest rejected batch on the stream; false unless it precedes this batch.</summary>
    public bool TryFind(IProduceCallback callback, TopicPartition partition, in ProducerBatch batch, out int sequence)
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
    /// Clears the rejections up to an accepted batch. Later rejections remain: those batches have not been resent yet, or were rejected
    /// while this one was in the partition's queue.
    /// </summary>
    public void Clear(IProduceCallback callback, TopicPartition partition, in ProducerBatch batch)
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

    private readonly record struct Refusals(short Epoch, int First, int Last, int Newest);

    private sealed class StreamRefusals
    {
        public Lock Lock { get; } = new();

        public OrderedDictionary<Key, Refusals> Refused { get; } = [];
    }
}

using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The idempotent producer state of one partition: each producer's epoch and last five batches, used to acknowledge a resent batch with its
/// original offset and to reject gaps. The rules are Kafka's, except that three cases have their own errors: a producer without state
/// that does not start at sequence 0, a duplicate older than those five batches, and a different batch that reuses a sequence number.
/// Rebuilt from a snapshot and the batches after it. Expiry uses monotonic time since the last append, so a clock jump expires no producer.
/// Beyond <c>producersMax</c>, the longest-idle producer is evicted.
/// Ownership: one partition, one thread at a time. Allocates only for a producer's first batch and for refusals.
/// </summary>
public sealed class ProducerTable(int producersMax, long expiryMs)
{
    private readonly Dictionary<long, ProducerState> _producers = [];
    private readonly List<Undo> _undo = [];

    // Order of last appends: expiry and eviction take from the oldest end.
    private ProducerState? _oldest;
    private ProducerState? _newest;

    /// <summary>Number of producers with state. Any thread may read it, and may see a stale value.</summary>
    public int Count => _producers.Count;

    /// <summary>Returns true for producers that must be neither expired nor evicted. The table may then exceed its limit.</summary>
    internal Func<ProducerId, bool>? IsPinned { get; init; }

    /// <summary>Producers in the order of their last appends, for snapshots.</summary>
    public IEnumerable<ProducerState> OldestFirst
    {
        get
        {
            for (ProducerState? p = _oldest; p is not null; p = p.Newer)
            {
                yield return p;
            }
        }
    }

    /// <summary>Validates a batch's sequence without changing any state.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="mayHaveSkipped">
    /// True if the producer may have been allowed to start after sequence 0. An old batch is then a duplicate only if it is known to be
    /// written, because clients take that error for an acknowledgement.
    /// </param>
    public SequenceVerdict Check(in ProducerBatch batch, bool mayHaveSkipped = false)
    {
        if (!_producers.TryGetValue(batch.Id.Value, out ProducerState? state) || state.Count == 0)
        {
            return batch.BaseSequence == 0 ? default : Refuse(SequenceErrors.UnknownProducer(batch));
        }

        if (batch.Epoch < state.Epoch)
        {
            return Refuse(SequenceErrors.Fenced(batch, state.Epoch));
        }

        if (batch.Epoch > state.Epoch)
        {
            return batch.BaseSequence == 0 ? default : Refuse(SequenceErrors.OutOfOrder(batch, expected: 0));
        }

        int expected = state.ExpectedSequence;
        return batch.BaseSequence == expected ? default : CheckWindow(batch, state, expected, mayHaveSkipped);
    }

    /// <summary>Remembers a batch that is appended. <see cref="Commit"/> must follow.</summary>
    public void Append(in ProducerBatch batch, Offset baseOffset, Offset nextOffset, Epoch leaderEpoch, long appendTimeMs, long nowMs)
    {
        bool isNew = !_producers.TryGetValue(batch.Id.Value, out ProducerState? state);
        if (isNew)
        {
            EvictIfFull();
            state = new ProducerState(batch.Id);
            _producers.Add(batch.Id.Value, state);
        }
        else
        {
            Unlink(state!);
        }

        _undo.Add(new Undo(state!, isNew, state!.Epoch, state.Next, state.Count, state.WrittenSequences, state.Overwritten));
        var slot = new ProducerSlot
        {
            BaseSequence = batch.BaseSequence,
            LastSequence = batch.LastSequence,
            BaseOffset = baseOffset,
            NextOffset = nextOffset,
            LeaderEpoch = leaderEpoch,
            AppendTimeMs = appendTimeMs,
            Bytes = batch.Bytes,
            HasCrc = batch.Crc.HasValue,
            Crc = batch.Crc.GetValueOrDefault(),
        };
        state.Push(batch.Epoch, slot);
        state.LastAppendMs = nowMs;
        LinkNewest(state);
    }

    /// <summary>Keeps the first <paramref name="inLog"/> appends since the last call, which reached the log, and undoes the rest.</summary>
    public void Commit(int inLog)
    {
        for (int i = _undo.Count - 1; i >= inLog; i--)
        {
            Undo undo = _undo[i];
            if (undo.IsNew)
            {
                Remove(undo.State);
            }
            else
            {
                undo.State.Restore(undo.Epoch, undo.Next, undo.Count, undo.WrittenSequences, undo.Overwritten);
            }
        }

        _undo.Clear();
    }

    /// <summary>Removes producers that have been idle for the expiry time.</summary>
    public void Expire(long nowMs)
    {
        while (OldestUnpinned() is { } oldest && nowMs - oldest.LastAppendMs >= expiryMs)
        {
            Remove(oldest);
        }
    }

    /// <summary>
    /// The batches that compaction before an offset must keep, so that a replay finds each producer's last write. If all of a producer's
    /// remembered batches are after the offset, its last earlier one is unknown, so all are kept from the newest that an earlier
    /// call has seen before the offset.
    /// </summary>
    internal KeptBatches KeptBefore(Offset end)
    {
        var offsets = new HashSet<Offset>();
        var producers = new Dictionary<ProducerId, Offset>();
        foreach (ProducerState state in OldestFirst)
        {
            bool hasBatchBeforeEnd = false;
            for (int i = 0; i < state.Count; i++)
            {
                hasBatchBeforeEnd |= state[i].NextOffset <= end;
                offsets.Add(state[i].BaseOffset);
            }

            bool isPlannedBeforeEnd = state.PlannedBatch < end;
            if (!hasBatchBeforeEnd)
            {
                producers.Add(state.Id, isPlannedBeforeEnd ? state.PlannedBatch : Offset.Zero);
            }

            if (isPlannedBeforeEnd && state.Count > 0)
            {
                state.PlannedBatch = state[state.Count - 1].BaseOffset;
            }
        }

        return new KeptBatches(offsets, producers);
    }

    /// <summary>Adds a producer from a snapshot; call in the order of last appends.</summary>
    internal void Restore(ProducerState state)
    {
        if (_producers.TryGetValue(state.Id.Value, out ProducerState? known))
        {
            Remove(known);
        }

        EvictIfFull();
        _producers.Add(state.Id.Value, state);
        LinkNewest(state);
    }

    private static SequenceVerdict CheckWindow(in ProducerBatch batch, ProducerState state, int expected, bool mayHaveSkipped)
    {
        long first = DistanceFromExpected(batch.BaseSequence, expected);
        long last = DistanceFromExpected(batch.LastSequence, expected);
        for (int i = 0; i < state.Count; i++)
        {
            ref ProducerSlot slot = ref state[i];
            if (slot.BaseSequence == batch.BaseSequence && slot.LastSequence == batch.LastSequence)
            {
                bool isSame = (slot.Bytes == 0 || batch.Bytes == 0 || slot.Bytes == batch.Bytes)
                    && (!slot.HasCrc || batch.Crc is null || slot.Crc == batch.Crc);
                return isSame
                    ? new SequenceVerdict(null, true, slot.BaseOffset, slot.NextOffset, slot.LeaderEpoch, slot.AppendTimeMs)
                    : Refuse(SequenceErrors.Reuse(batch));
            }

            if (first <= DistanceFromExpected(slot.LastSequence, expected) && last >= DistanceFromExpected(slot.BaseSequence, expected))
            {
                return Refuse(SequenceErrors.Reuse(batch));
            }
        }

        bool isWritten = first < 0 && (!mayHaveSkipped || -first <= state.WrittenSequences);
        return Refuse(isWritten ? SequenceErrors.OldDuplicate(batch, expected) : SequenceErrors.OutOfOrder(batch, expected));
    }

    /// <summary>Distance from the expected sequence, below 0 for the past; sequences wrap at 2^31.</summary>
    private static long DistanceFromExpected(int sequence, int expected)
    {
        long ahead = ((long)sequence - expected) & int.MaxValue;
        return ahead < 1L << 30 ? ahead : ahead - (1L << 31);
    }

    private static SequenceVerdict Refuse(BrokerError error) => new(error, false, Offset.None, Offset.None, Epoch.None, -1);

    private ProducerState? OldestUnpinned()
    {
        ProducerState? state = _oldest;
        while (state is not null && IsPinned?.Invoke(state.Id) == true)
        {
            state = state.Newer;
        }

        return state;
    }

    private void EvictIfFull()
    {
        if (_producers.Count >= producersMax && OldestUnpinned() is { } oldest)
        {
            Remove(oldest);
        }
    }

    private void Remove(ProducerState state)
    {
        if (_producers.TryGetValue(state.Id.Value, out ProducerState? known) && ReferenceEquals(known, state))
        {
            _producers.Remove(state.Id.Value);
            Unlink(state);
        }
    }

    private void LinkNewest(ProducerState state)
    {
        state.Older = _newest;
        state.Newer = null;
        if (_newest is null)
        {
            _oldest = state;
        }
        else
        {
            _newest.Newer = state;
        }

        _newest = state;
    }

    private void Unlink(ProducerState state)
    {
        if (state.Older is null)
        {
            _oldest = state.Newer;
        }
        else
        {
            state.Older.Newer = state.Newer;
        }

        if (state.Newer is null)
        {
            _newest = state.Older;
        }
        else
        {
            state.Newer.Older = state.Older;
        }

        state.Older = null;
        state.Newer = null;
    }

    private readonly record struct Undo(
        ProducerState State, bool IsNew, short Epoch, int Next, int Count, long WrittenSequences, ProducerSlot Overwritten);
}

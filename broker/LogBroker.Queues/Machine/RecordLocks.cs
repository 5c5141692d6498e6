using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;

namespace LogBroker.Queues;

/// <summary>The owner of locks: the hash of a worker's id. Its lowest bit is set for Kafka's clients.</summary>
internal readonly record struct Holder(ulong Hash)
{
    public bool IsKafka => (Hash & 1) != 0;

    public static Holder Of(string id, WorkerProtocol protocol) =>
        new((XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(id)) << 1) | (protocol == WorkerProtocol.Kafka ? 1UL : 0));
}

/// <summary>A worker's lock on one record.</summary>
/// <param name="Holder">The worker.</param>
/// <param name="IsSuspect">See <see cref="QueueEntry.IsSuspect"/>.</param>
/// <param name="EndMs">When it expires, in monotonic time; never, until the record is delivered.</param>
/// <param name="IsOrphaned">True if it is from a Kafka session with an earlier leader. Its expiry is then not a failed attempt.</param>
internal record struct RecordLock(Holder Holder, bool IsSuspect, long EndMs = long.MaxValue, bool IsOrphaned = false)
{
    public readonly bool IsStarted => EndMs != long.MaxValue;
}

/// <summary>The locks of one partition, by offset and counted by holder.</summary>
internal sealed class RecordLocks
{
    private readonly Dictionary<long, RecordLock> _locks = [];
    private readonly Dictionary<Holder, (int Held, int Suspects)> _holders = [];
    private long _earliestEndMs = long.MaxValue; // no lock expires before it
    private long _checkedMs;

    public int Count => _locks.Count;

    /// <summary>When to look for expired locks. Each search walks all locks, so with many, searches are up to 100 ms apart.</summary>
    public long NextCheckMs => Math.Max(_earliestEndMs, _checkedMs + (Count / 1_000));

    public RecordLock this[long offset] => _locks[offset];

    public (int Held, int Suspects) CountOf(Holder holder) => _holders.GetValueOrDefault(holder);

    public bool TryGet(long offset, out RecordLock held) => _locks.TryGetValue(offset, out held);

    public void Add(long offset, RecordLock held)
    {
        _locks.Add(offset, held);
        Tally(held, 1);
        _earliestEndMs = Math.Min(_earliestEndMs, held.EndMs);
    }

    public void Remove(long offset)
    {
        if (_locks.Remove(offset, out RecordLock held))
        {
            Tally(held, -1);
        }
    }

    public void SetEnd(long offset, long endMs)
    {
        CollectionsMarshal.GetValueRefOrNullRef(_locks, offset).EndMs = endMs;
        _earliestEndMs = Math.Min(_earliestEndMs, endMs);
    }

    /// <summary>The offsets that were delivered to a holder.</summary>
    public long[] DeliveredTo(Holder holder) => _holders.ContainsKey(holder)
        ? [.. _locks.Where(pair => pair.Value.Holder == holder && pair.Value.IsStarted).Select(pair => pair.Key)]
        : [];

    /// <summary>The offsets whose locks have expired. Check <see cref="NextCheckMs"/> first.</summary>
    public long[] Expired(long nowMs)
    {
        _checkedMs = nowMs;
        _earliestEndMs = _locks.Count == 0 ? long.MaxValue : _locks.Values.Min(held => held.EndMs);
        return _earliestEndMs > nowMs ? [] : [.. _locks.Where(pair => pair.Value.EndMs <= nowMs).Select(pair => pair.Key)];
    }

    private void Tally(RecordLock held, int change)
    {
        ref (int Held, int Suspects) counts = ref CollectionsMarshal.GetValueRefOrAddDefault(_holders, held.Holder, out _);
        counts = (counts.Held + change, counts.Suspects + (held.IsSuspect ? change : 0));
        if (counts.Held == 0)
        {
            _holders.Remove(held.Holder);
        }
    }
}

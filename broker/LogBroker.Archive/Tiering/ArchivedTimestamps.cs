using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Remembers the largest timestamp before a replica's local start, so that a lookup of a later time needs no store, also after a restart
/// (A13 in docs/internals/archive.md). It counts only for the local start that it was stored with, so a lost write is harmless. Changed
/// only from the partition's loop.
/// </summary>
internal sealed class ArchivedTimestamps(PartitionReplica replica)
{
    private const int ValueBytes = 2 * sizeof(long);

    private volatile Bound? _bound;

    private byte[] Key => StateKey.Of(replica.Id, StateKind.ArchivedTimestamp);

    /// <summary>No record before the local start is later than this; null if that is not known. Any thread.</summary>
    public long? Before(Offset localStart) => _bound is { } bound && bound.LocalStart == localStart ? bound.TimestampMs : null;

    /// <summary>Reads the stored bound, unless there is one in memory.</summary>
    public void Load()
    {
        if (_bound is null)
        {
            _bound = replica.Context.Env.Logs.State.Get(Key) is { Length: ValueBytes } value
                ? new Bound(new Offset(BinaryPrimitives.ReadInt64BigEndian(value)), BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(8)))
                : new Bound(Offset.Zero, -1);
        }
    }

    /// <summary>Adds the records that are about to leave the local log.</summary>
    public void OnLocalStartAdvancing(Offset to)
    {
        Load();
        if (Before(replica.Log.Bounds.LogStart) is { } earlierMs && replica.Log.FindLargestTimestamp(to) is { IsOk: true } largest)
        {
            Store(new Bound(to, Math.Max(earlierMs, largest.Value?.TimestampMs ?? -1)));
        }
    }

    /// <summary>Takes the bound from the objects' names, if this replica has not seen all records before its local start.</summary>
    public void OnListed(ObjectChain chain)
    {
        Offset localStart = replica.Log.Bounds.LogStart;
        if (Before(localStart) is null && chain.FirstMissing(chain.Start) >= localStart)
        {
            IEnumerable<ArchiveRange> before = chain.Ranges.TakeWhile(range => range.From < localStart);
            Store(new Bound(localStart, before.Select(range => range.Object.Name.TimestampMsMax).DefaultIfEmpty(-1).Max()));
        }
    }

    private void Store(Bound bound)
    {
        var value = new byte[ValueBytes];
        BinaryPrimitives.WriteInt64BigEndian(value, bound.LocalStart.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(8), bound.TimestampMs);
        replica.Context.WriteState(new StateBatch().Put(Key, value), sync: false);
        _bound = bound;
    }

    private sealed record Bound(Offset LocalStart, long TimestampMs);
}

using System.IO.Hashing;
using Google.Protobuf;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Describes a partition's state in parts, for a planned switch (Q31 in docs/internals/queues.md). Pure.</summary>
internal static class StateExport
{
    /// <summary>Each may have 28 KB of text.</summary>
    private const int FailuresMax = 100;

    /// <summary>The part that begins at an offset. Locks are left out, so a held record is ready.</summary>
    /// <param name="state">The state.</param>
    /// <param name="writer">The random id that the leader chose when it loaded the state.</param>
    /// <param name="from">The offset.</param>
    public static QueueStatePart PartOf(QueueState state, ulong writer, long from)
    {
        IEnumerable<long> entries = state.Entries.OffsetsFrom(from);
        IEnumerable<long> cancelled = state.Cancelled.From(from);
        long next = Math.Min(After(entries, state.Settings.ScanRecordsMax), After(cancelled, 8 * state.Settings.ScanRecordsMax));
        next = Math.Min(next, After(state.DeadLettering.Keys.Where(offset => offset >= from), FailuresMax));
        QueueHead head = HeadOf(state);
        return new QueueStatePart
        {
            From = from,
            Next = next == long.MaxValue ? 0 : next,
            Version = XxHash3.HashToUInt64(head.ToByteArray(), seed: state.Entries.Version) ^ writer,
            Head = head,
            Entries = { entries.TakeWhile(offset => offset < next).Select(offset => EntryOf(state, offset)) },
            Cancelled = { cancelled.TakeWhile(offset => offset < next) },
        };
    }

    private static long After(IEnumerable<long> offsets, int count) => offsets.Skip(count).FirstOrDefault(long.MaxValue);

    /// <summary>Leaves out what names this cluster's epochs, topics and writers.</summary>
    private static QueueHead HeadOf(QueueState state) => new()
    {
        Cursor = state.Head.Cursor,
        CancelledEnd = state.Head.CancelledEnd,
        Cancelled = state.Head.Cancelled,
        ParkedKeys = { state.Parked.Values.Select(parked => parked.Clone()) },
        AppliedFilters = { state.Head.AppliedFilters.Clone() },
    };

    private static QueueStatePart.Types.Entry EntryOf(QueueState state, long offset)
    {
        QueueEntry entry = state.Entries[offset];
        return new()
        {
            Offset = offset,
            Key = entry.Key,
            DueMs = entry.State is QueueEntryState.Scheduled or QueueEntryState.BackingOff ? entry.DueMs : 0,
            Failures = entry.Failures,
            IsSuspect = entry.IsSuspect,
            ExpiresMs = state.ExpiresMsOf(offset),
            Failure = state.DeadLettering.GetValueOrDefault(offset),
        };
    }
}

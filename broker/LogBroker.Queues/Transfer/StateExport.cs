using System.IO.Hashing;
using Google.Protobuf;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Describes a partition's state in parts, for a planned switch (Q31 in docs/internals/queues.md). Pure.</summary>
internal static class StateExport
{
    /// <summary>The part that begins at an offset. Locks are left out, so a held record is ready.</summary>
    /// <param name="state">The state.</param>
    /// <param name="writer">The random id that the leader chose when it loaded the state.</param>
    /// <param name="from">The offset.</param>
    public static QueueStatePart PartOf(QueueState state, ulong writer, long from)
    {
        int offsetsMax = state.Settings.ScanRecordsMax;
        long[] entries = [.. state.Entries.OffsetsFrom(from).Take(offsetsMax + 1)];
        long[] cancelled = [.. state.Cancelled.From(from).Take(offsetsMax + 1)];
        long next = Math.Min(
            entries.Length > offsetsMax ? entries[^1] : long.MaxValue, cancelled.Length > offsetsMax ? cancelled[^1] : long.MaxValue);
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

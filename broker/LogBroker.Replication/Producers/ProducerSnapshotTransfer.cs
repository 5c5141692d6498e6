using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Transfers producer snapshots between replicas. Deleted records cannot be replayed, so a replica that discards its log to restart at the
/// leader's log start (a reset), or regains its voting rights after losing its state store (a readmission), gets the snapshot that the
/// leader stored before its own log start moved. Without it, the replica would append a resent batch twice once it leads. Those fetch
/// responses carry the snapshot instead of log entries. It holds only committed state. Used only from the partition's loop.
/// </summary>
public sealed class ProducerSnapshotTransfer(ReplicaContext replica, ReplicaProducers producers)
{
    /// <summary>Size limit of a sent snapshot; beyond it the longest-idle producers are dropped.</summary>
    public const int SentBytesMax = 4 * 1024 * 1024;

    private byte[]? _received; // from a fetch response; kept until the current poll ends

    /// <summary>True for responses that carry a snapshot instead of entries.</summary>
    internal static bool CarriesSnapshot(FetchResult result) => result.Outcome == FetchOutcome.Reset || result.GrantsVotingRights;

    /// <summary>
    /// True if this leader's stored snapshot reaches the start of its epoch. No replica's log starts after that, unless it starts where
    /// this leader's does.
    /// </summary>
    internal bool MayGrantVotingRights() => producers.EnsureSnapshotCovers(replica.Core.Epochs.LastStart);

    /// <summary>Attaches the snapshot if the message is a reset or a readmission.</summary>
    internal PartitionMessage With(PartitionMessage message)
    {
        bool carries = message is { Entries: null, Message: FetchResult result } && CarriesSnapshot(result);
        if (!carries || producers.Stored is not { } snapshot)
        {
            return message;
        }

        byte[] sent = ProducerSnapshot.Shorten(snapshot, SentBytesMax);
        return sent.Length == 0 ? message : message with { Entries = new ArraySlice(sent, Offset.None, Offset.None) };
    }

    /// <summary>Keeps the snapshot that came with a fetch response, if any.</summary>
    internal void Receive(FetchResult result, BatchBuffer? received)
    {
        if (CarriesSnapshot(result) && received is { Length: > 0 } bytes)
        {
            _received = bytes.Span.ToArray();
        }
    }

    /// <summary>The received snapshot if it covers everything before a log start; else null.</summary>
    internal byte[]? TakeReceived(Offset start)
    {
        byte[]? snapshot = _received;
        _received = null;
        return snapshot is not null && ProducerSnapshot.UpToOf(snapshot) >= start ? snapshot : null;
    }

    /// <summary>Discards an unused snapshot after all messages of a poll have been handled.</summary>
    internal void Drop() => _received = null;
}

using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>A read of a compacted partition. A leader responds once its view has all that was committed when the read arrived.</summary>
/// <param name="Partition">The partition.</param>
public abstract record TableQuery(TopicPartition Partition)
{
    /// <summary>True if the leader must confirm its leadership first, and wait for open transactions.</summary>
    public bool Linearizable { get; init; }

    /// <summary>True if a follower may serve the read.</summary>
    public bool AllowsFollower { get; init; }

    /// <summary>The end of the caller's own writes. A leader waits until its view is there, also after an open transaction.</summary>
    public Offset AppliedMin { get; init; } = Offset.Zero;
}

/// <summary>A request for the newest values of keys in a compacted partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Keys">At most <see cref="Limits.TableKeysMax"/>.</param>
public sealed record TableGet(TopicPartition Partition, IReadOnlyList<ReadOnlyMemory<byte>> Keys) : TableQuery(Partition);

/// <summary>A request for the keys of a compacted partition, in byte order.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Prefix">The key prefix; empty for all.</param>
/// <param name="After">Start after this key; null for the beginning.</param>
public sealed record TableScan(TopicPartition Partition, ReadOnlyMemory<byte> Prefix, ReadOnlyMemory<byte>? After) : TableQuery(Partition)
{
    /// <summary>Maximum number of entries; at least 1.</summary>
    public long EntriesMax { get; init; } = long.MaxValue;
}

/// <summary>The newest record of a key, or a not-found result.</summary>
/// <param name="Key">The key.</param>
/// <param name="IsFound">False for a key that was never written, was deleted, or is older than <c>table.ttl.ms</c>.</param>
/// <param name="Value">Its value.</param>
/// <param name="Offset">The record's offset; -1 when there is none.</param>
/// <param name="TimestampMs">The record's timestamp; -1 when there is none.</param>
public readonly record struct TableRecord(
    ReadOnlyMemory<byte> Key, bool IsFound, ReadOnlyMemory<byte> Value, long Offset, long TimestampMs)
{
    /// <summary>Creates a not-found result.</summary>
    public static TableRecord None(ReadOnlyMemory<byte> key) => new(key, false, default, -1, -1);
}

/// <summary>Reports how stale a materialized table may be.</summary>
/// <param name="Applied">It holds everything before this offset.</param>
/// <param name="HighWatermark">End of what this replica knows to be committed.</param>
/// <param name="BehindMs">Milliseconds since it was last known to hold all that the leader knew to be committed; 0 when it does.</param>
public readonly record struct TableFreshness(Offset Applied, Offset HighWatermark, long BehindMs);

/// <summary>The response to a <see cref="TableGet"/>, in the order of its keys.</summary>
public sealed record TableGetResult(IReadOnlyList<TableRecord> Entries, TableFreshness Freshness, int PartitionCount);

/// <summary>One page of the response to a <see cref="TableScan"/>.</summary>
/// <param name="Entries">Found keys only; may be empty even if more pages follow.</param>
/// <param name="Next">Continue after this key; null when this was the last page.</param>
/// <param name="Freshness">As of this page: a scan of several pages is not a snapshot.</param>
public sealed record TablePage(IReadOnlyList<TableRecord> Entries, ReadOnlyMemory<byte>? Next, TableFreshness Freshness);

using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>One partition of a fetch.</summary>
public readonly record struct FetchItem(TopicPartition Partition, Offset Offset, int BytesMax, Epoch LeaderEpoch)
{
    /// <summary>The leader epoch of the last response that brought the reader to this offset, or none (R50).</summary>
    public Epoch LastFetchedEpoch { get; init; }

    /// <summary>If set, only the first batch may reach beyond this offset.</summary>
    public Offset? Until { get; init; }

    /// <summary>The id that the topic must have; empty for any.</summary>
    public Guid TopicId { get; init; }
}

/// <summary>A long poll. Rules: docs/internals/replication.md and docs/internals/transactions.md.</summary>
/// <param name="Items">At most <see cref="Limits.PartitionsPerNodeMax"/>.</param>
/// <param name="BytesMin">Respond as soon as this many bytes are available, at least 1.</param>
/// <param name="BytesMax">The limit for the whole response; the first partition with data may exceed it by one batch.</param>
/// <param name="WaitMsMax">0 waits for no new records, but for a limited time for archived ones.</param>
public sealed record FetchCommand(IReadOnlyList<FetchItem> Items, int BytesMin, int BytesMax, int WaitMsMax)
{
    /// <summary>True when a follower may serve the fetch, up to the high watermark that it knows.</summary>
    public bool AllowsFollower { get; init; }

    /// <summary>Skips batches emptied by compaction. A slice may then start after its offset, and has records if any follow.</summary>
    public bool SkipsEmptied { get; init; }

    /// <summary>True to read up to the high watermark, including open and aborted transactions.</summary>
    public bool ReadsUncommitted { get; init; }

    /// <summary>True if the caller decodes no batch, so that <see cref="NodeSettings.VerifiesReads"/> applies.</summary>
    public bool PassesBatchesOn { get; init; }

    /// <summary>
    /// True lets the slices after the first be verified when they are sent (<see cref="Verification.OnAccess"/>), while the client receives
    /// the earlier ones. That speeds up a client with one fetch in flight. Damage in those slices fails the sending.
    /// </summary>
    public bool VerifiesWhileSending { get; init; }

    /// <summary>True if the caller uses only the sizes of the slices, so that no checksum is needed.</summary>
    public bool OnlyMeasures { get; init; }

    /// <summary>The item that is served first, so that the same ones are not always starved when the response is full.</summary>
    public int FirstItem { get; init; }

    /// <summary>The state of a consumer that repeats its fetch, or null. It is ignored by a fetch that does not wait.</summary>
    public IdlePartitions? Idle { get; init; }
}

/// <summary>One partition's result. The slice is empty when there is an error or nothing new.</summary>
public readonly record struct FetchedItem(
    BrokerError? Error,
    LogSlice Slice,
    Offset LogStart,
    Offset HighWatermark,
    Epoch LeaderEpoch)
{
    /// <summary>Where read_committed fetches end (T18). Kafka's clients get it as the last stable offset.</summary>
    public Offset StableEnd { get; init; } = HighWatermark;

    /// <summary>Where this fetch ends at the latest: <see cref="StableEnd"/>, or the high watermark if it reads uncommitted.</summary>
    public Offset End { get; init; } = HighWatermark;

    /// <summary>True if the offset is before the local log, so the next fetch may have to wait for the archive.</summary>
    public bool IsArchived { get; init; }

    /// <summary>True if the slice is empty because the archive is being read.</summary>
    public bool IsDownloading => Download is not null;

    /// <summary>Set if the slice is empty because the archive is being read. Completes when the fetch should be repeated.</summary>
    public Task? Download { get; init; }

    /// <summary>True if the error ends when a new leader has learned what is deleted. That wakes the fetch, so it may wait.</summary>
    public bool AwaitsLeader { get; init; }
}

/// <summary>A fetch response, in request order. Dispose it when its bytes were written.</summary>
public sealed class FetchedSlices(FetchedItem[] items) : IDisposable
{
    /// <summary>One per partition of the request.</summary>
    public ReadOnlySpan<FetchedItem> Items => items;

    /// <summary>The bytes of all slices.</summary>
    public long Bytes => items.Sum(static item => (long)item.Slice.Length);

    public void Dispose()
    {
        foreach (ref readonly FetchedItem item in items.AsSpan())
        {
            item.Slice.Dispose();
        }
    }
}

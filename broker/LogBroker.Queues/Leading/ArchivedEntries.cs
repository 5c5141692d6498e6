using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// Postpones ready records that must be downloaded from the archive first, so that local records do not wait for the store behind them
/// (Q12 in docs/internals/queues.md). Used only from the partition's loop.
/// </summary>
internal sealed class ArchivedEntries(PartitionReplica replica, DeliveryOrder order, Action<Action> post)
{
    private const int RetryMs = 1_000;

    /// <summary>The downloads that are started between two retries. Further records are postponed without one.</summary>
    private const int DownloadsMax = 16;

    private int _downloads;
    private long _retryAtMs;
    private bool _isWaiting;

    /// <summary>Why the last download failed; null if no record waits for one.</summary>
    public string? Problem { get; private set; }

    /// <summary>
    /// Postpones the first ready records, until one can be read at once. That keeps its batch in the archive's cache, so it is done only
    /// while a worker may take a record.
    /// </summary>
    public void Poll(long nowMs, bool hasDemand)
    {
        if (order.HasPostponed && nowMs >= _retryAtMs)
        {
            order.Resume();
        }

        if (!order.HasPostponed)
        {
            _downloads = 0;
            _retryAtMs = nowMs + RetryMs;
        }

        while (hasDemand && order.Peek(includesSuspects: true) is { } offset
            && replica.Reads.MayBeArchived(new Offset(offset)) && !IsDownloaded(offset))
        {
            order.Postpone(offset);
        }

        if (!order.HasPostponed)
        {
            Problem = null;
        }
    }

    private bool IsDownloaded(long offset)
    {
        if (_downloads >= DownloadsMax)
        {
            return false;
        }

        ArchiveRead read = replica.Context.Archive!.Read(new Offset(offset), StableLog.Unlimited, bytesMax: 0, skipsAborted: false);
        read.Slice?.Dispose();
        if (read.Slice is not null || read.Error?.Code == ErrorCode.OffsetOutOfRange)
        {
            return true;
        }

        _downloads++;
        if (read.Pending is { } pending)
        {
            RetryAfter(pending);
        }
        else
        {
            Problem = $"offset {offset} waits for the archive: {read.Error!.Message}";
        }

        return false;
    }

    /// <summary>One wait at a time: if each retry waited for all, and each caused a retry, the waits would multiply.</summary>
    private void RetryAfter(Task download)
    {
        if (_isWaiting)
        {
            return;
        }

        _isWaiting = true;
        replica.Context.Env.Threads.Start(async () =>
        {
            await download;
            post(() =>
            {
                _isWaiting = false;
                _retryAtMs = 0;
            });
        });
    }
}

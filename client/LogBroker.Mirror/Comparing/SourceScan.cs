using LogBroker.Kafka;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Comparing;

/// <summary>Reads a range of the source, and retries while its leader changes.</summary>
internal sealed class SourceScan(MirrorClusters clusters, TopicPartition partition, bool isCompacted, long from, long until)
    : BatchScan("source", from, until)
{
    private const int AttemptsMax = 10;

    private SourceLeader? _leader;
    private SourceFetch? _fetch;

    private TimeSpan WaitMax => clusters.Options.SyncInterval / 4;

    public override void Dispose()
    {
        ReleaseFetch();
        base.Dispose();
    }

    protected override async Task<(ReadOnlyMemory<byte> Batches, long Next)> FetchAsync(long offset, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                bool acceptsEmpty = attempt == AttemptsMax && await MayEndInGapAsync(offset, ct);
                return await FetchOnceAsync(offset, acceptsEmpty, ct);
            }
            catch (SourceException e) when (e.IsRetriable && attempt < AttemptsMax)
            {
                _leader = null;
                await Task.Delay(clusters.Options.SyncInterval * attempt / AttemptsMax, clusters.Time, ct);
            }
        }
    }

    /// <summary>
    /// Compaction can leave no batch between an offset and the log's end, but a slow source also responds without batches. So an empty
    /// response counts only if the log has no record at all, or if the source serves an earlier one.
    /// </summary>
    private async Task<bool> MayEndInGapAsync(long offset, CancellationToken ct)
    {
        if (!isCompacted)
        {
            return false;
        }

        long first = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.FirstRecord, ct);
        if (first < 0)
        {
            return true;
        }

        if (first >= offset)
        {
            return false;
        }

        using SourceFetch probe = await RequestAsync(first, ct);
        return probe.Partitions is [{ Batches.IsEmpty: false }];
    }

    private async Task<SourceFetch> RequestAsync(long offset, CancellationToken ct)
    {
        _leader ??= await clusters.FindLeaderAsync(partition, ct);
        return await clusters.Source.FetchAsync(_leader.Broker, [_leader.At(offset)], new(FetchBytes, FetchBytes, WaitMax), ct);
    }

    private async Task<(ReadOnlyMemory<byte>, long)> FetchOnceAsync(long offset, bool acceptsEmpty, CancellationToken ct)
    {
        ReleaseFetch();
        _fetch = await RequestAsync(offset, ct);
        if (_fetch.Partitions is not [var fetched])
        {
            await Task.Delay(WaitMax, clusters.Time, ct); // throttled by a quota
            return (default, offset);
        }

        if (fetched.Error == KafkaError.OffsetOutOfRange)
        {
            long start = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.LogStart, ct);
            if (start > offset)
            {
                return (default, start);
            }
        }

        if (fetched.Error != KafkaError.None)
        {
            throw MirrorClusters.FailureOf(partition, fetched.Error);
        }

        var batches = CommittedBatches.Of(fetched, offset);
        if (batches.NextOffset > offset)
        {
            return (batches.Bytes, batches.NextOffset);
        }

        if (batches.Fault is not null)
        {
            throw batches.Fault;
        }

        if (acceptsEmpty && fetched.LastStableOffset >= Until)
        {
            return (default, Until);
        }

        throw new SourceException(
            SourceFailure.Unavailable, $"{partition} returns no records at offset {offset} yet; its storage may be slow");
    }

    private void ReleaseFetch()
    {
        _fetch?.Dispose();
        _fetch = null;
    }
}

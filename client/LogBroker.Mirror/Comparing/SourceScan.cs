using LogBroker.Kafka;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Comparing;

/// <summary>Reads a range of the source, and retries while its leader changes.</summary>
internal sealed class SourceScan(MirrorClusters clusters, TopicPartition partition, long from, long until)
    : RecordScan("source", from, until)
{
    private const int AttemptsMax = 10;

    private SourceLeader? _leader;
    private SourceFetch? _fetch;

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
                return await FetchOnceAsync(offset, isLastAttempt: attempt == AttemptsMax, ct);
            }
            catch (SourceException e) when (e.IsRetriable && attempt < AttemptsMax)
            {
                _leader = null;
                await Task.Delay(clusters.Options.SyncInterval * attempt / AttemptsMax, clusters.Time, ct);
            }
        }
    }

    private async Task<(ReadOnlyMemory<byte>, long)> FetchOnceAsync(long offset, bool isLastAttempt, CancellationToken ct)
    {
        ReleaseFetch();
        _leader ??= await clusters.FindLeaderAsync(partition, ct);
        var limits = new SourceFetchLimits(FetchBytes, FetchBytes, clusters.Options.SyncInterval / 4);
        _fetch = await clusters.Source.FetchAsync(_leader.Broker, [_leader.At(offset)], limits, ct);
        if (_fetch.Partitions is not [var fetched])
        {
            await Task.Delay(limits.WaitMax, clusters.Time, ct); // throttled by a quota
            return (default, offset);
        }

        if (fetched.Error == KafkaError.OffsetOutOfRange
            && await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.LogStart, ct) is var start && start > offset)
        {
            return (default, start);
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

        // Compaction can leave no batch between an offset and the log's end.
        return batches.Fault is not null ? throw batches.Fault
            : isLastAttempt && fetched.LastStableOffset >= Until ? (default(ReadOnlyMemory<byte>), Until)
            : throw MirrorClusters.FailureOf(partition, KafkaError.OffsetNotAvailable);
    }

    private void ReleaseFetch()
    {
        _fetch?.Dispose();
        _fetch = null;
    }
}

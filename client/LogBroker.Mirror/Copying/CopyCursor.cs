using LogBroker.Kafka;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Copying;

/// <summary>
/// Copies one partition from one leader epoch of the source, until anything fails. It fetches on while earlier imports are in flight: each
/// names its expected offset, so none is written after one has failed. Called by one <see cref="BrokerFetcher"/>.
/// </summary>
internal sealed class CopyCursor(CopyPipeline pipeline, SourceLeader leader, string sourceId, TargetLog target, long fetchOffset)
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _fetchOffset = fetchOffset;
    private long _sentEnd = target.End;
    private long _sentStart = target.Start;
    private Task _started = Task.CompletedTask;
    private Task _stored = Task.CompletedTask;

    /// <summary>The <see cref="System.Diagnostics.Stopwatch"/> timestamp from before the logs were compared.</summary>
    public required long ComparedAt { get; init; }

    public required PartitionProgress Progress { get; init; }

    /// <summary>Null if missed tombstones are accepted.</summary>
    public required TombstoneDeadline? Tombstones { get; init; }

    public required CancellationToken Cancellation { get; init; }

    public int Broker => leader.Broker;

    public FetchPosition Position => leader.At(_fetchOffset);

    public bool IsClosed => _closed.Task.IsCompleted || Cancellation.IsCancellationRequested;

    /// <summary>Waits for the cursor to close and for its imports. Throws the failure with the lowest offset, if there is one.</summary>
    public async Task WaitAsync()
    {
        await _closed.Task.WaitAsync(Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Cancellation.ThrowIfCancellationRequested();
        await _stored;
        await _closed.Task;
    }

    public void Fail(Exception failure) => _closed.TrySetException(failure);

    /// <summary>Starts to import a response. Its bytes are in use until the returned task ends.</summary>
    public Task Accept(in FetchedPartition fetched, long brokerRunningSince)
    {
        // A broker that has restarted from an old copy of its data has other records, possibly in the same leader epoch.
        if (brokerRunningSince > ComparedAt || StartsAnotherEpoch(fetched))
        {
            _closed.TrySetResult();
            return Task.CompletedTask;
        }

        if (fetched.Error != KafkaError.None)
        {
            Fail(fetched.Error == KafkaError.CorruptMessage
                ? new MirrorException(ExitCode.Corruption, $"the source reports a damaged batch at offset {_fetchOffset}")
                : MirrorClusters.FailureOf(leader.Partition, fetched.Error));
            return Task.CompletedTask;
        }

        Progress.OnFetched(fetched.LogStartOffset, fetched.LastStableOffset, fetched.HighWatermark);
        var batches = CommittedBatches.Of(fetched, _fetchOffset);
        if (!MayImport(batches))
        {
            return Task.CompletedTask;
        }

        // The source may start inside a batch, so the gap before its start is written with that batch, unless the log is empty.
        long end = batches.NextOffset > _fetchOffset || fetched.HighWatermark == _fetchOffset ? batches.NextOffset : _sentEnd;
        long start = fetched.LogStartOffset <= end ? Math.Max(_sentStart, fetched.LogStartOffset) : _sentStart;
        Task import = end > _sentEnd ? ImportAsync(batches) : Task.CompletedTask;
        if (end > _sentEnd || start > _sentStart)
        {
            _stored = FinishAsync(_stored, import, start > _sentStart ? start : null, end);
        }
        else if (_stored.IsCompletedSuccessfully)
        {
            Progress.OnStored(end);
        }

        _fetchOffset = batches.NextOffset;
        _sentStart = start;
        _sentEnd = end;
        if (batches.Fault is not null)
        {
            Fail(batches.Fault);
        }
        else if (Progress.Status.End >= fetched.LastStableOffset)
        {
            Tombstones?.OnCaughtUp();
        }

        return import;
    }

    /// <summary>Without a leader epoch to fence the fetches, an election shows only in the new leader's batches.</summary>
    private bool StartsAnotherEpoch(in FetchedPartition fetched)
    {
        if (leader.Epoch >= 0 || fetched.Batches.Length < BatchHeader.Bytes)
        {
            return false;
        }

        Epoch? before = Progress.FetchedEpoch;
        Progress.FetchedEpoch = new RecordBatch(fetched.Batches.Span).LeaderEpoch;
        return Progress.FetchedEpoch != before;
    }

    private Task ImportAsync(CommittedBatches batches)
    {
        Task<Task> start = pipeline.StartImportAsync(_started, leader.Partition, sourceId, _sentEnd, batches);
        _started = start;
        return start.Unwrap();
    }

    private bool MayImport(in CommittedBatches batches)
    {
        if (batches.WasCompacted)
        {
            Tombstones?.OnCompactedRange();
        }

        if (Tombstones is { NeedsCheck: true })
        {
            _closed.TrySetResult();
        }
        else if (!batches.Bytes.IsEmpty)
        {
            long first = new RecordBatch(batches.Bytes.Span).BaseOffset.Value;
            if (first < _sentEnd)
            {
                string why = $"the logs have diverged: the target ends at offset {_sentEnd}, inside the source's batch from {first}";
                Fail(new MirrorException(ExitCode.Conflict, why, MirrorException.RecopyHint));
            }
        }

        return !IsClosed;
    }

    private async Task FinishAsync(Task earlier, Task import, long? newStart, long end)
    {
        try
        {
            await earlier;
            await import;
            if (newStart is { } start)
            {
                var before = new Dictionary<int, long> { [leader.Partition.Partition] = start };
                await pipeline.Clusters.Target.Mirrors.DeleteBeforeAsync(leader.Partition.Topic, sourceId, before, Cancellation);
            }

            Progress.OnStored(end);
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
    }
}

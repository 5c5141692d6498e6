using Google.Protobuf;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Storage;

namespace LogBroker.Server;

/// <summary>
/// Searches one partition in steps. Between steps it holds only an offset, so retention, compaction and leader changes need not wait for
/// it. Used by one caller at a time.
/// </summary>
internal sealed class PartitionSearch(IBroker broker, SearchRequest request, SearchPartition requested, GrpcAddresses addresses = default)
{
    private readonly TopicPartition _partition = new(request.Topic, requested.Partition);
    private Offset _next = new(requested.FromOffset);
    private Offset _until = new(requested.HasUntilOffset ? requested.UntilOffset : long.MaxValue);
    private bool _isEndKnown;

    /// <summary>The results and progress not yet sent.</summary>
    public SearchResponse Pending { get; private set; } = new();

    /// <summary>The monotonic timestamp of the last response that was sent for this partition.</summary>
    public long SentAt { get; set; }

    /// <summary>The remaining offsets and the requested time range.</summary>
    public RecordRange Range => new(
        _next,
        _until,
        request.HasFromTimestampMs ? request.FromTimestampMs : long.MinValue,
        request.HasUntilTimestampMs ? Math.Max(request.UntilTimestampMs, long.MinValue + 1) - 1 : long.MaxValue);

    /// <summary>True when the search has reached the end of its range, or has failed.</summary>
    public bool IsFinished => Pending.Done || Pending.Error is not null;

    /// <summary>Fetches the next batches. Null when there are none now; <see cref="Pending"/> has the reason.</summary>
    public async ValueTask<LogSlice?> ReadAsync(int bytesMax, CancellationToken cancellation)
    {
        if (!_isEndKnown && !await FindEndAsync(cancellation))
        {
            return null;
        }

        var command = new FetchCommand([new FetchItem(_partition, _next, bytesMax, Epoch.None)], 1, bytesMax, WaitMsMax: 0);
        Result<FetchedSlices> response = await broker.Fetch(command, cancellation);
        if (!response.IsOk)
        {
            Fail(response.Error);
            return null;
        }

        FetchedItem item = response.Value.Items[0];
        if (MayScan(item))
        {
            return item.Slice;
        }

        item.Slice.Dispose();
        return null;
    }

    /// <summary>Scans fetched batches. The matches in <see cref="Pending"/> point into the filter's memory.</summary>
    public void Scan(LogSlice slice, BatchFilter filter)
    {
        using SliceMemory batches = slice.Open();
        BrokerError? error = filter.Look(batches.Bytes.Span);
        Pending.Batches = UnsafeByteOperations.UnsafeWrap(filter.Kept);
        Pending.RecordsSearched += filter.Records;
        Pending.BytesSearched += filter.Bytes;
        MoveTo(filter.Next);
        if (error is not null)
        {
            Fail(error with { Message = $"the batch of {_partition} at offset {_next} cannot be searched: {error.Message}" });
        }
    }

    /// <summary>Ends the search with a retriable error: another replica may soon lead, or the disk may recover.</summary>
    public void FailRetriable(string why) =>
        Fail(new BrokerError(ErrorCode.OffsetNotAvailable, $"offset {_next} of partition {_partition} cannot be read now: {why}"));

    /// <summary>Returns the pending response and starts a new one.</summary>
    public SearchResponse TakePending()
    {
        SearchResponse pending = Pending;
        Pending = new SearchResponse();
        pending.Partition = requested.Partition;
        pending.NextOffset = _next.Value;
        return pending;
    }

    /// <summary>
    /// Clamps the range to the end of the partition. A fetch cannot provide that end, because a new leader serves fetches with the high
    /// watermark that it had as a follower. The offset query succeeds only once the leader's epoch is committed.
    /// </summary>
    private async ValueTask<bool> FindEndAsync(CancellationToken cancellation)
    {
        Result<FoundOffset> end = await broker.FindOffset(_partition, new LogQuery(LogQueryKind.BeforeEnd, 0), cancellation);
        if (!end.IsOk)
        {
            Fail(end.Error);
            return false;
        }

        _until = Offset.Min(_until, end.Value.Offset);
        return _isEndKnown = true;
    }

    private bool MayScan(in FetchedItem item)
    {
        if (request.TopicId.Length > 0 && broker.Topics.Find(request.Topic) is { } topic && topic.Id.ToString() != request.TopicId)
        {
            Fail(new BrokerError(
                ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(request.Topic)} was deleted and created again; search again"));
            return false;
        }

        if (item.Error is { Code: ErrorCode.OffsetOutOfRange } && _next < item.LogStart)
        {
            Offset start = Offset.Max(_next, Offset.Min(item.LogStart, _until));
            Pending.OffsetsDeleted += start - _next;
            MoveTo(start);
            return false;
        }

        if (item.Error is not null)
        {
            Fail(item.Error);
            return false;
        }

        MoveTo(_next);
        if (!IsFinished && item.Slice.Length == 0)
        {
            FailRetriable("its log is being closed");
        }

        return !IsFinished;
    }

    private void MoveTo(Offset next)
    {
        _next = next;
        Pending.Done = next >= _until;
    }

    private void Fail(BrokerError error)
    {
        Pending.Done = false;
        Pending.Error = addresses.ToStatus(error);
    }
}

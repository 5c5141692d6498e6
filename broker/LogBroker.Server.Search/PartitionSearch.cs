using Google.Protobuf;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Server.Listeners;
using LogBroker.Storage;
using LogBroker.Views;

namespace LogBroker.Server.Search;

/// <summary>
/// Searches one partition in steps, from either end of its range, and skips what its index rules out. Between steps it holds only offsets,
/// so retention, compaction and leader changes need not wait for it. Used by one caller at a time. Rules: docs/internals/search.md.
/// </summary>
public sealed class PartitionSearch(
    IBroker broker, SearchRequest request, SearchPlan plan, SearchPartition requested, GrpcAddresses addresses = default)
{
    /// <summary>The bytes of the log that one step searches.</summary>
    public const int StepBytes = 1024 * 1024;

    private readonly TopicPartition _partition = new(request.Topic, requested.Partition);
    private readonly IndexCursor _index = new(broker, new TopicPartition(request.Topic, requested.Partition), plan);
    private readonly BackwardWindow? _backward = request.NewestFirst ? new() : null;
    private readonly IntervalCounts? _counts = request.CountByMs > 0 ? new(request.CountByMs) : null;

    // The offsets that are left to search.
    private Offset _from = new(requested.FromOffset);
    private Offset _until = new(requested.HasUntilOffset ? requested.UntilOffset : long.MaxValue);
    private bool _isEndKnown;
    private Offset _logStart;

    /// <summary>The offsets of the batches that were read last, and the index's result for them.</summary>
    private IndexRun _step;
    private long _bytesSearched;
    private bool _hasMatches;
    private long _oldestTimestampMs;

    /// <summary>The results and progress not yet sent.</summary>
    public SearchResponse Pending { get; private set; } = new();

    /// <summary>The monotonic timestamp of the last response that was sent for this partition.</summary>
    public long SentAt { get; set; }

    /// <summary>True when the search has reached the end of its range, has paused, or has failed.</summary>
    public bool IsFinished => Pending.Done || Pending.Paused || Pending.Error is not null;

    /// <summary>True if <see cref="Pending"/> must be sent before the next step.</summary>
    public bool MustSend => IsFinished || !Pending.Batches.IsEmpty || _counts is { IsLarge: true };

    /// <summary>Fetches the next batches. Null when there are none in this step; <see cref="IsFinished"/> tells if others follow.</summary>
    public async ValueTask<LogSlice?> ReadAsync(int bytesMax, CancellationToken cancellation)
    {
        if ((!_isEndKnown && !await FindEndAsync(cancellation)) || await SkipRuledOutAsync() is not { } run)
        {
            return null;
        }

        _step = run with { From = Offset.Max(run.From, _from), Until = Offset.Min(run.Until, _until) };
        Offset lowest = Offset.Max(_step.From, _logStart);
        if (_backward is not null)
        {
            int bytes = (int)Math.Min(bytesMax, requested.PauseAfterBytes > 0 ? requested.PauseAfterBytes : bytesMax);
            _step = _step with { From = Offset.Max(lowest, _backward.From(_until, bytes)) };
            bytesMax = 2 * bytes;
        }

        var item = new FetchItem(_partition, _step.From, bytesMax, Epoch.None) { Until = _step.Until };
        Result<FetchedSlices> response = await broker.Fetch(new FetchCommand([item], 1, bytesMax, WaitMsMax: 0), cancellation);
        if (!response.IsOk)
        {
            Fail(response.Error);
            return null;
        }

        FetchedItem fetched = response.Value.Items[0];
        if (MayScan(fetched) && (_backward is null || FitWindow(_backward, fetched, lowest)))
        {
            return fetched.Slice;
        }

        fetched.Slice.Dispose();
        return null;
    }

    /// <summary>Scans fetched batches. The matches in <see cref="Pending"/> point into the memory of the returned filter.</summary>
    public BatchFilter Scan(LogSlice slice, IRecordMatcher matcher, Func<bool> mayKeep)
    {
        using SliceMemory batches = slice.Open();
        long firstMs = request.HasFromTimestampMs ? request.FromTimestampMs : long.MinValue;
        long lastMs = request.HasUntilTimestampMs ? Math.Max(request.UntilTimestampMs, long.MinValue + 1) - 1 : long.MaxValue;
        var filter = new BatchFilter(matcher, new RecordRange(_step.From, _step.Until, firstMs, lastMs), mayKeep)
        {
            Count = _counts is null ? null : _counts.Add,
            CountsUndecided = true,
        };
        BrokerError? error = filter.Look(batches.Bytes.Span);
        if (_backward is null || filter.Next >= _until)
        {
            Pending.Batches = UnsafeByteOperations.UnsafeWrap(filter.Kept);
            Pending.RecordsSearched += filter.Records;
            Pending.BytesSearched += filter.Bytes;
            Pending.RecordsUndecoded += filter.Undecided;
            if (Pending.DecodingProblem.Length == 0 && filter.FirstUndecided is (Offset offset, string problem))
            {
                Pending.DecodingProblem = $"offset {offset} of {_partition}: {problem}";
            }

            _bytesSearched += filter.Bytes;
            _hasMatches = _hasMatches || !filter.Kept.IsEmpty;
            var first = new RecordBatch(batches.Bytes.Span);
            _oldestTimestampMs = Math.Min(first.BaseTimestampMs, first.MaxTimestampMs);
            _index.Explain(_step.Kind, filter.Bytes, Pending);
            _backward?.OnSearched(slice.NextOffset - slice.BaseOffset, slice.Length, filter.DecompressedBytes);
            MoveTo(_backward is null ? filter.Next : _step.From);
        }
        else
        {
            _backward.OnEndedEarly(_step.From, filter.Next, _until);
        }

        if (error is not null)
        {
            Fail(error with { Message = $"the batch of {_partition} at offset {filter.Next} cannot be searched: {error.Message}" });
        }

        return filter;
    }

    /// <summary>Pauses a backward search that has read what its client asked for, and bounds the timestamps that are left (I6).</summary>
    public async ValueTask PauseIfDueAsync(CancellationToken cancellation)
    {
        long bytes = Math.Min(requested.PauseAfterBytes, _hasMatches ? StepBytes : long.MaxValue);
        if (IsFinished || bytes == 0 || _bytesSearched <= bytes / 2)
        {
            return;
        }

        // In a log with ascending timestamps the first guess holds. Otherwise each try allows for four times as much disorder.
        const long BoundMax = long.MaxValue / 4;
        long boundMs = Math.Clamp(_oldestTimestampMs, 0, BoundMax);
        for (long marginMs = 0; boundMs < BoundMax; marginMs = (4 * marginMs) + 4)
        {
            var query = new LogQuery(LogQueryKind.Timestamp, boundMs + 1);
            Result<FoundOffset> later = await broker.FindOffset(_partition, query, cancellation);
            if (!later.IsOk)
            {
                Fail(later.Error);
                return;
            }

            if (later.Value.Offset >= _until || later.Value.TimestampMs < 0)
            {
                break;
            }

            boundMs = Math.Min(later.Value.TimestampMs, BoundMax) + marginMs;
        }

        Pending.Paused = true;
        Pending.RemainingTimestampMsMax = boundMs < BoundMax ? boundMs : long.MaxValue;
    }

    /// <summary>Ends the search with a retriable error: another replica may soon lead, or the disk may recover.</summary>
    public void FailRetriable(string why) =>
        Fail(new BrokerError(ErrorCode.OffsetNotAvailable, $"offset {_step.From} of partition {_partition} cannot be read now: {why}"));

    /// <summary>Returns the pending response and starts a new one.</summary>
    public SearchResponse TakePending()
    {
        SearchResponse pending = Pending;
        Pending = new SearchResponse();
        pending.Partition = requested.Partition;
        pending.NextOffset = (_backward is null ? _from : _until).Value;
        _counts?.MoveTo(pending);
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

    /// <summary>Skips runs without a match, in one index file at most. Returns the run to scan next, if it has reached one.</summary>
    private async ValueTask<IndexRun?> SkipRuledOutAsync()
    {
        if (_backward is not null && _until <= Offset.Max(_from, _logStart))
        {
            Pending.OffsetsDeleted += Math.Max(0, _until - _from);
            MoveTo(Offset.Min(_from, _until));
            return null;
        }

        Offset NextOffset() => _backward is null ? _from : _until - 1;
        IndexRun? found = _from < _until ? await _index.FindAsync(NextOffset()) : IndexRun.Everything;
        for (; found is { Kind: IndexRunKind.RuledOut } run && IsSameTopic(); found = IsFinished ? null : _index.Known(NextOffset()))
        {
            Offset from = Offset.Max(run.From, _from);
            Offset until = Offset.Min(run.Until, _until);
            Pending.OffsetsSkipped += until - from;
            Pending.BytesSkipped += (long)(run.Bytes * ((double)(until - from) / (run.Until - run.From)));
            MoveTo(_backward is null ? until : from);
        }

        return IsFinished ? null : found;
    }

    private bool IsSameTopic()
    {
        if (request.TopicId.Length == 0 || broker.Topics.Find(request.Topic) is not { } topic || topic.Id.ToString() == request.TopicId)
        {
            return true;
        }

        Fail(new BrokerError(
            ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(request.Topic)} was deleted and created again; search again"));
        return false;
    }

    private bool MayScan(in FetchedItem item)
    {
        if (!IsSameTopic())
        {
            return false;
        }

        if (item.Error is { Code: ErrorCode.OffsetOutOfRange } && _step.From < item.LogStart)
        {
            _logStart = item.LogStart;
            if (_backward is null)
            {
                Offset start = Offset.Max(_from, Offset.Min(item.LogStart, _until));
                Pending.OffsetsDeleted += start - _from;
                MoveTo(start);
            }

            return false;
        }

        if (item.Error is not null)
        {
            Fail(item.Error);
            return false;
        }

        Pending.Done = _from >= _until;
        if (!IsFinished && item.Slice.Length == 0)
        {
            FailRetriable("its log is being closed");
        }

        return !IsFinished;
    }

    /// <summary>False if the batches do not reach the end of the window. Else extends it to their start, so none is read twice.</summary>
    private bool FitWindow(BackwardWindow window, in FetchedItem item, Offset lowest)
    {
        if (item.Slice.NextOffset < _until)
        {
            window.OnEndedEarly(_step.From, item.Slice.NextOffset, _until);
            return false;
        }

        Offset start = Offset.Max(item.Slice.BaseOffset, Offset.Max(lowest, item.LogStart));
        if (!window.IsNarrowed)
        {
            _step = _step with { From = Offset.Min(_step.From, start) };
        }

        return true;
    }

    private void MoveTo(Offset next)
    {
        (_from, _until) = _backward is null ? (next, _until) : (_from, next);
        Pending.Done = _from >= _until;
    }

    private void Fail(BrokerError error)
    {
        Pending.Done = false;
        Pending.Error = addresses.ToStatus(error);
    }
}

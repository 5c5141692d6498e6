using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Returns fetched records one by one, and checks the CRC of each batch when it reaches it. For one caller at a time. The current record
/// points into the buffer of a fetched part (one partition's batches from a response), which returns to the pool when the caller moves past
/// the part's last record.
/// </summary>
internal sealed class EventReader : IAsyncDisposable
{
    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;
    private readonly ReadPlan _plan;
    private readonly bool _recordsOnly;
    private readonly CancellationTokenSource _cancellation;
    private readonly CancellationToken _token;
    private readonly Fetcher _fetcher;
    private AddedPartitions? _addedPartitions;
    private int _openPartitions = -1;
    private PartitionCursor? _cursor;
    private readonly CompletedFetch _iterator;
    private TimeWindow _window;
    private bool _isRecordPending;
    private long _delivered;
    private ReadEventKind _kind;
    private long _offset;
    private long _previousOffset;

    public EventReader(
        BrokerCalls calls, MetadataCache metadata, ReadPlan plan, bool recordsOnly, CancellationToken first, CancellationToken second)
    {
        _calls = calls;
        _metadata = metadata;
        _plan = plan;
        _recordsOnly = recordsOnly;
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(first, second);
        _token = _cancellation.Token;
        _iterator = new CompletedFetch(plan.Options.InflatedBytesMax) { ReusesBuffers = plan.Options.ReuseBuffers };
        _fetcher = new Fetcher(calls, metadata, plan.Options);
    }

    public ConsumedRecord CurrentRecord => _iterator.Current;

    public ReadEvent CurrentEvent => _kind == ReadEventKind.Record
        ? ReadEvent.OfRecord(CurrentRecord)
        : ReadEvent.OfControl(_kind, _cursor!.Topic, _cursor.Partition, _offset, _previousOffset);

    /// <summary>The next event, or record; false when every partition has been read to its end.</summary>
    public ValueTask<bool> MoveNextAsync() => _iterator.Part is not null && MoveInPart() ? new ValueTask<bool>(true) : MoveNextSlowAsync();

    public async ValueTask DisposeAsync()
    {
        if (_iterator.Part is not null)
        {
            _iterator.KeepBuffers();
            FinishPart();
        }

        _addedPartitions?.Dispose();
        await _fetcher.DisposeAsync().ConfigureAwait(false);
        _cancellation.Dispose();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> MoveNextSlowAsync()
    {
        _token.ThrowIfCancellationRequested();
        if (_openPartitions < 0)
        {
            await BeginAsync().ConfigureAwait(false);
        }

        while (true)
        {
            PrefetchedItem item;
            while (!_fetcher.Items.TryRead(out item))
            {
                if (_openPartitions == 0)
                {
                    return false;
                }

                await _fetcher.Items.WaitToReadAsync(_token).ConfigureAwait(false);
            }

            if (item.Failure is not null)
            {
                throw item.Failure;
            }

            _cursor = item.Cursor!;
            if (item.Part is null ? MoveToControl(item) : MoveToPart(item.Part))
            {
                return true;
            }
        }
    }

    private async Task BeginAsync()
    {
        var partitions = new List<TopicPartition>();
        var topics = new Dictionary<string, TopicMetadata>();
        foreach (string topic in _plan.Topics.Distinct(StringComparer.Ordinal))
        {
            TopicMetadata known = await _metadata.RefreshAsync(topic, _token).ConfigureAwait(false);
            topics[topic] = known;
            foreach (TopicPartition named in _plan.Starts.Keys.Where(p => p.Topic == topic))
            {
                OffsetFinder.CheckPartition(known, named.Partition);
            }

            int[] wanted = _plan.Partitions ?? [.. known.Partitions.Select(p => p.Partition)];
            foreach (int partition in wanted)
            {
                OffsetFinder.CheckPartition(known, partition);
                partitions.Add(new TopicPartition(topic, partition));
            }
        }

        var lookup = new OffsetFinder(_calls, _metadata) { Isolation = _plan.Options.Isolation };
        IReadOnlyList<ListedOffset> from = await new ReadStarts(_plan, lookup).FindAsync(partitions, _token).ConfigureAwait(false);
        IReadOnlyList<ListedOffset>? until = _plan.Until is { } end
            ? await lookup.ListAsync([.. partitions.Select(p => (p, UntilOnWire(end)))], _token).ConfigureAwait(false)
            : null;
        var cursors = partitions
            .Select((p, i) => new PartitionCursor(p, from[i].Offset, UntilOf(i, until))
            {
                TopicId = topics[p.Topic].TopicId,
                LastFetchedEpoch = from[i].LeaderEpoch,
                IsAtLookedUpStart = _plan.StartOf(p).Kind != PositionKind.Offset,
            })
            .ToList();
        _openPartitions = cursors.Count;
        _fetcher.Begin(cursors);
        if (_plan is { Partitions: null, Until: null, Topics.Length: > 0 })
        {
            _addedPartitions = new AddedPartitions(_fetcher, topics);
        }
    }

    /// <summary>
    /// The end position to look up. An explicit end offset is not looked up, because the broker would reject a future one. With an end time
    /// the whole partition is scanned, because records inside the time window may follow one with a later timestamp.
    /// </summary>
    private static Position UntilOnWire(Position until) =>
        until.Kind is PositionKind.Offset or PositionKind.Timestamp ? Position.End : until;

    private long UntilOf(int index, IReadOnlyList<ListedOffset>? until)
    {
        if (until is null)
        {
            return long.MaxValue;
        }

        return _plan.Until!.Value.Kind == PositionKind.Offset ? _plan.Until.Value.Value : until[index].Offset;
    }

    private bool MoveToControl(in PrefetchedItem item)
    {
        _previousOffset = -1;
        _offset = item.Offset;
        _kind = item.Kind;
        switch (item.Kind)
        {
            case ReadEventKind.Truncated or ReadEventKind.Gap:
                SkipToLogStart(_cursor!, item);
                break;
            case ReadEventKind.End:
                _openPartitions--;
                break;
        }

        return !_recordsOnly;
    }

    private void SkipToLogStart(PartitionCursor cursor, in PrefetchedItem item)
    {
        _previousOffset = cursor.Next;
        cursor.Next = item.Offset;
        if (item.Kind == ReadEventKind.Gap || cursor.IsAtLookedUpStart)
        {
            _kind = ReadEventKind.Gap;
            return;
        }

        if (_recordsOnly && !_plan.Options.AllowGaps)
        {
            throw RecordsDeletedException.OfRead(cursor.Id, _previousOffset, item.Offset);
        }

        LogEvents.ReadTruncated(_calls.Log, cursor.Topic, cursor.Partition, _previousOffset, item.Offset);
    }

    private bool MoveToPart(FetchedPart part)
    {
        _window = TimeWindow.Of(_plan.StartOf(_cursor!.Id), _plan.Until);
        _iterator.Begin(_cursor, part);
        return MoveInPart();
    }

    /// <summary>The next record of the part, or false after the last one; then the part is finished.</summary>
    private bool MoveInPart()
    {
        if (_isRecordPending)
        {
            _isRecordPending = false;
            return EmitRecord();
        }

        PartitionCursor cursor = _cursor!;
        do
        {
            if (!_iterator.MoveNext() || _iterator.Offset >= cursor.Until)
            {
                long end = Math.Min(_iterator.NextOffset, cursor.Until);
                FinishPart();
                return end > cursor.Next && PassEndOfPart(end);
            }
        }
        while (!_window.Contains(_iterator.TimestampMs) && Skip(cursor));

        return _iterator.Offset > cursor.Next && !_recordsOnly ? EmitGap(_iterator.Offset) : EmitRecord();
    }

    private bool Skip(PartitionCursor cursor)
    {
        cursor.Next = _iterator.Offset + 1;
        return true;
    }

    /// <summary>Moves past the markers, and aborted or filtered records, at the end of a part. True if that is an event.</summary>
    private bool PassEndOfPart(long end)
    {
        _kind = ReadEventKind.Gap;
        _previousOffset = _cursor!.Next;
        _offset = end;
        _cursor.Next = end;
        return !_recordsOnly;
    }

    private bool EmitRecord()
    {
        _kind = ReadEventKind.Record;
        _cursor!.Next = _iterator.Offset + 1;
        _cursor.IsAtLookedUpStart = false;
        _delivered++;
        return true;
    }

    private bool EmitGap(long offset)
    {
        _kind = ReadEventKind.Gap;
        _previousOffset = _cursor!.Next;
        _offset = offset;
        _isRecordPending = true;
        return true;
    }

    private void FinishPart()
    {
        if (_delivered > 0)
        {
            if (SdkTelemetry.ConsumedMessages.Enabled)
            {
                SdkTelemetry.Report(
                    _calls.Log,
                    (Count: _delivered,
                        Tags: SdkTelemetry.Tags("fetch", "receive", _cursor!.Topic, _cursor.Partition, _iterator.Part!.Server)),
                    static s => SdkTelemetry.ConsumedMessages.Add(s.Count, s.Tags));
            }

            _delivered = 0;
        }

        _fetcher.Release(_iterator.End());
        _isRecordPending = false;
    }
}

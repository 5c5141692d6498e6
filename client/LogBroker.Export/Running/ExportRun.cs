using LogBroker.Client;
using LogBroker.Export.Files;
using LogBroker.Export.Rows;
using LogBroker.Export.Stores;
using LogBroker.Protocol;

namespace LogBroker.Export.Running;

/// <summary>
/// One run of an export. It first reads a few partitions at a time to their ends, so that a backlog makes large files, and may then follow
/// all of them. Whatever ends it, what is in no file is read again by the next run.
/// </summary>
internal sealed class ExportRun
{
    /// <summary>Partitions share a reader while they have fewer offsets to export than this.</summary>
    private const long OffsetsPerReader = 100_000;

    private static readonly TimeSpan TickMax = TimeSpan.FromSeconds(1);

    private readonly LogBrokerClient _client;
    private readonly ExportOptions _options;
    private readonly ExportedTopic _topic;
    private readonly IExportObserver _observer;
    private readonly TimeProvider _time;
    private readonly ExportFiles _files;
    private readonly FileWriter _writer;
    private readonly OpenFiles _open;
    private readonly GroupProgress? _group;
    private Task _tick = Task.CompletedTask;

    private ExportRun(
        LogBrokerClient client, IExportStore store, ExportOptions options, ExportedTopic topic, IExportObserver observer, TimeProvider time)
    {
        _client = client;
        _options = options;
        _topic = topic;
        _observer = observer;
        _time = time;
        _files = new ExportFiles(store, topic);
        _writer = new FileWriter(_files, topic, new SchemaCache(client), options.Raw, observer);
        _open = new OpenFiles(options, _writer, time);
        _group = options.Group is { } group ? new GroupProgress(client, group, topic.Name) : null;
    }

    /// <exception cref="ExportException">The store or the topic is not as the export needs it.</exception>
    /// <exception cref="IOException">The store failed.</exception>
    /// <exception cref="LogBrokerException">The cluster failed, or refused the client.</exception>
    public static async Task RunAsync(
        LogBrokerClient client, IExportStore store, ExportOptions options, IExportObserver observer, TimeProvider time,
        CancellationToken ct)
    {
        ParquetEncoder.RequireLibrary();
        TopicDescription topic = await client.Topics.GetAsync(options.Topic, ct);
        var run = new ExportRun(client, store, options, new ExportedTopic(topic.Name, topic.TopicId), observer, time);
        try
        {
            long[] ends = await run.OpenAsync(ct);
            await (options.Follows ? run.FollowAsync(ends, ct) : run.CatchUpAsync(ends, ct));
            await run.CommitAsync(ct);
        }
        catch (LogBrokerException e) when (MayBeOfAnotherTopic(e))
        {
            await run.RequireSameTopicAsync(ct);
            throw;
        }
        finally
        {
            await run._writer.DrainAsync();
        }
    }

    private static bool MayBeOfAnotherTopic(LogBrokerException failure) =>
        failure.Reason is ErrorCode.UnknownTopicOrPartition or ErrorCode.OffsetOutOfRange;

    /// <summary>Finds where the files end. Returns where the partitions end.</summary>
    private async Task<long[]> OpenAsync(CancellationToken ct)
    {
        long[] logStarts = await ListOffsetsAsync(Position.Start, ct);
        await RequireSameTopicAsync(ct);
        long[] storedEnds = await _files.OpenAsync(logStarts, ct);

        // After the files, because another run may be storing more.
        long[] ends = await ListOffsetsAsync(Position.End, ct);
        foreach ((int partition, long storedEnd) in storedEnds.Index())
        {
            if (storedEnd > ends[partition])
            {
                throw new ExportException(
                    ExitCode.Conflict,
                    $"{_topic.Name} partition {partition} ends at offset {ends[partition]}, before its files at {storedEnd}",
                    "keep these files, and export to an empty directory or prefix");
            }

            _open.AddPartition(storedEnd);
        }

        await (_group?.CommitAsync(_open.Partitions, ct) ?? Task.CompletedTask);
        _observer.OnStart(storedEnds.Zip(ends, (stored, end) => end - stored).Sum());
        return ends;
    }

    /// <summary>Ends only by a failure that will not pass.</summary>
    private async Task FollowAsync(long[] ends, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                await _open.DrainAsync();
                await CatchUpAsync(ends, ct);
                await ReadAsync(partitions: null, until: null, ct);
            }
            catch (LogBrokerException e) when ((e is ServerUnreachableException || e.IsRetriable) && !MayBeOfAnotherTopic(e))
            {
                await Task.Delay(TickMax, _time, ct);
            }
        }
    }

    private async Task CatchUpAsync(long[] ends, CancellationToken ct)
    {
        while (_open.Partitions.Take(ends.Length).Where(p => p.StoredEnd < ends[p.Partition]).ToArray() is { Length: > 0 } behind)
        {
            foreach (int[] partitions in ForEachReader(behind, ends).TakeWhile(_ => !_writer.NeedsDrain))
            {
                await ReadAsync(partitions, Position.End, ct);
            }

            await _open.DrainAsync();
        }
    }

    private static IEnumerable<int[]> ForEachReader(PartitionExport[] behind, long[] ends)
    {
        List<int> partitions = [];
        long offsets = 0;
        foreach (PartitionExport partition in behind)
        {
            partitions.Add(partition.Partition);
            offsets += ends[partition.Partition] - partition.StoredEnd;
            if (offsets >= OffsetsPerReader || partition == behind[^1])
            {
                yield return [.. partitions];
                partitions.Clear();
                offsets = 0;
            }
        }
    }

    /// <summary>Reads partitions, or all if null. Returns at their ends, or as soon as the caller must drain the writes.</summary>
    private async Task ReadAsync(int[]? partitions, Position? until, CancellationToken ct)
    {
        var options = new ReadOptions
        {
            AllowGaps = true,
            ReuseBuffers = true,
            StartPositions = (partitions?.Select(_open.Get) ?? _open.Partitions)
                .ToDictionary(p => new TopicPartition(_topic.Name, p.Partition), p => Position.At(p.Open.End)),
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using IAsyncEnumerator<ReadEvent> events =
            _client.ReadEventsAsync([_topic.Name], Position.At(0), until, partitions, options, stop.Token).GetAsyncEnumerator(stop.Token);
        bool hasEvent = await WaitAsync(events.MoveNextAsync().AsTask(), stop, ct);

        // The reader keeps to the topic that it found at its start.
        await RequireSameTopicAsync(ct);
        while (hasEvent && await HandleAsync(events.Current, ct) && !_writer.NeedsDrain)
        {
            if (_tick.IsCompleted)
            {
                await TickAsync(ct);
            }

            ValueTask<bool> next = events.MoveNextAsync();
            hasEvent = next.IsCompleted ? await next : await WaitAsync(next.AsTask(), stop, ct);
        }
    }

    /// <summary>Ticks until the reader has moved. False at its end, or if it was stopped because the writes must be drained.</summary>
    private async Task<bool> WaitAsync(Task<bool> next, CancellationTokenSource stopReader, CancellationToken ct)
    {
        try
        {
            while (await Task.WhenAny(next, _tick) != next && !_writer.NeedsDrain)
            {
                await TickAsync(ct);
            }

            return next.IsCompleted && await next;
        }
        finally
        {
            if (!next.IsCompleted)
            {
                await stopReader.CancelAsync();
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>False if the reader must start again.</summary>
    private ValueTask<bool> HandleAsync(in ReadEvent next, CancellationToken ct)
    {
        PartitionExport partition = _open.Get(next.Partition);
        switch (next.Kind)
        {
            case ReadEventKind.Record:
                ConsumedRecord record = next.Record;
                return GoOnAfter(_open.AddAsync(partition, record.ValidRecord, ct));
            case ReadEventKind.Gap:
                _open.SkipTo(partition, next.Offset);
                return new(true);
            case ReadEventKind.Truncated:
                return new(PassDeletedRecordsAsync(partition, next.Offset, ct));
            case ReadEventKind.End:
                _open.SkipTo(partition, next.Offset);
                return GoOnAfter(_open.CloseAsync(partition, ct));
            default:
                return new(true);
        }

        static async ValueTask<bool> GoOnAfter(Task task)
        {
            await task;
            return true;
        }
    }

    /// <summary>Stores what came before deleted records. They are missing unless another run has exported them.</summary>
    private async Task<bool> PassDeletedRecordsAsync(PartitionExport partition, long logStart, CancellationToken ct)
    {
        long first = partition.Open.End;
        await _open.CloseAsync(partition, ct);
        await partition.LastWrite;
        if (_writer.NeedsDrain)
        {
            return false;
        }

        partition.StoredEnd = await _files.FindEndAsync(new FileName(partition.Partition, first), ct);
        if (partition.StoredEnd != first)
        {
            _observer.OnProgress(partition.StoredEnd - first);
            return false;
        }

        if (!_options.AllowsGaps)
        {
            throw new ExportException(
                ExitCode.Conflict,
                $"{_topic.Name} partition {partition.Partition}: offsets {first} to {logStart - 1} were deleted before they were exported",
                "add --allow-gaps to go on without them; then export more often, or keep the records longer");
        }

        _observer.OnGap(partition.Partition, first, logStart);
        _open.SkipTo(partition, logStart);
        return true;
    }

    private async Task TickAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        _tick = Task.Delay(_options.FileAge < TickMax ? _options.FileAge : TickMax, _time, CancellationToken.None);
        if (_options.Follows)
        {
            await _open.CloseOldAsync(ct);
        }

        await CommitAsync(ct);
    }

    private async Task CommitAsync(CancellationToken ct)
    {
        try
        {
            await (_group?.CommitAsync(_open.Partitions, ct) ?? Task.CompletedTask);
        }
        catch (LogBrokerException e)
        {
            _observer.OnCommitFailed(e.Message);
        }
    }

    private async Task<long[]> ListOffsetsAsync(Position position, CancellationToken ct) =>
        [.. (await _client.ListOffsetsAsync(_topic.Name, position, null, ct)).OrderBy(o => o.Partition).Select(o => o.Offset)];

    private async Task RequireSameTopicAsync(CancellationToken ct)
    {
        ClusterMetadata metadata = await _client.Cluster.GetMetadataAsync([_topic.Name], ct);
        if (metadata.Topics is not [var topic] || topic.TopicId != _topic.Id)
        {
            string change = metadata.Topics.Count == 0 ? "deleted" : "deleted and created again";
            throw new ExportException(
                ExitCode.Conflict, $"topic {_topic.Name} was {change} during its export", ExportException.OtherUrlHint);
        }
    }
}

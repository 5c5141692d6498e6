using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Handles the fetch response of one partition: records, a failure, a new offset, or a move to another server.</summary>
internal sealed class FetchedPartHandler(
    BrokerCalls calls, MetadataCache metadata, ReadOptions options, PrefetchedItems items, CancellationToken stop)
{
    /// <summary>Handles a server's response. Returns the error if the partition must be retried elsewhere, or else null.</summary>
    public async ValueTask<LogBrokerException?> HandleAsync(string server, PartitionCursor cursor, FetchedPart part)
    {
        if (cursor.IsRemoved)
        {
            part.Dispose();
            return null;
        }

        if (part.Error is { Code: not 0 } status)
        {
            part.Dispose();
            return await HandleErrorAsync(
                cursor, CallErrors.ToException(status, new CallInfo(server, cursor.Topic, cursor.Partition))).ConfigureAwait(false);
        }

        cursor.OnSuccess();
        long highWatermark = part.HighWatermark;
        if (cursor.FetchOffset <= highWatermark)
        {
            cursor.LastFetchedEpoch = part.LeaderEpoch;
        }

        if (part.Length == 0)
        {
            part.Dispose();
        }
        else if (TryAdvance(cursor, part))
        {
            items.Add(cursor, part);
        }
        else
        {
            part.Dispose();
            string message = $"{server} sent bytes that are not record batches for {cursor.Id}";
            items.Fail(cursor, new LogBrokerException(ErrorCode.CorruptBatch, message)
            {
                Topic = cursor.Topic,
                Partition = cursor.Partition,
                Endpoint = server,
            });
            return null;
        }

        items.AddEndEvents(cursor, highWatermark);
        return null;
    }

    /// <summary>Where to continue if an error says that records were lost after they were read; else null.</summary>
    public static long? ResumeOffsetOf(LogBrokerException error) =>
        error.Reason == ErrorCode.OffsetOutOfRange && long.TryParse(error.Details.GetValueOrDefault("nextOffset"), out long offset)
            ? offset
            : null;

    private async ValueTask<LogBrokerException?> HandleErrorAsync(PartitionCursor cursor, LogBrokerException error)
    {
        if (error.Reason == ErrorCode.OffsetOutOfRange && cursor.HadOutOfRangeError)
        {
            return await HandleOutOfRangeAsync(cursor, error).ConfigureAwait(false);
        }

        if (error.Reason == ErrorCode.OffsetOutOfRange)
        {
            // A new leader or a lagging replica may be behind the server that this cursor last fetched from.
            cursor.HadOutOfRangeError = true;
            return new LogBrokerException(ErrorCode.OffsetNotAvailable, error.Message, error)
            {
                Topic = error.Topic,
                Partition = error.Partition,
                Endpoint = error.Endpoint,
                Details = error.Details,
            };
        }

        if (error.IsRetriable || error.Reason == ErrorCode.OutcomeUnknown)
        {
            metadata.ApplyLeaderHint(cursor.Topic, cursor.Partition, error);
            return error;
        }

        items.Fail(cursor, error);
        return null;
    }

    /// <summary>Parses the batch headers to find the next fetch offset. The contents are checked when they are returned.</summary>
    private static bool TryAdvance(PartitionCursor cursor, FetchedPart part)
    {
        ReadOnlySpan<byte> rest = part.Batches.Span;
        long next = cursor.FetchOffset;
        while (!rest.IsEmpty)
        {
            if (RecordBatch.TryParse(rest, int.MaxValue, out RecordBatch batch) != BatchFault.None)
            {
                return false;
            }

            next = Math.Max(next, batch.NextOffset.Value);
            rest = rest[batch.TotalBytes..];
        }

        // No progress would mean the same response forever.
        bool isProgress = next > cursor.FetchOffset;
        cursor.FetchOffset = next;
        return isProgress;
    }

    /// <summary>Handles an offset that does not exist: before the log start it was deleted; after the end something is wrong.</summary>
    private async Task<LogBrokerException?> HandleOutOfRangeAsync(PartitionCursor cursor, LogBrokerException error)
    {
        IReadOnlyList<ListedOffset> start;
        try
        {
            await RequireSameTopicAsync(cursor).ConfigureAwait(false);
            start = await new OffsetFinder(calls, metadata).ListAsync([(cursor.Id, Position.Start)], stop).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.IsRetriable)
        {
            return e;
        }
        catch (LogBrokerException e)
        {
            items.Fail(cursor, e);
            return null;
        }

        bool missesRecords = start[0].Gaps.RecordsBetween(cursor.FetchOffset, Math.Min(start[0].Offset, cursor.Until)) > 0;
        if (start[0].Offset <= cursor.FetchOffset || (missesRecords && options.FailOnTruncation) || ResumeOffsetOf(error) is not null)
        {
            items.Fail(cursor, error);
            return null;
        }

        cursor.FetchOffset = start[0].Offset;
        cursor.LastFetchedEpoch = 0;
        cursor.IsCaughtUp = false;
        cursor.HadOutOfRangeError = false;
        items.AddSkip(cursor, missesRecords ? ReadEventKind.Truncated : ReadEventKind.Gap);
        items.AddEndEvents(cursor, long.MaxValue);
        return null;
    }

    /// <summary>
    /// Checks that the topic was not re-created, because an offset of the deleted topic means nothing in the new one. The group revokes the
    /// old partition and assigns the new one. Until then, reading fails as it does for a missing topic.
    /// </summary>
    private async Task RequireSameTopicAsync(PartitionCursor cursor)
    {
        if (cursor.Held is not { Key.TopicId: { Length: > 0 } assigned })
        {
            return;
        }

        TopicMetadata now = await metadata.RefreshAsync(cursor.Topic, stop).ConfigureAwait(false);
        if (now.TopicId != assigned)
        {
            throw new LogBrokerException(
                ErrorCode.UnknownTopicOrPartition, $"topic {cursor.Topic} was deleted and created again since {cursor.Id} was assigned")
            {
                Topic = cursor.Topic,
                Partition = cursor.Partition,
            };
        }
    }
}

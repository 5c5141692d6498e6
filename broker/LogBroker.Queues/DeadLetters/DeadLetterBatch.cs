using System.Globalization;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>A record whose dead letter is to be written.</summary>
internal readonly record struct DeadRecord(long Offset, int Attempts, StoredFailure Failure);

/// <summary>Builds a batch of dead letters from the original records, with the SDK's headers and Kafka's (Q18). Any thread.</summary>
internal sealed class DeadLetterBatch(PartitionReplica replica, string queue, QueueConfig config, TopicInfo target)
{
    private const string Prefix = "dead-letter.";
    private const string KafkaPrefix = "__dlq.errors.";

    /// <summary>A batch must fit into a message between nodes.</summary>
    private readonly int _bytesMax = Math.Min(target.Config.AppendBytesMax, QueueCalls.MessageBytesMax);

    /// <summary>One timestamp for all letters, so that a repeated batch has the same size.</summary>
    private readonly long _nowMs = replica.Self.WallClockMs;

    /// <summary>How much of the original record a dead letter has.</summary>
    private enum Content
    {
        All,
        WithoutValue,
        OnlyPosition,
    }

    /// <summary>Returns a batch of the first letters, and their number. It omits values only to reach the minimum number.</summary>
    public async Task<Result<(ByteString Batch, int Letters)>> Build(DeadRecord[] records, int lettersMin, DeadLetterPlan plan)
    {
        Result<List<LogRecord?>> originals = await ReadOriginals(records, lettersMin);
        if (!originals.IsOk)
        {
            return originals.Error;
        }

        return await SliceReads.RunCold(replica, () => Encode(records, originals.Value, lettersMin, plan));
    }

    private Result<(ByteString Batch, int Letters)> Encode(
        DeadRecord[] records, List<LogRecord?> originals, int lettersMin, DeadLetterPlan plan)
    {
        foreach (Content[] contents in Candidates(originals, lettersMin))
        {
            using var builder = new BatchBuilder(Math.Max(_bytesMax, 2 * BatchHeader.Bytes)); // a topic's limit may be below the builder's
            int letters = contents.TakeWhile((content, i) => TryAppend(builder, records[i], originals[i], content)).Count();
            if (letters >= lettersMin)
            {
                return (ByteString.CopyFrom(builder.Finish(new ProducerId(plan.ProducerId), (short)plan.ProducerEpoch, 0).Span), letters);
            }
        }

        return new BrokerError(
            ErrorCode.RecordTooLarge, $"even without their records, they do not fit into {_bytesMax} bytes: raise max.message.bytes");
    }

    /// <summary>The contents to try, best first: everything, then without more and more of the largest values, then positions.</summary>
    private static IEnumerable<Content[]> Candidates(List<LogRecord?> originals, int lettersMin)
    {
        yield return new Content[originals.Count];
        var contents = new Content[lettersMin];
        foreach (int largest in Enumerable.Range(0, lettersMin).OrderByDescending(i => originals[i]?.Value?.Length))
        {
            contents[largest] = Content.WithoutValue;
            yield return contents;
        }

        yield return [.. Enumerable.Repeat(Content.OnlyPosition, lettersMin)];
    }

    private static RecordHeader Header(string name, object value) =>
        new(name, Encoding.UTF8.GetBytes(Convert.ToString(value, CultureInfo.InvariantCulture)!));

    private static bool IsOwn(RecordHeader header) =>
        header.Key.StartsWith(Prefix, StringComparison.Ordinal) || header.Key.StartsWith(KafkaPrefix, StringComparison.Ordinal);

    /// <summary>Renames a header for which a queue that reads the dead-letter topic would dead-letter the letter again.</summary>
    private RecordHeader RenameIfFatal(RecordHeader header)
    {
        bool isFatal = header.Key switch
        {
            ExpiresAtHeader.Key => config.ObeysExpiry,
            DeliverAtHeader.Key => config.Schedules && !DeliverAtHeader.TryParse(header.Value.GetValueOrDefault().Span, out _),
            _ => false,
        };
        return isFatal ? new RecordHeader(Prefix + header.Key, header.Value) : header;
    }

    /// <summary>Reads records until they fill a batch. Null stands for one that is deleted or unreadable.</summary>
    private async Task<Result<List<LogRecord?>>> ReadOriginals(DeadRecord[] records, int lettersMin)
    {
        var originals = new List<LogRecord?>();
        using var memory = new RecordMemory();
        long bytes = 0;
        BrokerError? failure = await SliceReads.RunEach(replica, records.Select(record => record.Offset), IsNeeded, Read);
        return failure is null ? originals : failure;

        bool IsNeeded(long offset) => originals.Count < records.Length
            && offset >= records[originals.Count].Offset
            && (bytes < _bytesMax || originals.Count < lettersMin);

        BrokerError? Read(long offset)
        {
            int before = originals.Count;
            BrokerError? error = SliceReads.Use(replica, offset, bytesMax: 1, (_, batch) => CopyFrom(batch));
            if (error is { Code: not ErrorCode.OffsetOutOfRange })
            {
                return error;
            }

            if (originals.Count == before)
            {
                originals.Add(null);
            }

            return null;
        }

        void CopyFrom(ReadOnlyMemory<byte> batch)
        {
            bool isReadable = RecordReader.TryOpen(batch, InflationBounds.BytesMax, memory, out RecordReader reader) is null;
            while (isReadable && originals.Count < records.Length && reader.MoveNext())
            {
                if (reader.CurrentOffset.Value == records[originals.Count].Offset)
                {
                    originals.Add(reader.Current.Copy());
                    bytes += BatchBuilder.BytesOfSingle(reader.Current.Key, reader.Current.Value, [.. reader.Current.Headers]);
                }
            }
        }
    }

    private bool TryAppend(BatchBuilder builder, DeadRecord dead, LogRecord? original, Content content)
    {
        string? omitted = original switch
        {
            null => "the record was no longer in the log",
            _ when !config.CopiesDeadRecords => "errors.deadletterqueue.copy.record.enable is false",
            _ when content != Content.All => $"the dead letter would have been larger than {_bytesMax} bytes",
            _ => null,
        };
        long timestampMs = Math.Clamp(original?.TimestampMs ?? _nowMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        List<RecordHeader> own = HeadersOf(dead, timestampMs, isBrief: content == Content.OnlyPosition);
        if (omitted is not null)
        {
            own.Add(Header(Prefix + "omitted", omitted));
        }

        LogRecord? copied = config.CopiesDeadRecords && content != Content.OnlyPosition ? original : null;
        IEnumerable<RecordHeader> kept = copied?.Headers.Where(h => !IsOwn(h)).Select(RenameIfFatal) ?? [];
        RecordHeader[] headers = [.. kept.Take(Limits.HeadersPerRecordMax - own.Count), .. own];
        ReadOnlyMemory<byte>? key = copied?.Key;
        ReadOnlyMemory<byte>? value = (omitted is null ? copied : null)?.Value;
        if (target.Config.IsCompacted)
        {
            key ??= Encoding.UTF8.GetBytes($"{replica.Name}@{dead.Offset}");
        }

        return BatchBuilder.BytesOfSingle(key, value, headers) <= _bytesMax && builder.TryAppend(_nowMs, key, value, headers);
    }

    private List<RecordHeader> HeadersOf(DeadRecord dead, long timestampMs, bool isBrief)
    {
        string reason = isBrief && dead.Failure.Reason.Length > 100 ? dead.Failure.Reason[..100] : dead.Failure.Reason;
        return
        [
            Header(Prefix + "topic", replica.Topic.Name),
            Header(Prefix + "topic-id", replica.Topic.Id),
            Header(Prefix + "partition", replica.Index),
            Header(Prefix + "offset", dead.Offset),
            Header(Prefix + "timestamp", DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("O", CultureInfo.InvariantCulture)),
            Header(Prefix + "group", queue),
            Header(Prefix + "queue", queue),
            Header(QueueIdHeader.Key, config.Id),
            Header(Prefix + "attempts", dead.Attempts),
            Header(Prefix + "error-type", dead.Failure.ErrorType),
            Header(Prefix + "reason", reason),
            Header(Prefix + "details", isBrief ? "" : dead.Failure.Details),
            Header(KafkaPrefix + "topic", replica.Topic.Name),
            Header(KafkaPrefix + "partition", replica.Index),
            Header(KafkaPrefix + "offset", dead.Offset),
            Header(KafkaPrefix + "group", queue),
            Header(KafkaPrefix + "delivery.count", dead.Attempts),
            Header(KafkaPrefix + "message", reason),
        ];
    }
}

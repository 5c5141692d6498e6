using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The origin of a dead letter and the reason for its failure. The record keeps its key, value and headers; this information is added as
/// text headers whose names begin with <c>dead-letter.</c>.
/// </summary>
/// <param name="Topic">The topic that it was read from.</param>
/// <param name="Partition">The original partition.</param>
/// <param name="Offset">The original offset.</param>
/// <param name="Timestamp">The original timestamp.</param>
/// <param name="Group">The group or queue whose handler gave up.</param>
/// <param name="Attempts">How often the handler was called; 0 when the record could not be deserialized, or was never delivered.</param>
/// <param name="ErrorType">The full name of the type of the last exception, or a queue's own reason, such as <c>Expired</c>.</param>
/// <param name="Reason">The exception's message, truncated to 1,000 characters.</param>
/// <param name="Details">The full exception, with inner exceptions and stack traces, truncated to 8,000 characters.</param>
public sealed record DeadLetter(
    string Topic,
    int Partition,
    long Offset,
    DateTimeOffset Timestamp,
    string Group,
    int Attempts,
    string ErrorType,
    string Reason,
    string Details)
{
    private const string Prefix = "dead-letter.";
    private const string KafkaPrefix = "__dlq.errors.";

    /// <summary>The queue that wrote it; null if a group's handler did.</summary>
    public string? Queue { get; init; }

    /// <summary>
    /// Null, unless the dead letter stands for a gap: the records from <see cref="Offset"/> up to, but not including, this offset were
    /// deleted before the group read them. Its value is then the reason, it has no timestamp, and replays skip it.
    /// </summary>
    public long? DeletedUntil { get; init; }

    /// <summary>The id of the original topic, if a queue wrote it.</summary>
    internal string? TopicId { get; init; }

    /// <summary>The id of the queue that wrote it, if that has one.</summary>
    internal string? QueueId { get; init; }

    /// <summary>False for a gap, and if a queue wrote it without the value of the original record.</summary>
    internal bool HasRecord { get; init; } = true;

    /// <summary>Parses a record's headers; returns null if the record is not a dead letter.</summary>
    public static DeadLetter? From(IReadOnlyList<RecordHeader> headers)
    {
        ArgumentNullException.ThrowIfNull(headers);
        CultureInfo invariant = CultureInfo.InvariantCulture;
        if (Text("topic") is not { Length: > 0 } topic
            || !int.TryParse(Text("partition"), invariant, out int partition)
            || !long.TryParse(Text("offset"), invariant, out long offset))
        {
            return null;
        }

        DeadLetter letter = new(topic, partition, offset, default, Text("group"), 0, Text("error-type"), Text("reason"), Text("details"));
        if (long.TryParse(Text("deleted-until"), invariant, out long deletedUntil))
        {
            return letter with { DeletedUntil = deletedUntil, HasRecord = false };
        }

        return DateTimeOffset.TryParse(Text("timestamp"), invariant, out DateTimeOffset time)
            && int.TryParse(Text("attempts"), invariant, out int attempts)
                ? letter with
                {
                    Timestamp = time,
                    Attempts = attempts,
                    Queue = Text("queue") is { Length: > 0 } queue ? queue : null,
                    TopicId = Text("topic-id") is { Length: > 0 } id ? id : null,
                    QueueId = headers.GetText(QueueIdHeader.Key) is { Length: > 0 } queueId ? queueId : null,
                    HasRecord = !headers.Any(static h => h.Key == Prefix + "omitted"),
                }
                : null;

        string Text(string name) =>
            Encoding.UTF8.GetString(headers.LastOrDefault(h => h.Key == Prefix + name).Value.GetValueOrDefault().Span);
    }

    internal static DeadLetter Of(in ConsumedRecord record, string group, int attempts, Exception error) => new(
        record.Topic,
        record.Partition,
        record.Offset,
        record.Timestamp,
        group,
        attempts,
        error.GetType().ToString(),
        Truncate(error.Message, 1_000),
        Truncate(error.ToString(), 8_000));

    internal static DeadLetter OfGap(RecordsDeletedException gap, string group) =>
        new(gap.Topic!, gap.Partition!.Value, gap.FirstOffset, default, group, 0, gap.GetType().ToString(), gap.Message, Details: "")
        {
            DeletedUntil = gap.NextOffset,
            HasRecord = false,
        };

    /// <summary>This failure, with the position and the group of an earlier dead letter of the same record.</summary>
    internal DeadLetter WithOriginOf(DeadLetter earlier) =>
        earlier with { Attempts = Attempts, ErrorType = ErrorType, Reason = Reason, Details = Details };

    /// <summary>Adds the dead-letter headers, replacing those of an earlier failure so that they do not pile up.</summary>
    internal RecordHeader[] AddTo(IReadOnlyList<RecordHeader> original)
    {
        CultureInfo invariant = CultureInfo.InvariantCulture;
        RecordHeader[] own =
        [
            Header("topic", Topic),
            Header("partition", Partition.ToString(invariant)),
            Header("offset", Offset.ToString(invariant)),

            // Without a timestamp, version 0.6.0 does not take a gap for a dead letter that it can replay.
            DeletedUntil is { } until
                ? Header("deleted-until", until.ToString(invariant))
                : Header("timestamp", Timestamp.ToString("O", invariant)),
            Header("group", Group),
            Header("attempts", Attempts.ToString(invariant)),
            Header("error-type", ErrorType),
            Header("reason", Reason),
            Header("details", Details),
        ];
        return [.. OriginalHeaders(original).Take(Limits.HeadersPerRecordMax - own.Length), .. own];
    }

    /// <summary>Adds it to the metric of dead letters.</summary>
    internal void Count(BrokerCalls calls) => SdkTelemetry.Report(calls.Log, this, static l => SdkTelemetry.DeadLetters.Add(
        1, SdkTelemetry.GroupTags("process", "process", l.Group, l.Topic, l.Partition, null, l.ErrorType)));

    /// <summary>Leaves out the headers that dead-lettering has added.</summary>
    internal static IEnumerable<RecordHeader> OriginalHeaders(IReadOnlyList<RecordHeader> headers) => headers.Where(
        static h => !h.Key.StartsWith(Prefix, StringComparison.Ordinal) && !h.Key.StartsWith(KafkaPrefix, StringComparison.Ordinal));

    /// <summary>The headers of a dead letter that is written back to its topic. They keep no queue from delivering it.</summary>
    internal static RecordHeader[] HeadersOfCopy(IReadOnlyList<RecordHeader> headers) =>
    [
        .. OriginalHeaders(headers).Where(static h => !CanPreventDelivery(h)),
        new RecordHeader(ExpiresAtHeader.Key, Encoding.ASCII.GetBytes(ExpiresAtHeader.Never)),
    ];

    private static bool CanPreventDelivery(RecordHeader header) => header.Key == ExpiresAtHeader.Key
        || (header.Key == DeliverAtHeader.Key && !DeliverAtHeader.TryParse(header.Value.GetValueOrDefault().Span, out _));

    private static RecordHeader Header(string name, string text) => new(Prefix + name, Encoding.UTF8.GetBytes(text));

    private static string Truncate(string text, int charsMax) => text.Length > charsMax ? text[..charsMax] : text;
}

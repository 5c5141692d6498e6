using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>Works out when a record is due, and when it expires (Q14 and Q27 in docs/internals/queues.md). Pure.</summary>
internal static class RecordTimes
{
    /// <summary>The end of the year 9999.</summary>
    public const long TimeMsMax = 253_402_300_799_999;

    public static bool AreNeededBy(QueueConfig config) => config.Schedules || config.ObeysExpiry || config.TtlMs is not null;

    /// <summary>Adds the times to a scanned record, or the failure of a header that cannot be read.</summary>
    public static ScannedRecord AddTo(ScannedRecord scanned, in LogRecord record, QueueConfig config)
    {
        long dueMs = 0;
        if (config.Schedules && record.Headers.TryGet(DeliverAtHeader.KeyUtf8, out ReadOnlyMemory<byte>? due)
            && !DeliverAtHeader.TryParse(due.GetValueOrDefault().Span, out dueMs))
        {
            return scanned with { DueMs = ScannedRecord.InvalidSchedule, Failure = Unreadable(DeliverAtHeader.Key, due) };
        }

        // A record without a timestamp or a schedule has no time from which to count.
        long? expiresMs = record.TimestampMs < 0 && dueMs == 0 ? null : Math.Clamp(record.TimestampMs, dueMs, TimeMsMax) + config.TtlMs;
        if ((config.ObeysExpiry || expiresMs is not null) && record.Headers.TryGet(ExpiresAtHeader.KeyUtf8, out ReadOnlyMemory<byte>? text))
        {
            if (ExpiresAtHeader.IsNever(text.GetValueOrDefault().Span))
            {
                expiresMs = null;
            }
            else if (config.ObeysExpiry && ExpiresAtHeader.TryParse(text.GetValueOrDefault().Span, out long ownMs))
            {
                expiresMs = Math.Min(ownMs, expiresMs ?? ownMs);
            }
            else if (config.ObeysExpiry)
            {
                return scanned with { DueMs = dueMs, Failure = Unreadable(ExpiresAtHeader.Key, text) };
            }
        }

        return scanned with { DueMs = dueMs, ExpiresMs = expiresMs is { } ms ? Math.Clamp(ms, 1, TimeMsMax) : 0 };
    }

    private static FailureReason Unreadable(string header, ReadOnlyMemory<byte>? value) => new(
        "InvalidHeader",
        $"the header {header} is {ShownValue.Of(Encoding.UTF8.GetString(value.GetValueOrDefault().Span))}; "
        + $"allowed: {DeliverAtHeader.Allowed}",
        "");
}

using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Reports the wait for a fetch response to metrics, and to traces if it has records.</summary>
internal static class ReceiveSpan
{
    /// <summary>Called before the parts are queued, because their buffers may be released at any time after that.</summary>
    public static void Report(BrokerCalls calls, string server, List<FetchedPart> parts, long begin)
    {
        if (parts.Count > 0 && (SdkTelemetry.OperationSeconds.Enabled || SdkTelemetry.Source.HasListeners()))
        {
            SdkTelemetry.Report(
                calls.Log, (calls.Options, server, parts, begin), static s => Measure(s.Options, s.server, s.parts, s.begin));
        }
    }

    private static void Measure(LogBrokerClientOptions options, string server, List<FetchedPart> parts, long begin)
    {
        TimeSpan duration = options.TimeProvider.GetElapsedTime(begin);
        SdkTelemetry.OperationSeconds.Record(
            duration.TotalSeconds, SdkTelemetry.Tags("fetch", "receive", parts[0].Topic, parts[0].Partition, server));
        if (SdkTelemetry.Source.HasListeners())
        {
            Emit(server, parts, options.TimeProvider.GetUtcNow(), duration, options.ClientId);
        }
    }

    private static void Emit(string server, List<FetchedPart> parts, DateTimeOffset end, TimeSpan duration, string clientId)
    {
        FetchedPart? first = null;
        long records = 0;
        foreach (FetchedPart part in parts)
        {
            long count = CountRecords(part.Batches.Span);
            if (count > 0)
            {
                first = first ?? part;
            }

            records += count;
        }

        if (first is null)
        {
            return;
        }

        using Activity? span = SdkTelemetry.Source.CreateActivity(
            "receive " + first.Topic,
            ActivityKind.Client,
            default(ActivityContext),
            SdkTelemetry.Tags("fetch", "receive", first.Topic, first.Partition, server));
        if (span is null)
        {
            return;
        }

        span.SetStartTime((end - duration).UtcDateTime);
        span.Start();
        span.SetTag("messaging.client.id", clientId);
        span.SetTag("messaging.batch.message_count", records);
        span.SetEndTime(end.UtcDateTime);
    }

    /// <summary>Counts from the batch headers only. It stops at a malformed batch, which the reader reports.</summary>
    private static long CountRecords(ReadOnlySpan<byte> rest)
    {
        long records = 0;
        while (!rest.IsEmpty && RecordBatch.TryParse(rest, int.MaxValue, out RecordBatch batch) == BatchFault.None)
        {
            if (!batch.IsControl)
            {
                records += batch.RecordsCount;
            }

            rest = rest[batch.TotalBytes..];
        }

        return records;
    }
}

using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>W3C trace context in the headers of a record, under the names that OpenTelemetry's Kafka clients use too.</summary>
internal static class TraceHeaders
{
    private const string Parent = "traceparent";
    private const string State = "tracestate";

    /// <summary>Adds the caller's trace context, unless there is no current span or the record already has a context.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static ProducerRecord AddTo(in ProducerRecord record)
    {
        IReadOnlyList<RecordHeader> headers = record.Headers ?? [];
        if (Activity.Current is not { IdFormat: ActivityIdFormat.W3C, Id: { } id } caller
            || headers.Count + 2 > Limits.HeadersPerRecordMax
            || headers.Any(static h => h.Key is Parent or State))
        {
            return record;
        }

        var parent = new RecordHeader(Parent, Encoding.ASCII.GetBytes(id));
        return record with
        {
            Headers = caller.TraceStateString is { Length: > 0 } state
                ? [.. headers, parent, new RecordHeader(State, Encoding.ASCII.GetBytes(state))]
                : [.. headers, parent],
        };
    }

    /// <summary>The span in which a record was produced; the default when its headers name none, or a malformed one.</summary>
    public static ActivityContext Read(IReadOnlyList<RecordHeader> headers) =>
        ActivityContext.TryParse(headers.GetText(Parent), headers.GetText(State), isRemote: true, out ActivityContext context)
            ? context
            : default;
}

using System.Diagnostics;

namespace LogBroker.Client;

/// <summary>The telemetry of one attempt at a record: its duration, and a span in the trace of the record's producer.</summary>
internal sealed class ProcessSpan
{
    /// <summary>OpenTelemetry's default limit.</summary>
    private const int LinksMax = 128;

    private readonly BrokerCalls _calls;
    private readonly long _begin;
    private TagList _tags;
    private Activity? _span;

    private ProcessSpan(BrokerCalls calls, TagList tags)
    {
        _calls = calls;
        _tags = tags;
        _begin = calls.Options.TimeProvider.GetTimestamp();
    }

    /// <summary>Returns null if there is no listener.</summary>
    public static ProcessSpan? Start(BrokerCalls calls, string group, in ConsumedRecord record, int attempt)
    {
        ProcessSpan? process = TryCreate(calls, group, record);
        if (process is not null)
        {
            SdkTelemetry.Report(
                calls.Log, (Process: process, Record: record, Attempt: attempt), static s => s.Process.Begin(s.Record, s.Attempt));
        }

        return process;
    }

    /// <summary>As <see cref="Start"/>. A batch has many producers, so its span links to theirs instead of having a parent.</summary>
    public static ProcessSpan? StartBatch(BrokerCalls calls, string group, ArraySegment<PendingRecord> batch)
    {
        ProcessSpan? process = TryCreate(calls, group, batch[0].Record);
        if (process is not null)
        {
            SdkTelemetry.Report(calls.Log, (Process: process, Batch: batch), static s => s.Process.BeginBatch(s.Batch));
        }

        return process;
    }

    public void End(Exception? error)
    {
        if (error is not null)
        {
            string type = error.GetType().ToString();
            _tags.Add("error.type", type);
            _span?.SetTag("error.type", type).SetStatus(ActivityStatusCode.Error, error.Message);
        }

        SdkTelemetry.Report(_calls.Log, this, static p => p._span?.Dispose());
        SdkTelemetry.Report(_calls.Log, this, static p => SdkTelemetry.ProcessSeconds.Record(
            p._calls.Options.TimeProvider.GetElapsedTime(p._begin).TotalSeconds, p._tags));
    }

    private static ProcessSpan? TryCreate(BrokerCalls calls, string group, in ConsumedRecord record) =>
        SdkTelemetry.Source.HasListeners() || SdkTelemetry.ProcessSeconds.Enabled
            ? new ProcessSpan(calls, SdkTelemetry.GroupTags("process", "process", group, record.Topic, record.Partition, null))
            : null;

    private void BeginBatch(ArraySegment<PendingRecord> batch)
    {
        IEnumerable<ActivityLink> links = batch.Select(static pending => TraceHeaders.Read(pending.Record.Headers))
            .Where(static context => context != default).Distinct().Take(LinksMax).Select(static context => new ActivityLink(context));
        _span = SdkTelemetry.Source.StartActivity(
            "process " + batch[0].Record.Topic, ActivityKind.Consumer, parentContext: default, _tags, links);
        _span?.SetTag("messaging.client.id", _calls.Options.ClientId)
            .SetTag("messaging.logbroker.offset", batch[0].Offset)
            .SetTag("messaging.batch.message_count", batch.Count);
    }

    private void Begin(in ConsumedRecord record, int attempt)
    {
        _span = SdkTelemetry.Source.StartActivity(
            "process " + record.Topic, ActivityKind.Consumer, TraceHeaders.Read(record.Headers), _tags);
        _span?.SetTag("messaging.client.id", _calls.Options.ClientId)
            .SetTag("messaging.logbroker.offset", record.Offset)
            .SetTag("messaging.logbroker.attempt", attempt);
    }
}

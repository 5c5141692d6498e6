using System.Diagnostics;

namespace LogBroker.Client;

/// <summary>The telemetry of one attempt at a record: its duration, and a span in the trace of the record's producer.</summary>
internal sealed class ProcessSpan
{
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
        if (!SdkTelemetry.Source.HasListeners() && !SdkTelemetry.ProcessSeconds.Enabled)
        {
            return null;
        }

        var process = new ProcessSpan(calls, SdkTelemetry.GroupTags("process", "process", group, record.Topic, record.Partition, null));
        SdkTelemetry.Report(
            calls.Log, (Process: process, Record: record, Attempt: attempt), static s => s.Process.Begin(s.Record, s.Attempt));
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

    private void Begin(in ConsumedRecord record, int attempt)
    {
        _span = SdkTelemetry.Source.StartActivity(
            "process " + record.Topic, ActivityKind.Consumer, TraceHeaders.Read(record.Headers), _tags);
        _span?.SetTag("messaging.client.id", _calls.Options.ClientId)
            .SetTag("messaging.logbroker.offset", record.Offset)
            .SetTag("messaging.logbroker.attempt", attempt);
    }
}

using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The telemetry of one commit: its duration, and a span if there is a listener.</summary>
internal sealed class CommitSpan : IDisposable
{
    private readonly BrokerCalls _calls;
    private readonly string _group;
    private readonly long _begin;
    private Activity? _span;
    private string? _error;

    private CommitSpan(BrokerCalls calls, string group)
    {
        _calls = calls;
        _group = group;
        _begin = calls.Options.TimeProvider.GetTimestamp();
    }

    public static CommitSpan Start(BrokerCalls calls, string group, int partitions)
    {
        var commit = new CommitSpan(calls, group);
        SdkTelemetry.Report(calls.Log, (Commit: commit, Partitions: partitions), static s => s.Commit.Begin(s.Partitions));
        return commit;
    }

    public void Fail(LogBrokerException why)
    {
        _error = why.Reason == ErrorCode.None ? "UNREACHABLE" : ErrorCatalogue.Get(why.Reason).Reason;
        _span?.SetStatus(ActivityStatusCode.Error, why.Message);
        _span?.SetTag("error.type", _error);
    }

    public void Dispose()
    {
        SdkTelemetry.Report(_calls.Log, this, static c => c._span?.Dispose());
        SdkTelemetry.Report(_calls.Log, this, static c => c.Measure());
    }

    private void Begin(int partitions)
    {
        if (!SdkTelemetry.Source.HasListeners())
        {
            return;
        }

        _span = SdkTelemetry.Source.StartActivity(
            ActivityKind.Client, tags: SdkTelemetry.GroupTags("commit", "settle", _group), name: "commit " + _group);
        _span?.SetTag("messaging.client.id", _calls.Options.ClientId);
        _span?.SetTag("messaging.batch.message_count", partitions);
    }

    private void Measure()
    {
        if (SdkTelemetry.OperationSeconds.Enabled)
        {
            SdkTelemetry.OperationSeconds.Record(
                _calls.Options.TimeProvider.GetElapsedTime(_begin).TotalSeconds,
                SdkTelemetry.GroupTags("commit", "settle", _group, _error));
        }
    }
}

using System.Diagnostics;

namespace LogBroker.Client;

/// <summary>Counts batches in flight and reports their results to the log, telemetry and the next flush. Thread-safe.</summary>
internal sealed class BatchReports(ProducerCore core)
{
    private LogBrokerException? _firstFailureEver;
    private int _inFlight;

    public bool IsAnythingInFlight => Volatile.Read(ref _inFlight) > 0;

    /// <summary>The first failure of any record, even of one with a delivery callback or task.</summary>
    public LogBrokerException? FirstFailureEver => Volatile.Read(ref _firstFailureEver);

    public void OnFirstSent() => Interlocked.Increment(ref _inFlight);

    /// <summary>Called when a batch completes, before its listeners are notified.</summary>
    public void OnCompleted(OutgoingBatch batch)
    {
        if (batch.Attempts > 0)
        {
            Interlocked.Decrement(ref _inFlight);
        }

        if (batch.Failure is { } failure)
        {
            LogEvents.BatchFailed(core.Log, batch.Owner.Topic, batch.Owner.Partition, batch.Records, failure.Message);
            KeepForFlush(failure, batch.UnobservedRecords);
        }

        if (batch.Records > 0)
        {
            SdkTelemetry.Report(core.Log, (Self: this, Batch: batch), static s => s.Self.Measure(s.Batch));
        }
    }

    /// <summary>Called when some records of a batch were rejected and the others continue without them.</summary>
    public void OnRecordsRejected(OutgoingBatch batch, int records, int unobserved, LogBrokerException failure)
    {
        LogEvents.BatchFailed(core.Log, batch.Owner.Topic, batch.Owner.Partition, records, failure.Message);
        KeepForFlush(failure, unobserved);
        SdkTelemetry.Report(core.Log, (Batch: batch, Records: records, failure.Reason), static s => SdkTelemetry.SentMessages.Add(
            s.Records,
            SdkTelemetry.Tags("send", "send", s.Batch.Owner.Topic, s.Batch.Owner.Partition, s.Batch.Server, s.Reason.ToString())));
    }

    private void KeepForFlush(LogBrokerException failure, int unobserved)
    {
        Interlocked.CompareExchange(ref _firstFailureEver, failure, null);
        if (unobserved > 0)
        {
            core.FlushFailures.Add(failure, unobserved);
        }
    }

    private void Measure(OutgoingBatch batch)
    {
        string? error = batch.Failure is null ? null : batch.Failure.Reason.ToString();
        if (SdkTelemetry.SentMessages.Enabled || SdkTelemetry.OperationSeconds.Enabled)
        {
            TagList tags = SdkTelemetry.Tags("send", "send", batch.Owner.Topic, batch.Owner.Partition, batch.Server, error);
            SdkTelemetry.SentMessages.Add(batch.Records, tags);
            if (batch.SentAt != 0)
            {
                SdkTelemetry.OperationSeconds.Record(core.Elapsed(batch.SentAt).TotalSeconds, tags);
            }
        }

        if (SdkTelemetry.Source.HasListeners())
        {
            SendSpan.Emit(batch, core.Clock.GetUtcNow(), core.Elapsed(batch.OpenedAt), core.ClientId, error);
        }
    }
}

namespace LogBroker.Client;

/// <summary>
/// The failures of the records that one owner has enqueued on a producer: a view from <see cref="Producer.CreateFlushScope"/>, or one call
/// of a handler. Guarded by the lock of <see cref="FlushFailures"/>.
/// </summary>
/// <param name="parent">The scope that this one was created from, through which its records pass too; or null.</param>
internal sealed class FlushScope(FlushScope? parent)
{
    public FlushScope? Parent => parent;

    /// <summary>True if its flush also throws for what a flush of the producer would, except for the records of other scopes.</summary>
    public bool ReplacesProducer { get; init; }

    public FailureCounter Failures { get; } = new();

    /// <summary>The failures since its last flush.</summary>
    public List<FailedRecords> Unreported { get; } = [];

    /// <summary>As <see cref="FailureCounter.ReportAfter"/>, and see <see cref="FailedRecords.OnReported"/>.</summary>
    public FailureSummary ReportAfter(long known, HandlerScope? flushingCall)
    {
        foreach (FailedRecords records in Unreported)
        {
            records.OnReported(flushingCall);
        }

        Unreported.Clear();
        return Failures.ReportAfter(known);
    }
}

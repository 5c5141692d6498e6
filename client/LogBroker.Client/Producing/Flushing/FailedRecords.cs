namespace LogBroker.Client;

/// <summary>
/// Records that have failed for one reason, and that were enqueued through the same scope and in the same call of a handler. Guarded by the
/// lock of <see cref="FlushFailures"/>.
/// </summary>
/// <param name="cause">The failure of the first one.</param>
/// <param name="scope">Their scope, or null.</param>
/// <param name="call">Their call, or null.</param>
/// <param name="countedIn">Where the producer's own flush finds them; null for the records of a call, whose attempt reports them.</param>
internal sealed class FailedRecords(LogBrokerException cause, FlushScope? scope, HandlerScope? call, UnreportedFailures? countedIn)
{
    private long _count;
    private bool _isReported;

    public FailureSummary Unreported => _isReported ? default : new FailureSummary(_count, cause);

    /// <summary>True if a further record shares their reason and owners, and no flush has reported them.</summary>
    public bool Matches(LogBrokerException failure, FlushScope? itsScope, HandlerScope? itsCall) =>
        !_isReported && countedIn is not { IsTaken: true } && failure.Reason == cause.Reason && itsScope == scope && itsCall == call;

    public void AddOne()
    {
        _count++;
        countedIn?.Add(cause, 1);
    }

    /// <summary>Notes an owner's flush. For the records of a call, only a flush in that call counts.</summary>
    public void OnReported(HandlerScope? flushingCall)
    {
        if (!_isReported && (call is null || call == flushingCall))
        {
            _isReported = true;
            countedIn?.Add(cause, -_count);
        }
    }
}

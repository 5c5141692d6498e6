namespace LogBroker.Client;

/// <summary>
/// Records that have failed for one reason, and that were enqueued through the same scope and in the same call of a handler. Guarded by the
/// lock of <see cref="FlushFailures"/>.
/// </summary>
internal sealed class FailedRecords(LogBrokerException cause, FlushScope? scope, HandlerScope? call)
{
    private UnreportedFailures? _countedIn;
    private long _count;
    private bool _isReported;

    /// <summary>True if a further record shares their reason and owners, and no flush has reported them.</summary>
    public bool Matches(LogBrokerException failure, FlushScope? itsScope, HandlerScope? itsCall) =>
        !_isReported && _countedIn is not { IsTaken: true } && failure.Reason == cause.Reason && itsScope == scope && itsCall == call;

    public void AddOne()
    {
        _count++;
        _countedIn?.Add(cause, 1);
    }

    /// <summary>Passes them to the producer's own flush, unless that has happened or an owner has reported them.</summary>
    public void CountIn(UnreportedFailures unreported)
    {
        if (!_isReported && _countedIn is null)
        {
            _countedIn = unreported;
            unreported.Add(cause, _count);
        }
    }

    public void OnReportedByOwner()
    {
        if (!_isReported)
        {
            _isReported = true;
            _countedIn?.Add(cause, -_count);
        }
    }
}

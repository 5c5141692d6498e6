using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Counts by reason the failed records that their scopes have not reported. It refers to no scope, so one that is never flushed leaves no
/// memory behind. Guarded by the lock of <see cref="FlushFailures"/>.
/// </summary>
internal sealed class UnreportedFailures
{
    private readonly Dictionary<ErrorCode, FailureSummary> _byReason = [];

    public bool IsEmpty => _byReason.Count == 0;

    /// <summary>True once the producer's flush has taken the failures. Later changes have no effect.</summary>
    public bool IsTaken { get; private set; }

    /// <summary>A negative number removes records.</summary>
    public void Add(LogBrokerException cause, long records)
    {
        FailureSummary sum = _byReason.GetValueOrDefault(cause.Reason) + new FailureSummary(records, cause);
        if (sum.Records == 0)
        {
            _byReason.Remove(cause.Reason);
        }
        else
        {
            _byReason[cause.Reason] = sum;
        }
    }

    public void MoveTo(FailureCounter counter)
    {
        IsTaken = true;
        foreach (FailureSummary failures in _byReason.Values)
        {
            counter.Add(failures.Cause!, failures.Records);
        }
    }
}

namespace LogBroker.Client;

/// <summary>
/// Numbers failed records, so that a flush can report those after a number that it has noted. Guarded by the lock of
/// <see cref="FlushFailures"/>.
/// </summary>
internal sealed class FailureCounter
{
    private long _failed;
    private LogBrokerException? _firstUnreported;
    private LogBrokerException? _lastUnknown;
    private long _lastUnknownNumber;

    /// <summary>May be read without the lock.</summary>
    public long Failed => Volatile.Read(ref _failed);

    public long Reported { get; private set; }

    public void Add(LogBrokerException failure, long records)
    {
        if (_failed == Reported)
        {
            _firstUnreported = failure;
        }

        Volatile.Write(ref _failed, _failed + records);
        if (failure is OutcomeUnknownException)
        {
            _lastUnknown = failure;
            _lastUnknownNumber = _failed;
        }
    }

    /// <summary>Marks all failures as reported, and returns those after the first <paramref name="known"/> ones.</summary>
    public FailureSummary ReportAfter(long known)
    {
        Reported = _failed;

        // Any other exception than an unknown outcome would say that none of the records was written.
        return _failed > known ? new(_failed - known, _lastUnknownNumber > known ? _lastUnknown : _firstUnreported) : default;
    }
}

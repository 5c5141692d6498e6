namespace LogBroker.Storage;

/// <summary>
/// Ends the process because a write or sync failed, or a thread met a bug: the state is unknown, and nothing may be acknowledged any more.
/// Thread-safe. In production the call does not return; in tests it records.
/// </summary>
public interface IFatalFailure
{
    /// <summary>Reports the failure and ends the process. If it does return, the caller must throw and do nothing else.</summary>
    void Fail(string what, Exception cause);
}

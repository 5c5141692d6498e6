using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>Records a fatal failure instead of ending the process.</summary>
public sealed class RecordedFailure : IFatalFailure
{
    private Exception? _cause;

    /// <summary>The first failure, or null.</summary>
    public Exception? Cause => Volatile.Read(ref _cause);

    public void Fail(string what, Exception cause) => Interlocked.CompareExchange(ref _cause, cause, null);
}

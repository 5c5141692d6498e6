namespace LogBroker.Server.Peers;

/// <summary>
/// Limits the memory of the log entries that a node has received and not yet appended. Over the limit, a link that brought entries stops
/// reading, and HTTP/2's flow control holds its leader back. Heartbeats arrive on other links. Thread-safe.
/// </summary>
internal sealed class ReceiveBudget(long bytesMax)
{
    private readonly Lock _lock = new();
    private long _bytes;
    private TaskCompletionSource? _capacity;

    /// <summary>An eighth of the memory that the process may use.</summary>
    public static long BytesMaxDefault => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>Null within the limit; otherwise completes when the entries are within it again.</summary>
    public Task? Capacity => Volatile.Read(ref _capacity)?.Task;

    public void Add(int bytes)
    {
        lock (_lock)
        {
            _bytes += bytes;
            if (_bytes > bytesMax)
            {
                _capacity ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    public void Return(int bytes)
    {
        lock (_lock)
        {
            _bytes -= bytes;
            if (_bytes <= bytesMax)
            {
                _capacity?.SetResult();
                _capacity = null;
            }
        }
    }
}

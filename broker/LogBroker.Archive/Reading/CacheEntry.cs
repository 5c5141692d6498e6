using System.Runtime.ExceptionServices;

namespace LogBroker.Archive;

/// <summary>Something that is loaded from the store once for all readers. Once it is done, it has either a value or a failure.</summary>
internal sealed class CacheEntry<T>
    where T : class
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Done => _done.Task;

    public T? Value { get; private set; }

    public Exception? Failure { get; private set; }

    public long UsedMs { get; set; }

    /// <summary>Loads the value, and sets the result under the lock of the entry's cache.</summary>
    public async Task Fill(ArchiveNode node, object cacheLock, Func<Task<T>> load)
    {
        T? value = null;
        Exception? failure = null;
        try
        {
            value = await load();
        }
        catch (Exception e) when (node.IsExpected(e))
        {
            failure = e;
        }

        lock (cacheLock)
        {
            Value = value;
            Failure = failure;
            UsedMs = node.NowMs;
        }

        _done.SetResult();
    }

    /// <summary>Returns the value of an entry that is done, or throws its failure.</summary>
    public T ValueOrThrow()
    {
        if (Failure is not null)
        {
            ExceptionDispatchInfo.Throw(Failure);
        }

        return Value!;
    }
}

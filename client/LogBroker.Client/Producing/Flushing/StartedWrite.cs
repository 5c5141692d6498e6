using System.Threading.Tasks.Sources;

namespace LogBroker.Client;

/// <summary>
/// The task of a write that a handler's call has started. The attempt waits for it, and fails with it unless the call has read its result.
/// </summary>
internal sealed class StartedWrite : IValueTaskSource<ProduceReceipt>, IValueTaskSource
{
    private readonly HandlerScope _call;
    private readonly Task<ProduceReceipt> _task;
    private Exception? _failure;
    private volatile bool _isObserved;

    private StartedWrite(HandlerScope call, ValueTask<ProduceReceipt> write)
    {
        _call = call;
        _task = WaitAsync(write);
    }

    public Exception? UnobservedFailure => _isObserved ? null : _failure;

    /// <summary>Gives a write to the running call, if there is one. The application must get the returned task itself.</summary>
    public static ValueTask<ProduceReceipt> Track(ValueTask<ProduceReceipt> write) =>
        !write.IsCompletedSuccessfully && HandlerScope.AddPendingToCurrent() is { } call ? new(new StartedWrite(call, write), 0) : write;

    /// <inheritdoc cref="Track(ValueTask{ProduceReceipt})"/>
    public static ValueTask Track(ValueTask write) => !write.IsCompletedSuccessfully && HandlerScope.AddPendingToCurrent() is { } call
        ? new(new StartedWrite(call, WithoutReceiptAsync(write)), 0)
        : write;

    public static async ValueTask<ProduceReceipt> WithoutReceiptAsync(ValueTask enqueued)
    {
        await enqueued.ConfigureAwait(false);
        return default;
    }

    public ProduceReceipt GetResult(short token)
    {
        if (_call.IsRunning)
        {
            _isObserved = true;
        }

        return _task.GetAwaiter().GetResult();
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _task.Status switch
    {
        TaskStatus.RanToCompletion => ValueTaskSourceStatus.Succeeded,
        TaskStatus.Faulted => ValueTaskSourceStatus.Faulted,
        TaskStatus.Canceled => ValueTaskSourceStatus.Canceled,
        _ => ValueTaskSourceStatus.Pending,
    };

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        var awaiter = _task.ConfigureAwait((flags & ValueTaskSourceOnCompletedFlags.UseSchedulingContext) != 0).GetAwaiter();
        if ((flags & ValueTaskSourceOnCompletedFlags.FlowExecutionContext) != 0)
        {
            awaiter.OnCompleted(() => continuation(state));
        }
        else
        {
            awaiter.UnsafeOnCompleted(() => continuation(state));
        }
    }

    private async Task<ProduceReceipt> WaitAsync(ValueTask<ProduceReceipt> write)
    {
        try
        {
            return await write.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _failure = e;
            _call.AddFailed(this);
            throw;
        }
        finally
        {
            _call.RemovePending();
        }
    }
}

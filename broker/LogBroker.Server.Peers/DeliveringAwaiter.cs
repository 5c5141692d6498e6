using System.Runtime.CompilerServices;
using LogBroker.Storage;

namespace LogBroker.Server.Peers;

/// <summary>
/// Awaits a link's next frame. If none has arrived, it suspends the reader first, and then delivers the thread's <see cref="Wakeups"/>. So
/// the thread may poll a replica itself: should that wait for the disk, another thread reads the next heartbeat.
/// </summary>
internal readonly struct DeliveringAwaiter(ValueTask<bool> next) : ICriticalNotifyCompletion
{
    public bool IsCompleted => next.IsCompleted;

    public DeliveringAwaiter GetAwaiter() => this;

    public bool GetResult() => next.GetAwaiter().GetResult();

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation)
    {
        next.GetAwaiter().UnsafeOnCompleted(continuation);
        Wakeups.Deliver(mayBlock: true);
    }
}

using System.Runtime.CompilerServices;

namespace LogBroker.Client;

/// <summary>Lets up to <see cref="HandlerOptions.Concurrency"/> calls run, and none start during a pause. Thread-safe.</summary>
internal sealed class HandlerSlots(HandlerOptions options)
{
    private readonly SemaphoreSlim _slots = new(options.Concurrency);

    /// <summary>True if a further record could be handled now.</summary>
    public bool HasFree => _slots.CurrentCount > 0 && !options.IsPaused;

    /// <exception cref="OperationCanceledException">The partition's work is aborted, or it closes during a pause.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask EnterAsync(PartitionWork work)
    {
        await _slots.WaitAsync(work.Aborted).ConfigureAwait(false);
        while (options.Control is { IsPaused: true } control)
        {
            Exit();
            await control.Resumed.WaitAsync(work.Closing).ConfigureAwait(false);
            await _slots.WaitAsync(work.Aborted).ConfigureAwait(false);
        }
    }

    public void Exit() => _slots.Release();
}

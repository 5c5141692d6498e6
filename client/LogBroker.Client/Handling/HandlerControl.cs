namespace LogBroker.Client;

/// <summary>
/// Pauses and resumes the handlers that have it as their <see cref="HandlerOptions.Control"/>. A paused member stays in its group, and
/// keeps its partitions. A paused worker of a queue gives its unstarted records back. Thread-safe.
/// </summary>
public sealed class HandlerControl
{
    private TaskCompletionSource? _resumed;

    /// <summary>True between <see cref="Pause"/> and <see cref="Resume"/>.</summary>
    public bool IsPaused => Volatile.Read(ref _resumed) is not null;

    internal Task Resumed => Volatile.Read(ref _resumed)?.Task ?? Task.CompletedTask;

    /// <summary>Starts no more attempts, also in partitions that are assigned later. Running ones finish, and are committed.</summary>
    public void Pause() => Interlocked.CompareExchange(ref _resumed, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

    /// <summary>Ends the pause, however often <see cref="Pause"/> was called.</summary>
    public void Resume() => Interlocked.Exchange(ref _resumed, null)?.SetResult();
}

namespace LogBroker.Client;

/// <summary>A record's first call, made before the earlier records of its key are finished. Thread-safe.</summary>
internal sealed class EarlyCall
{
    private readonly TaskCompletionSource<bool> _earlierOutput = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<EndedCall?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>True when the earlier records are finished, and false when an attempt at one of them has failed.</summary>
    public Task<bool> EarlierOutput => _earlierOutput.Task;

    /// <summary>The call, whose attempt is still open; null if the handler was not called.</summary>
    public Task<EndedCall?> Ended => _ended.Task;

    public bool IsDiscarded => EarlierOutput is { IsCompleted: true, Result: false };

    public void Confirm() => _earlierOutput.SetResult(true);

    public void Discard() => _earlierOutput.SetResult(false);

    public void End(EndedCall? call) => _ended.SetResult(call);
}

namespace LogBroker.Client;

/// <summary>A call of a handler that has returned or thrown. Its attempt lasts until the records that it started are written.</summary>
internal readonly struct EndedCall
{
    private readonly AttemptFailure? _failure;
    private readonly HandlerScope? _records;

    /// <summary>A call that has failed. Its records no longer matter, because it is repeated or becomes a dead letter.</summary>
    public EndedCall(AttemptFailure failure) => _failure = failure;

    public EndedCall(HandlerScope records) => _records = records;

    public ProcessSpan? Span { get; init; }

    /// <summary>False if it has thrown.</summary>
    public bool HasReturned => _records is not null;

    public bool HasPendingRecords => _records is { Completed.IsCompleted: false };

    /// <summary>Ends the attempt. Returns its failure, or null if the call returned and its records are written. Never throws.</summary>
    public ValueTask<AttemptFailure?> EndAttemptAsync(CancellationToken abort) =>
        HasPendingRecords ? WaitForRecordsAsync(abort) : new(End(_failure ?? FailureOfRecords()));

    private async ValueTask<AttemptFailure?> WaitForRecordsAsync(CancellationToken abort)
    {
        await _records!.Completed.WaitAsync(abort).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return End(HasPendingRecords ? new AttemptFailure(new OperationCanceledException(abort), IsUnreadable: false) : FailureOfRecords());
    }

    private AttemptFailure? FailureOfRecords() => _records?.FindFailure() is { } error ? new(error, IsUnreadable: false) : null;

    private AttemptFailure? End(AttemptFailure? failure)
    {
        Span?.End(failure?.Error);
        return failure;
    }
}

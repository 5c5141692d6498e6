namespace LogBroker.Replication;

/// <summary>The result of one batch that the broker itself produces, as a task.</summary>
public sealed class AwaitableProduce : IProduceCallback
{
    private readonly TaskCompletionSource<ProduceOutcome> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<ProduceOutcome> Done => _done.Task;

    public void Completed(ulong correlationId, in ProduceOutcome outcome) => _done.SetResult(outcome);
}

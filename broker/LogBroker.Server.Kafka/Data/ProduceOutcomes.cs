using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

/// <summary>The results of the batches of one request. Each is set once, from any thread.</summary>
internal sealed class ProduceOutcomes
{
    private readonly ProduceOutcome[] _outcomes;
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _left;

    public ProduceOutcomes(int batches)
    {
        _outcomes = new ProduceOutcome[batches];
        _left = batches;
        if (batches == 0)
        {
            _done.SetResult();
        }
    }

    /// <summary>How many batches there are.</summary>
    public int Count => _outcomes.Length;

    /// <summary>Completes when every batch has its result.</summary>
    public Task Done => _done.Task;

    /// <summary>The outcome of a batch, when it is known.</summary>
    public ref readonly ProduceOutcome this[int batch] => ref _outcomes[batch];

    /// <summary>Sets the outcome of a batch.</summary>
    public void Set(int batch, in ProduceOutcome outcome)
    {
        _outcomes[batch] = outcome;
        if (Interlocked.Decrement(ref _left) == 0)
        {
            _done.SetResult();
        }
    }

    /// <summary>Rejects a batch without submitting it to the broker.</summary>
    public void Refuse(int batch, BrokerError error) => Set(batch, ProduceOutcome.Of(error));
}

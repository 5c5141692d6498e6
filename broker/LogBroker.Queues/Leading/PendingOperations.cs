using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// The requests that change one partition of a queue, from their arrival until their commit. They are applied in order, once the state is
/// loaded and while the next write has space. Used only from the partition's loop.
/// </summary>
internal sealed class PendingOperations
{
    private readonly Queue<Operation> _unapplied = new();
    private readonly List<Operation> _unwritten = [];
    private readonly List<Operation> _inFlight = [];

    /// <summary>No request times out before this.</summary>
    public long DeadlineMs { get; private set; } = long.MaxValue;

    /// <param name="tryApply">Makes the change; returns false to be called again for the next write.</param>
    /// <param name="done">Called once: with null after the commit, or with the reason why that is not confirmed.</param>
    /// <param name="deadlineMs">When it times out, in monotonic time.</param>
    public void Add(Func<QueueMachine, bool> tryApply, Action<BrokerError?> done, long deadlineMs = long.MaxValue)
    {
        _unapplied.Enqueue(new Operation(tryApply, deadlineMs) { Done = done });
        DeadlineMs = Math.Min(DeadlineMs, deadlineMs);
    }

    public void Apply(QueueMachine machine)
    {
        while (!machine.State.IsWriteFull && _unapplied.TryPeek(out Operation? next) && next.TryApply(machine))
        {
            _unwritten.Add(_unapplied.Dequeue());
            machine.State.RequestWrite(); // even without a change, because the commit proves that no other leader has taken over
        }
    }

    public void OnWriteStarted()
    {
        _inFlight.AddRange(_unwritten);
        _unwritten.Clear();
    }

    public void OnCommitted()
    {
        foreach (var operation in _inFlight)
        {
            operation.Done?.Invoke(null);
        }

        _inFlight.Clear();
    }

    /// <summary>Fails and forgets the requests whose deadline is at or before a time.</summary>
    public void Fail(long untilMs, BrokerError error)
    {
        DeadlineMs = long.MaxValue;
        foreach (Operation operation in _inFlight.Concat(_unwritten).Concat(_unapplied))
        {
            if (operation.DeadlineMs > untilMs)
            {
                DeadlineMs = Math.Min(DeadlineMs, operation.DeadlineMs);
                continue;
            }

            operation.Done?.Invoke(error);
            operation.Done = null;
        }

        _unwritten.RemoveAll(static operation => operation.Done is null);
        _unapplied.Keep(static operation => operation.Done is not null);
    }

    private sealed record Operation(Func<QueueMachine, bool> TryApply, long DeadlineMs)
    {
        public Action<BrokerError?>? Done { get; set; }
    }
}

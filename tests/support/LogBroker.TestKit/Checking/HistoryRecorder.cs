namespace LogBroker.TestKit;

/// <summary>
/// Records a history from many threads, ordered by one lock. Thread-safe, but read <see cref="History"/> only after all recording has
/// stopped.
/// </summary>
public sealed class HistoryRecorder
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly History _history = new();
    private int _processes;

    /// <summary>Begins a history.</summary>
    public HistoryRecorder(TimeProvider time)
    {
        _time = time;
        _startedAt = time.GetTimestamp();
    }

    /// <summary>The recorded history. Read it only after all recording has stopped.</summary>
    public History History => _history;

    /// <summary>Nanoseconds since the history began.</summary>
    public long ElapsedNs => _time.GetElapsedTime(_startedAt).Ticks * 100;

    /// <summary>The number of a new process.</summary>
    public int NewProcess() => Interlocked.Increment(ref _processes) - 1;

    /// <inheritdoc cref="TestKit.History.Invoke"/>
    public int Invoke(int process, OpAction action, params ReadOnlySpan<PlacedRecord> records)
    {
        lock (_gate)
        {
            return _history.Invoke(process, action, ElapsedNs, records);
        }
    }

    /// <inheritdoc cref="TestKit.History.Complete"/>
    public void Complete(int invocation, OpType type, params ReadOnlySpan<PlacedRecord> records)
    {
        lock (_gate)
        {
            _history.Complete(invocation, type, ElapsedNs, records);
        }
    }

    /// <summary>Records an instantaneous event.</summary>
    public void Mark(int process, OpAction action, params ReadOnlySpan<PlacedRecord> records)
    {
        lock (_gate)
        {
            _history.Mark(process, action, ElapsedNs, records);
        }
    }

    /// <summary>Records a fault, its end, or the start of the fault-free phase.</summary>
    public void Mark(OpAction action, string note)
    {
        lock (_gate)
        {
            _history.Mark(History.NoProcess, action, ElapsedNs, note);
        }
    }
}

using System.Runtime.ExceptionServices;

namespace LogBroker.Storage;

/// <summary>
/// Runs the writes and syncs of the state store one at a time, because RocksDB must not sync after a write that met a full disk. The
/// writes that arrive during a sync all run before the next one, and share it. Thread-safe.
/// </summary>
/// <param name="sync">Makes all writes so far durable.</param>
internal sealed class StateGroupCommit(Action sync)
{
    private readonly object _gate = new();

    // Counts of writes. All but _arrived are guarded by _gate.
    private long _arrived;
    private long _written;
    private long _durable;

    private ExceptionDispatchInfo? _failure;

    /// <summary>The writes that have not started yet.</summary>
    public long Waiting => Volatile.Read(ref _arrived) - Volatile.Read(ref _written);

    /// <summary>Runs a write. After a failed write or sync, every call that is not durable yet throws the same exception.</summary>
    public void Run(Action write, bool waitsForSync)
    {
        Interlocked.Increment(ref _arrived);
        lock (_gate)
        {
            long number = ++_written;
            Monitor.PulseAll(_gate); // earlier writers wait for this write before they sync
            RunUnlessFailed(write);
            if (waitsForSync)
            {
                MakeDurable(number);
            }
        }
    }

    private void MakeDurable(long number)
    {
        long groupEnd = Volatile.Read(ref _arrived); // later arrivals could put the sync off forever
        while (_written < groupEnd && _durable < number)
        {
            Monitor.Wait(_gate);
        }

        if (_durable < number)
        {
            RunUnlessFailed(sync);
            _durable = _written;
        }
    }

    /// <summary>A second sync could succeed without writing what the first one lost.</summary>
    private void RunUnlessFailed(Action step)
    {
        _failure?.Throw();
        try
        {
            step();
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
            throw;
        }
    }
}

namespace LogBroker.Archive;

/// <summary>
/// Background work on the store. It runs in steps, one at a time, and pauses for longer after each failure; none ends the process (A17).
/// Thread-safe; a subclass's state belongs to its steps, except where it says otherwise. Rules: docs/internals/archive.md.
/// </summary>
public abstract class RepeatedWork(ArchiveNode node, string subject)
{
    private const int FirstPauseMs = 250;
    private const int PauseMsMax = 30_000;

    /// <summary>Earlier failures are not logged: the first ones are normal while a cluster starts.</summary>
    private const int FailuresLogged = 4;

    private readonly Lock _lock = new();
    private bool _isRunning;
    private bool _isWoken;
    private int _failures;
    private long _failedMs;
    private volatile Exception? _failure;
    private volatile bool _isClosed;

    /// <summary>Why the last step failed; null if it did not.</summary>
    internal Exception? Failure => _failure;

    protected ArchiveNode Node => node;

    protected bool IsClosed => _isClosed;

    /// <summary>Starts the work if it is due. Called by the tick thread.</summary>
    public void Tick()
    {
        bool isDue = IsDue();
        if (_failure is null ? isDue : node.NowMs - _failedMs >= Math.Min(PauseMsMax, (long)FirstPauseMs << Math.Min(_failures - 1, 10)))
        {
            Wake();
        }
    }

    /// <summary>Starts no further step.</summary>
    public virtual void Close() => _isClosed = true;

    /// <summary>Runs steps until nothing is left, now or after those that are running. It shortens the pause after a failure.</summary>
    internal void Wake()
    {
        lock (_lock)
        {
            _isWoken = true;
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        node.Env.Threads.Start(Run);
    }

    /// <summary>True if a step may have something to do. Called by the tick thread, so it must be cheap.</summary>
    protected abstract bool IsDue();

    /// <summary>Does some work, and returns true if more may be left.</summary>
    protected abstract Task<bool> Step();

    /// <summary>Called after each run of steps, with its failure if it had one.</summary>
    protected virtual void OnPaused(Exception? failure)
    {
    }

    private async Task Run()
    {
        while (TakeWake())
        {
            Exception? failure = null;
            try
            {
                bool mayRun = _failure is null || node.NowMs - _failedMs >= FirstPauseMs;
                while (mayRun && !_isClosed && await Step())
                {
                    _failure = null;
                    _failures = 0;
                }

                if (mayRun)
                {
                    _failure = null;
                    _failures = 0;
                }
            }
            catch (Exception e) when (node.IsExpected(e))
            {
                _failedMs = node.NowMs;
                _failures++;
                _failure = failure = e;
                if (_failures >= FailuresLogged && !_isClosed)
                {
                    node.Report(subject, e);
                }
            }

            OnPaused(failure);
        }
    }

    private bool TakeWake()
    {
        lock (_lock)
        {
            _isRunning = _isWoken;
            _isWoken = false;
            return _isRunning;
        }
    }
}

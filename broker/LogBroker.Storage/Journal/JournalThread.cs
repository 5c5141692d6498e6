using System.Diagnostics;

namespace LogBroker.Storage;

/// <summary>
/// Runs <see cref="Journal.Maintain"/> in the background. After each step it pauses for as long as the step took, so that group commits
/// have the disk for at least half of the time. It sleeps while the journal is empty. A failed write or sync ends the process.
/// </summary>
internal sealed class JournalThread : IDisposable
{
    private readonly Journal _journal;
    private readonly DiskPacer _pacer;
    private readonly IFatalFailure _fatal;
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread _thread;
    private volatile bool _isStopping;

    public JournalThread(Journal journal, DiskPacer pacer, IFatalFailure fatal)
    {
        _journal = journal;
        _pacer = pacer;
        _fatal = fatal;
        journal.NeedsMaintenance = () => _wake.Set();
        _thread = new Thread(Serve) { IsBackground = true, Name = "journal" };
        _thread.Start();
    }

    /// <summary>Waits for the running step. Call after the last group commit.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Set();
        _thread.Join();
        _journal.NeedsMaintenance = null;
        _wake.Dispose();
    }

    private void Serve()
    {
        try
        {
            while (!_isStopping)
            {
                long started = Stopwatch.GetTimestamp();
                TimeSpan pause = _journal.Maintain(_pacer);
                if (pause == TimeSpan.Zero && !_journal.IsNearlyFull)
                {
                    pause = Stopwatch.GetElapsedTime(started);
                }

                _ = _wake.WaitOne((int)Math.Ceiling(pause.TotalMilliseconds));
            }
        }
        catch (Exception e)
        {
            _fatal.Fail("journal thread", e);
        }
    }
}

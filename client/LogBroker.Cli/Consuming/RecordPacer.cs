namespace LogBroker.Cli;

/// <summary>
/// Enforces <c>--rate</c>: waits when ahead of schedule, and after a stall catches up by at most one second. Not thread-safe.
/// </summary>
internal sealed class RecordPacer(RecordRate rate, TimeProvider time)
{
    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(1);

    private long _startedAt = time.GetTimestamp();
    private long _records;

    /// <summary>Counts a record, and waits until it may be sent.</summary>
    public ValueTask WaitAsync(CancellationToken ct)
    {
        TimeSpan due = TimeSpan.FromSeconds(_records++ / rate.RecordsPerSecond);
        TimeSpan ahead = due - time.GetElapsedTime(_startedAt);
        if (ahead < -CatchUpMax)
        {
            _startedAt = time.GetTimestamp();
            _records = 1;
        }

        return ahead > DelayMin ? new ValueTask(Task.Delay(ahead, time, ct)) : ValueTask.CompletedTask;
    }
}

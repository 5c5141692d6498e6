namespace LogBroker.TestKit;

/// <summary>
/// The clock of one process. Monotonic time stands still during a suspension; the wall clock may jump. Timers fire in the process, in
/// order. Those that were due during a pause fire once when it resumes, and a suspension postpones them by its length. Not thread-safe.
/// </summary>
internal sealed class SimTime(SimProcess process, SimScheduler scheduler, Func<long> wallOffsetTicks) : TimeProvider
{
    public static readonly DateTimeOffset Begin = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => process.MonotonicTicks;

    public override DateTimeOffset GetUtcNow() => Begin.AddTicks(scheduler.NowTicks + wallOffsetTicks());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(process, scheduler, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class Timer(SimProcess process, SimScheduler scheduler, TimerCallback callback, object? state) : ITimer
    {
        private SimEvent? _due;
        private TimeSpan _period = Timeout.InfiniteTimeSpan;
        private long _dueTicks;
        private long _suspendedTicksWhenPlanned;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (_isDisposed)
            {
                return false;
            }

            _due?.Cancel();
            _period = period;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                Plan(scheduler.NowTicks + dueTime.Ticks);
            }

            return true;
        }

        public void Dispose()
        {
            _isDisposed = true;
            _due?.Cancel();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Plan(long dueTicks)
        {
            _dueTicks = dueTicks;
            _suspendedTicksWhenPlanned = process.SuspendedTicks;
            _due = scheduler.At(dueTicks, Fire);
        }

        private void Fire()
        {
            if (process.IsAlive)
            {
                process.Enter(Call);
            }
        }

        private void Call()
        {
            if (_isDisposed)
            {
                return;
            }

            if (process.SuspendedTicks > _suspendedTicksWhenPlanned)
            {
                Plan(_dueTicks + process.SuspendedTicks - _suspendedTicksWhenPlanned);
                return;
            }

            if (_period != Timeout.InfiniteTimeSpan && _period > TimeSpan.Zero)
            {
                Plan(scheduler.NowTicks + _period.Ticks);
            }

            callback(state);
        }
    }
}

using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>A fake clock that advances only while a call has a running timer, so that a slow machine adds nothing to its time.</summary>
internal sealed class CallClock : FakeTimeProvider
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly AsyncLocal<bool> _isInCall = new();
    private readonly ConcurrentQueue<CallTimer> _timers = new();

    public async Task<TimeSpan> MeasureAsync(Func<Task> call)
    {
        long began = GetTimestamp();
        _isInCall.Value = true;
        Task running = call();
        _isInCall.Value = false;
        await Wait.UntilAsync(() =>
        {
            if (!running.IsCompleted && _timers.Any(timer => timer.IsRunning))
            {
                Advance(Step);
            }

            return running.IsCompleted;
        });
        await running;
        return GetElapsedTime(began);
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (!_isInCall.Value)
        {
            return base.CreateTimer(callback, state, dueTime, period);
        }

        var timer = new CallTimer(this, base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period));
        timer.Change(dueTime, period);
        _timers.Enqueue(timer);
        return timer;
    }

    private sealed class CallTimer(TimeProvider clock, ITimer timer) : ITimer
    {
        private long _dueTicks;

        public bool IsRunning => Volatile.Read(ref _dueTicks) > clock.GetUtcNow().UtcTicks;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            bool isChanged = timer.Change(dueTime, period);
            Volatile.Write(ref _dueTicks, (clock.GetUtcNow() + dueTime).UtcTicks); // an infinite time is negative
            return isChanged;
        }

        public void Dispose()
        {
            Volatile.Write(ref _dueTicks, 0);
            timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

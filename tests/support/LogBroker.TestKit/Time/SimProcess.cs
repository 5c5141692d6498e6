using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// One run of a simulated process: its clock, timers and async continuations, all on the simulation's thread. Nothing runs after it dies,
/// and everything waits while it is paused. Not thread-safe.
/// </summary>
internal sealed class SimProcess(SimScheduler scheduler, Func<long> wallOffsetTicks) : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _posted = new();
    private readonly List<Action> _waiting = [];
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private bool _isInside;
    private Exception? _escaped;
    private long? _suspendedAtTicks;

    public bool IsAlive { get; private set; } = true;

    public bool IsPaused { get; private set; }

    /// <summary>Its monotonic time, which is the simulation's without the suspensions.</summary>
    public long MonotonicTicks => (_suspendedAtTicks ?? scheduler.NowTicks) - SuspendedTicks;

    /// <summary>The total length of the suspensions that have ended.</summary>
    public long SuspendedTicks { get; private set; }

    /// <summary>Called when there is something to run; the owner schedules a step.</summary>
    public Action? HasWork { get; set; }

    /// <summary>Called after each action with its unhandled exception, if any. Returns whether the process survives.</summary>
    public Func<Exception?, bool>? Left { get; set; }

    public TimeProvider Time => field ??= new SimTime(this, scheduler, wallOffsetTicks);

    /// <summary>Runs an action in this process. A pause delays the action, and a dead process drops it.</summary>
    public void Enter(Action action)
    {
        if (!IsAlive)
        {
            return;
        }

        if (IsPaused)
        {
            _waiting.Add(action);
            return;
        }

        Invariant.Require(!_isInside && Environment.CurrentManagedThreadId == _thread);
        SynchronizationContext? before = Current;
        SetSynchronizationContext(this);
        _isInside = true;
        try
        {
            action();
        }
        catch (Exception e)
        {
            _escaped ??= e;
        }
        finally
        {
            _isInside = false;
            SetSynchronizationContext(before);
        }

        Exception? escaped = _escaped;
        _escaped = null;
        if (Left?.Invoke(escaped) != false)
        {
            HasWork?.Invoke();
        }
    }

    /// <summary>Reports the exception of an asynchronous method that is not awaited. Call it inside the process.</summary>
    public void Escape(Exception exception) => _escaped ??= exception;

    /// <summary>Runs the oldest continuation; false when there is none. Inside the process.</summary>
    public bool RunPosted()
    {
        if (!_posted.TryDequeue(out (SendOrPostCallback Callback, object? State) next))
        {
            return false;
        }

        next.Callback(next.State);
        return true;
    }

    public void Pause() => IsPaused = true;

    /// <summary>Pauses the process and stops its monotonic clock, as when the machine sleeps. Its wall clock keeps running.</summary>
    public void Suspend()
    {
        IsPaused = true;
        _suspendedAtTicks ??= scheduler.NowTicks;
    }

    public void Resume()
    {
        SuspendedTicks = scheduler.NowTicks - MonotonicTicks;
        _suspendedAtTicks = null;
        IsPaused = false;
        Action[] waiting = [.. _waiting];
        _waiting.Clear();
        foreach (Action action in waiting)
        {
            scheduler.After(0, () => Enter(action));
        }

        HasWork?.Invoke();
    }

    public void Die()
    {
        IsAlive = false;
        _posted.Clear();
        _waiting.Clear();
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        Invariant.Require(Environment.CurrentManagedThreadId == _thread); // another thread would make runs differ
        if (IsAlive)
        {
            _posted.Enqueue((d, state));
            if (!_isInside)
            {
                HasWork?.Invoke();
            }
        }
    }

    public override void Send(SendOrPostCallback d, object? state) => throw new NotSupportedException();

    public override SynchronizationContext CreateCopy() => this;
}

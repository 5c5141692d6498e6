namespace LogBroker.Storage;

/// <summary>A thread or task that sleeps until it gets work.</summary>
public interface IWakeable
{
    /// <summary>True if its work can wait for the disk.</summary>
    bool MayBlock => false;

    /// <summary>Wakes it. A call without new work does no harm.</summary>
    /// <param name="mayRunInline">True if it may do a little work on the caller's thread instead. The caller then holds no lock.</param>
    void Wake(bool mayRunInline);
}

/// <summary>
/// Collects the wake-ups that a thread causes while it handles one read, one round of polls or one group commit, and delivers each once at
/// the end. The work then reaches the next thread together, or needs no other thread at all. All state belongs to the calling thread, so a
/// blocked thread delays only its own wake-ups.
/// </summary>
public static class Wakeups
{
    [ThreadStatic]
    private static List<IWakeable>? _pending;

    [ThreadStatic]
    private static bool _isDeferring;

    /// <summary>Wakes a target at the next <see cref="Deliver"/>, or at once if this thread is not deferring.</summary>
    public static void Wake(IWakeable target)
    {
        if (!_isDeferring)
        {
            target.Wake(mayRunInline: false);
            return;
        }

        List<IWakeable> pending = _pending ??= [];
        foreach (IWakeable known in pending)
        {
            if (known == target)
            {
                return;
            }
        }

        pending.Add(target);
    }

    /// <summary>Starts to collect. Call <see cref="Deliver"/> on every path, before this thread waits or awaits.</summary>
    public static void Defer() => _isDeferring = true;

    /// <summary>Stops collecting, and wakes the targets. Hold no lock.</summary>
    /// <param name="mayBlock">True if this thread may wait for the disk. It then does the work of a lone target that can, last.</param>
    public static void Deliver(bool mayBlock)
    {
        _isDeferring = false;
        if (_pending is not { Count: > 0 } pending)
        {
            return;
        }

        IWakeable? last = null;
        while (pending.Count > 0)
        {
            IWakeable target = pending[0];
            pending.RemoveAt(0);
            if (target.MayBlock && mayBlock && last is null)
            {
                last = target;
            }
            else
            {
                target.Wake(mayRunInline: !target.MayBlock);
            }
        }

        last?.Wake(mayRunInline: true);
    }
}

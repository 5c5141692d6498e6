using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Lets a caller poll an idle replica on its own thread. For a single small batch, waking the loop and being woken by it costs more than
/// the append. A poll may wait for the disk, so there is one guest at a time: the other threads of the pool go on serving heartbeats.
/// An exception out of a partition ends the process, as on a loop. Thread-safe.
/// </summary>
internal sealed class GuestPolls(IFatalFailure fatal) : IWorker
{
    private readonly Lock _guest = new();

    /// <summary>With one core the pool begins with one thread, which must not wait for the disk.</summary>
    private bool _isClosed = Environment.ProcessorCount == 1;

    /// <summary>Rises when a guest enters and when it leaves.</summary>
    private long _steps;

    /// <inheritdoc/>
    public bool HasWork => long.IsOddInteger(StepsDone);

    /// <inheritdoc/>
    public long StepsDone => Volatile.Read(ref _steps);

    /// <summary>Polls a replica once. False when another guest is here, or the replica is busy: then its loop must do it.</summary>
    public bool TryPoll(ReplicaTurns replica)
    {
        if (!_guest.TryEnter())
        {
            return false;
        }

        Volatile.Write(ref _steps, _steps + 1);
        try
        {
            return !_isClosed && replica.TryPollOnce();
        }
        catch (Exception e)
        {
            fatal.Fail("poll of a partition", e);
            throw;
        }
        finally
        {
            Volatile.Write(ref _steps, _steps + 1);
            _guest.Exit();
        }
    }

    /// <summary>Waits for the guest that is here, and lets no other in.</summary>
    public void Close()
    {
        lock (_guest)
        {
            _isClosed = true;
        }
    }
}

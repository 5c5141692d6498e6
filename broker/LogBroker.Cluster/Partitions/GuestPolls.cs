using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Lets a caller poll an idle replica on its own thread. For a single small batch, waking the loop and being woken by it costs more than
/// the append. A poll may wait for the disk, so there is one guest at a time: the other threads of the pool go on serving heartbeats.
/// An exception out of a partition ends the process, as on a loop. Thread-safe.
/// </summary>
internal sealed class GuestPolls(IFatalFailure fatal)
{
    private readonly Lock _guest = new();

    /// <summary>With one core the pool begins with one thread, which must not wait for the disk.</summary>
    private bool _isClosed = Environment.ProcessorCount == 1;

    /// <summary>Polls a replica once. False when another guest is here, or the replica is busy: then its loop must do it.</summary>
    public bool TryPoll(ReplicaTurns replica)
    {
        if (!_guest.TryEnter())
        {
            return false;
        }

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

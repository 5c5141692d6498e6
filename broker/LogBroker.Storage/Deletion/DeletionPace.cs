namespace LogBroker.Storage;

/// <summary>
/// Pauses the freeing of space after each step, because a file system holds up other writers while it frees blocks. Owned by the thread of
/// the <see cref="DeleteScheduler"/>.
/// </summary>
internal sealed class DeletionPace(DeletionSettings settings, DiskSpaceGuard space, TimeProvider time, Action<TimeSpan> pause)
{
    private long _bytesSincePause;

    /// <summary>Pauses after a step's bytes, unless the deletion has waited too long or the disk is nearly full.</summary>
    /// <param name="bytes">The bytes that were just freed.</param>
    /// <param name="requestedAt">The timestamp at which their deletion was requested.</param>
    public void OnFreed(long bytes, long requestedAt)
    {
        _bytesSincePause += bytes;
        if (_bytesSincePause < settings.StepBytes)
        {
            return;
        }

        _bytesSincePause = 0;
        if (time.GetElapsedTime(requestedAt) <= settings.WaitMax && !space.IsNearlyFull)
        {
            pause(settings.Pause);
        }
    }
}

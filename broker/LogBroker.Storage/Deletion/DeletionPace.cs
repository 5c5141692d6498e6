namespace LogBroker.Storage;

/// <summary>
/// Pauses the freeing of space after each step, because a file system holds up other writers while it frees blocks. Owned by the thread of
/// the <see cref="DeleteScheduler"/>.
/// </summary>
internal sealed class DeletionPace(DeletionSettings settings, DiskSpaceGuard space, TimeProvider time, Action<TimeSpan> pause)
{
    private long _bytesSincePause;

    /// <summary>Pauses after a step's bytes, the shorter the longer the deletion has waited, and not on a nearly full disk.</summary>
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
        double timeLeft = 1 - (time.GetElapsedTime(requestedAt) / settings.WaitMax);
        if (timeLeft > 0 && !space.IsNearlyFull)
        {
            pause(settings.Pause * timeLeft);
        }
    }
}

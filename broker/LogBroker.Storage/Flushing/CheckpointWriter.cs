namespace LogBroker.Storage;

/// <summary>Writes the recovery checkpoints of both lanes to the state store, and decides when to sync it. Thread-safe.</summary>
internal sealed class CheckpointWriter(LogEnvironment env)
{
    /// <summary>Longest time between two synced checkpoints while logs are being flushed.</summary>
    private static readonly TimeSpan SyncInterval = TimeSpan.FromSeconds(10);

    private long _syncedAt = env.Time.GetTimestamp();

    /// <summary>
    /// Writes a batch and clears it. Hold the logs' flush gates from their sync to the end of this call; otherwise the lower checkpoint of
    /// a truncation in between would be overwritten.
    /// </summary>
    /// <param name="checkpoints">The batch, which may be empty.</param>
    /// <param name="hasChanged">The result of <see cref="LogCheckpoint.Add"/>, for any of the logs.</param>
    public void Write(StateBatch checkpoints, bool hasChanged)
    {
        if (checkpoints.Count == 0)
        {
            return;
        }

        bool sync = hasChanged || env.Time.GetElapsedTime(Volatile.Read(ref _syncedAt)) >= SyncInterval;
        if (sync)
        {
            Volatile.Write(ref _syncedAt, env.Time.GetTimestamp());
        }

        env.State.Write(checkpoints, sync);
        checkpoints.Clear();
    }
}

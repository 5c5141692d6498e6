namespace LogBroker.Storage;

/// <summary>
/// Stores the recovery checkpoints of logs whose appends went through the journal, each once after a delay instead of at every group
/// commit. Meanwhile the journal has those appends, and a replay would repair damage to them. Used only by the flush thread.
/// </summary>
internal sealed class DeferredCheckpoints(LogEnvironment env, CheckpointWriter writer, TimeSpan delay)
{
    /// <summary>Checkpoints wait up to this much longer, so that many share one write.</summary>
    private readonly TimeSpan _pause = delay / 10;

    private readonly Queue<(PartitionLog Log, long Since)> _waiting = new();
    private readonly List<PartitionLog> _due = [];
    private readonly StateBatch _batch = new();

    /// <summary>How long until <see cref="StoreDue"/> has work; infinite if no checkpoint waits.</summary>
    public TimeSpan TimeLeft
    {
        get
        {
            if (_waiting.Count == 0)
            {
                return Timeout.InfiniteTimeSpan;
            }

            TimeSpan left = delay + _pause - env.Time.GetElapsedTime(_waiting.Peek().Since);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>Defers a log's checkpoint, unless more than its position has changed. Call under its flush gate.</summary>
    public bool TryDefer(PartitionLog log)
    {
        if (delay == TimeSpan.Zero || !log.Checkpoint.LacksOnlyPosition)
        {
            return false;
        }

        if (!log.Checkpoint.IsDeferred)
        {
            log.Checkpoint.IsDeferred = true;
            _waiting.Enqueue((log, env.Time.GetTimestamp()));
        }

        return true;
    }

    /// <summary>Stores the checkpoints that are due. Those of logs whose flush gate is held wait again.</summary>
    public void StoreDue()
    {
        if (TimeLeft != TimeSpan.Zero)
        {
            return;
        }

        bool hasChanged = false;
        try
        {
            while (_waiting.Count > 0 && env.Time.GetElapsedTime(_waiting.Peek().Since) >= delay)
            {
                PartitionLog log = _waiting.Dequeue().Log;
                if (!log.Flush.TryEnter())
                {
                    _waiting.Enqueue((log, env.Time.GetTimestamp()));
                    continue;
                }

                _due.Add(log);
                log.Checkpoint.IsDeferred = false;
                if (log.Flush.FlushedMark is { } mark)
                {
                    hasChanged |= log.Checkpoint.Add(_batch, mark);
                }
            }

            writer.Write(_batch, hasChanged);
        }
        finally
        {
            foreach (PartitionLog log in _due)
            {
                log.Flush.Exit();
            }

            _due.Clear();
        }
    }
}

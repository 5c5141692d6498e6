using LogBroker.Protocol;

namespace LogBroker.Mirror.Copying;

/// <summary>The states of a partition's copy.</summary>
internal enum CopyPhase
{
    /// <summary>It is starting, or retrying after a failure.</summary>
    Waiting,
    Copying,

    /// <summary>It needs the operator.</summary>
    Stopped,
}

/// <summary>A partition's copy at one moment.</summary>
internal readonly record struct PartitionStatus(TopicPartition Partition)
{
    public CopyPhase Phase { get; init; }

    /// <summary>Why it is waiting or stopped, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>True if it waits because a cluster refuses the mirror's credentials or permissions.</summary>
    public bool IsDenied { get; init; }

    /// <summary>The end that the target has acknowledged.</summary>
    public long End { get; init; }

    public long SourceStart { get; init; }

    public long SourceEnd { get; init; }

    /// <summary>The source's last stable offset, or null before the first fetch.</summary>
    public long? SourceStable { get; init; }

    /// <summary>True once the target has everything that was committed at the first fetch.</summary>
    public bool HasCaughtUp { get; init; }

    /// <summary>The target has everything that the source had this long ago. Until it first has, this is the age of the run.</summary>
    public TimeSpan LagTime { get; init; }

    /// <summary>The offsets that are left to copy.</summary>
    public long Lag => Math.Max(0, SourceEnd - Math.Max(End, SourceStart));

    public bool WaitsForTransaction => Phase == CopyPhase.Copying && End == SourceStable && End < SourceEnd;
}

/// <summary>Tracks the status of a partition's copy across retries. Thread-safe.</summary>
internal sealed class PartitionProgress(TopicPartition partition, TimeProvider time)
{
    private readonly Lock _lock = new();
    private PartitionStatus _status = new(partition);
    private long? _firstStable;
    private long _completeAt = time.GetTimestamp();
    private (long Offset, long At)? _pendingEnd;

    /// <summary>The leader epoch of the first batch in the last fetch, if the metadata has none. For one cursor at a time.</summary>
    public Epoch? FetchedEpoch { get; set; }

    public PartitionStatus Status
    {
        get
        {
            lock (_lock)
            {
                return _status with { LagTime = time.GetElapsedTime(_completeAt) };
            }
        }
    }

    public void Update(Func<PartitionStatus, PartitionStatus> change)
    {
        lock (_lock)
        {
            _status = change(_status);
        }
    }

    public void OnFetched(long start, long stable, long end)
    {
        lock (_lock)
        {
            _status = _status with { SourceStart = start, SourceStable = stable, SourceEnd = end };
            _firstStable ??= stable;
            _pendingEnd ??= (end, time.GetTimestamp());
        }
    }

    /// <summary>Records that the target has all that was fetched up to an offset.</summary>
    public void OnStored(long end)
    {
        lock (_lock)
        {
            bool hasCaughtUp = end >= _firstStable;
            _status = _status with { Phase = CopyPhase.Copying, Problem = null, IsDenied = false, End = end, HasCaughtUp = hasCaughtUp };
            if (_pendingEnd is { } pending && end >= pending.Offset)
            {
                _completeAt = pending.At;
                _pendingEnd = null;
            }
        }
    }
}

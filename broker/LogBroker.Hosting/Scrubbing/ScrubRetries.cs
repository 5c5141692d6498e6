namespace LogBroker.Hosting;

/// <summary>
/// Examines the damage that remains again each minute. A replica with a copy may have returned, or the records may be deleted by now, and
/// need no copy.
/// </summary>
internal sealed class ScrubRetries(ScrubParts parts) : IScrubJob
{
    private const int FirstRetryMs = 10_000;
    private const int RetryMs = 60_000;

    private long _dueMs = parts.Self.MonotonicMs + FirstRetryMs;
    private ScrubQueue? _queue;

    /// <summary>Its replicas may not be open before the node is ready.</summary>
    public bool IsDue => _queue is not null || (parts.Self.MonotonicMs >= _dueMs && parts.Cluster.NotReady is null);

    public Task<ReplicaScrub?> Next()
    {
        if (_queue is null)
        {
            _dueMs = parts.Self.MonotonicMs + RetryMs;
            parts.Damage.RemoveWhere(IsGone);
            _queue = new ScrubQueue(parts.Damage.Positions.Select(at => new ReplicaScrub(parts, at.Partition, at.Offset, at.Offset + 1)));
        }

        ReplicaScrub? next = _queue.Next();
        _queue = next is null ? null : _queue;
        return Task.FromResult(next);
    }

    private bool IsGone(ScrubPosition position) => parts.Cluster.Hosted.Find(position.Partition) is not { } hosted
        || hosted is HostedPartition.Elsewhere
        || position.Offset > hosted.Replica?.Log.Bounds.End;
}

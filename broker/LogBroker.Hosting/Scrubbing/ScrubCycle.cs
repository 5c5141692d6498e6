using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>Reads all of a node's replicas once in each period, at an even rate, and stores how far it has got.</summary>
internal sealed class ScrubCycle : IScrubJob
{
    /// <summary>How often the rate is derived from the stored bytes, and the position is stored.</summary>
    private const int UpdateMs = 10_000;

    private static readonly ScrubPosition Beginning = new(default, Offset.Zero);

    private readonly ScrubParts _parts;
    private readonly ReplicaEnvironment _env;
    private readonly long _periodMs;
    private long _completedMs; // any thread
    private volatile ScrubPosition _next;
    private StoredScrub _stored; // the thread of the scans
    private ScrubQueue? _queue;
    private ScrubQueue? _earlier; // that cycle is complete once its closed replicas are read too
    private double _bytesPerMs;
    private double _dueBytes; // at the last update; negative after a step that has read ahead
    private long _updatedMs;

    public ScrubCycle(ScrubParts parts, ReplicaEnvironment env, long periodMs)
    {
        _parts = parts;
        _env = env;
        _periodMs = periodMs;
        _updatedMs = env.Self.MonotonicMs;
        _stored = StoredScrub.Load(env.Logs.State) ?? new StoredScrub(env.Self.WallClockMs, Beginning, []);
        _completedMs = _stored.CompletedMs;
        _next = _stored.Next;
        foreach (ScrubPosition position in _stored.Damage)
        {
            _ = parts.Damage.Add(position, $"the batch with offset {position.Offset} was found damaged before the node restarted");
        }
    }

    public long AgeMs => Math.Max(0, _env.Self.WallClockMs - Volatile.Read(ref _completedMs));

    public bool IsDue => (_periodMs > 0 || !_parts.Damage.IsEmpty) && (DueBytes > 0 || IsUpdateDue);

    public int StepBytes => 1024 * 1024;

    private double DueBytes => _dueBytes + (_bytesPerMs * (_env.Self.MonotonicMs - _updatedMs));

    private bool IsUpdateDue => _env.Self.MonotonicMs - _updatedMs >= UpdateMs;

    /// <summary>Records that everything has been read, by this cycle or by a requested pass. Any thread.</summary>
    public void OnAllRead() => Volatile.Write(ref _completedMs, _env.Self.WallClockMs);

    /// <summary>Stores the position and the damage if they have changed. Call it on the thread of the scans, or after its end.</summary>
    public void Store()
    {
        var now = new StoredScrub(Volatile.Read(ref _completedMs), _next, _parts.Damage.Positions);
        if (_stored.CompletedMs != now.CompletedMs || _stored.Next != now.Next || !_stored.Damage.SequenceEqual(now.Damage))
        {
            now.Store(_env.Logs);
            _stored = now;
        }
    }

    public async Task<ReplicaScrub?> Next()
    {
        if (IsUpdateDue)
        {
            await Update();
        }

        return DueBytes > 0 ? ContinueEarlier() ?? ContinueCycle() : null;
    }

    public void OnStep(ReplicaScrub scrub, long bytes)
    {
        _dueBytes -= bytes;
        if (scrub == _queue?.Latest)
        {
            _next = new ScrubPosition(scrub.Id, scrub.Verified);
        }
    }

    private Task<bool> Update()
    {
        _dueBytes = DueBytes;
        _updatedMs = _env.Self.MonotonicMs;
        bool reads = _periodMs > 0 && _parts.Cluster.NotReady is null; // before that, its replicas may not be open
        _bytesPerMs = reads ? _parts.Cluster.Hosted.Replicas.Sum(replica => (double)replica.Log.SizeBytes) / _periodMs : 0;
        return _parts.Scans.Read(() =>
        {
            Store();
            return true;
        });
    }

    private ReplicaScrub? ContinueEarlier()
    {
        ReplicaScrub? next = _earlier?.Next();
        if (_earlier is { Waiting.Count: 0 })
        {
            _earlier = null;
            OnAllRead();
        }

        return next;
    }

    private ReplicaScrub? ContinueCycle()
    {
        (Guid, int) first = (_next.Partition.Topic.Value, _next.Partition.Index);
        _queue ??= new ScrubQueue(_parts.ReplicasOf(topicName: null)
            .Where(id => (id.Topic.Value, id.Index).CompareTo(first) >= 0)
            .Select(id => new ReplicaScrub(_parts, id, id == _next.Partition ? _next.Offset : Offset.Zero)));
        if (_queue.Next() is { } next)
        {
            return next;
        }

        (_earlier, _queue, _next) = (_queue, null, Beginning);
        _dueBytes -= Math.Max(DueBytes, 0) + (_bytesPerMs * UpdateMs); // the next cycle does not begin at once
        return ContinueEarlier();
    }
}

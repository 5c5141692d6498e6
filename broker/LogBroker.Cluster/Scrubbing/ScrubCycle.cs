using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Reads all of a node's replicas once in each period, at an even rate, and examines the damage that remains again each minute. Ticks run
/// on the tick thread, and at most one run is in progress.
/// </summary>
internal sealed class ScrubCycle
{
    /// <summary>How often the rate is derived from the stored bytes, and the position is stored.</summary>
    private const int UpdateMs = 10_000;

    private const int RetryMs = 60_000;
    private const int StepBytes = 1024 * 1024;

    private static readonly ScrubPosition Beginning = new(default, Offset.Zero);

    private readonly ScrubParts _parts;
    private readonly ReplicaEnvironment _env;
    private readonly long _periodMs;
    private long _completedMs; // any thread
    private volatile ScrubPosition _next;
    private volatile bool _isRunning;
    private StoredScrub _stored; // the thread of the scans

    // These belong to the run while there is one, and otherwise to the tick.
    private readonly List<Postponed> _postponed = [];
    private Queue<PartitionId>? _left;
    private ReplicaScrub? _current;
    private bool _isCurrentPostponed;
    private bool _hasReadOthers; // the cycle is complete once the postponed replicas are read too
    private double _bytesPerMs;
    private double _dueBytes; // negative after a step that has read ahead
    private long _tickedMs;
    private long _updatedMs;
    private long _retriedMs = -RetryMs;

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

    /// <summary>Records that everything has been read, by this cycle or by a requested pass. Any thread.</summary>
    public void OnAllRead() => Volatile.Write(ref _completedMs, _env.Self.WallClockMs);

    public void Tick()
    {
        if (_isRunning || (_periodMs == 0 && _parts.Damage.IsEmpty))
        {
            return;
        }

        long nowMs = _env.Self.MonotonicMs;
        _dueBytes += _bytesPerMs * (nowMs - _tickedMs);
        _tickedMs = nowMs;
        if (_dueBytes > 0 || nowMs - _updatedMs >= UpdateMs)
        {
            _isRunning = true;
            _parts.Threads.Start(Run);
        }
    }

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

    private async Task Run()
    {
        try
        {
            if (_env.Self.MonotonicMs - _updatedMs >= UpdateMs)
            {
                await Update();
            }

            // In bounded portions, so that a disk that is too slow for the period does not keep the position from being stored.
            for (int steps = 0; steps < 64 && _dueBytes > 0; steps++)
            {
                await Step();
            }
        }
        catch (DiskBusyException)
        {
            _dueBytes = Math.Min(_dueBytes, -StepBytes);
        }
        finally
        {
            _isRunning = false;
        }
    }

    private async Task Update()
    {
        _updatedMs = _env.Self.MonotonicMs;
        _bytesPerMs = 0;
        if (_parts.Cluster.NotReady is not null)
        {
            return; // its replicas may not be open yet
        }

        if (_periodMs > 0)
        {
            _bytesPerMs = _parts.Cluster.Hosted.Replicas.Sum(replica => (double)replica.Log.SizeBytes) / _periodMs;
        }

        if (_updatedMs - _retriedMs >= RetryMs)
        {
            _retriedMs = _updatedMs;
            await RetryDamage();
        }

        await _parts.Scans.Read(() =>
        {
            Store();
            return true;
        });
    }

    /// <summary>A replica with a copy may have returned, or the records may be deleted by now, and need no copy (R69).</summary>
    private async Task RetryDamage()
    {
        foreach (ScrubPosition position in _parts.Damage.Positions)
        {
            HostedPartition? hosted = _parts.Cluster.Hosted.Find(position.Partition);
            if (hosted is null or HostedPartition.Elsewhere || position.Offset >= hosted.Replica?.Log.Bounds.End)
            {
                _parts.Damage.RemoveWhere(known => known == position);
            }
            else if (hosted.Replica is { } replica)
            {
                var scrub = new ReplicaScrub(_parts, replica, position.Offset, position.Offset + 1);
                while (!scrub.IsDone)
                {
                    await scrub.Step(SegmentCheck.StepBytesMax);
                }
            }
        }
    }

    private async Task Step()
    {
        if (_current is null)
        {
            _current = TakePostponed();
            _isCurrentPostponed = _current is not null;
            _current ??= NextReplica();
        }

        if (_current is null)
        {
            _hasReadOthers = true;
            CompleteIfAllRead();
            _next = Beginning;
            _left = null;
            _dueBytes = Math.Min(_dueBytes, 0) - (_bytesPerMs * UpdateMs); // the next cycle does not begin at once
            return;
        }

        _dueBytes -= await _current.Step(StepBytes);
        if (!_isCurrentPostponed)
        {
            _next = new ScrubPosition(_current.Id, _current.Verified);
        }

        if (_current.IsInterrupted)
        {
            Postpone(new Postponed(_current.Id, _current.Next, _current.HasQuarantined));
        }

        if (_current.IsDone)
        {
            _current = null;
            CompleteIfAllRead();
        }
    }

    private void CompleteIfAllRead()
    {
        _postponed.RemoveAll(each => _parts.Cluster.HostedOrQuarantined.Find(each.Id) is null or HostedPartition.Elsewhere);
        if (_hasReadOthers && _postponed.Count == 0)
        {
            _hasReadOthers = false;
            OnAllRead();
        }
    }

    /// <summary>A repair reads only its damaged segment, so the rest of a closed replica is read once that is open again.</summary>
    private void Postpone(Postponed replica)
    {
        _postponed.RemoveAll(other => other.Id == replica.Id);
        _postponed.Add(replica);
    }

    private ReplicaScrub? TakePostponed()
    {
        foreach (Postponed each in _postponed)
        {
            if (_parts.UsableReplica(each.Id) is { } replica)
            {
                _postponed.Remove(each);
                return new ReplicaScrub(_parts, replica, each.From, replica.Log.Bounds.Flushed)
                {
                    RepairedAt = each.IsRepairedThere ? each.From : null,
                };
            }
        }

        return null;
    }

    /// <summary>Null at the end of the cycle.</summary>
    private ReplicaScrub? NextReplica()
    {
        (Guid, int) first = (_next.Partition.Topic.Value, _next.Partition.Index);
        _left ??= new Queue<PartitionId>(_parts.ReplicasOf(topicName: null).Where(id => (id.Topic.Value, id.Index).CompareTo(first) >= 0));
        while (_left.TryDequeue(out PartitionId id))
        {
            Offset from = id == _next.Partition ? _next.Offset : Offset.Zero;
            if (_parts.OpenReplica(id) is { } replica)
            {
                return new ReplicaScrub(_parts, replica, from, replica.Log.Bounds.Flushed);
            }

            Postpone(new Postponed(id, from, IsRepairedThere: false));
        }

        return null;
    }

    private sealed record Postponed(PartitionId Id, Offset From, bool IsRepairedThere);
}

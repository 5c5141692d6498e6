using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Tracks a leader's commit and abort markers from when <see cref="TransactionGate"/> queues them until they are committed. The
/// coordinator's decision is committed before a marker is sent, so readers may pass a transaction as soon as its commit marker is appended
/// (T18). Used only from the partition's loop. Rules: docs/internals/transactions.md.
/// </summary>
internal sealed class LeaderMarkers(PartitionReplica replica, Func<long> committedPosition) : IMarkerLog
{
    private readonly List<Pending> _unwritten = [];
    private readonly List<Pending> _uncommitted = [];

    public long CommittedPosition => committedPosition();

    public bool IsEmpty => _uncommitted.Count == 0;

    /// <summary>Completes when all markers appended so far are committed, or on <see cref="Close"/>.</summary>
    public Task AllCommitted => _uncommitted is [.., var last] ? last.Committed.Task : Task.CompletedTask;

    public void AppendMarker(ProducerId producer, Marker marker, Action<long> appended) =>
        _unwritten.Add(new Pending(producer, marker, appended));

    /// <summary>
    /// Omits the marker in a mirror topic, where it would take the offset of a source's record. A leadership check replaces its commit,
    /// because a deposed leader cannot know that the transaction wrote nothing. A failed check also closes the gate.
    /// </summary>
    public bool TryOmitMarker(Action<long> omitted)
    {
        if (!replica.Topic.Config.IsMirror || _unwritten.Count > 0)
        {
            return false;
        }

        long position = _uncommitted is [.., var last] ? last.Next.Value : CommittedPosition;
        replica.ConfirmLeadership(isLeader =>
        {
            if (isLeader)
            {
                omitted(position);
            }
        });
        return true;
    }

    /// <summary>Adds the markers that wait to be appended; false if there are none. Nothing waits for their acknowledgements.</summary>
    public bool TryTake(List<ProduceEntry> into)
    {
        foreach (Pending pending in _unwritten)
        {
            var buffer = BatchBuffer.Rent(TransactionMarker.Bytes);
            (bool commits, TransactionName next) = pending.Marker;
            TransactionMarker.Write(buffer.Span, pending.Producer, next.Epoch, next.Number, commits, replica.Self.WallClockMs);
            into.Add(new ProduceEntry
            {
                Callback = pending,
                Acks = RequiredAcks.None,
                DeadlineMs = long.MaxValue,
                Buffer = buffer,
                Producer = ProducerBatch.None,
            });
        }

        _unwritten.Clear();
        return into.Count > 0;
    }

    public void OnAppended(Pending marker, Offset next)
    {
        marker.Next = next;
        _uncommitted.Add(marker);
    }

    /// <summary>
    /// Drops the markers that the transaction index covers. Returns an action that wakes their waiters; call it after publishing.
    /// </summary>
    public Action? OnIndexed(Offset covered)
    {
        int firstUncovered = _uncommitted.FindIndex(m => m.Next > covered);
        int count = firstUncovered >= 0 ? firstUncovered : _uncommitted.Count;
        if (count == 0)
        {
            return null;
        }

        List<Pending> committed = _uncommitted[..count];
        _uncommitted.RemoveRange(0, count);
        return () =>
        {
            foreach (Pending marker in committed)
            {
                marker.Committed.SetResult();
            }
        };
    }

    /// <summary>The first offset of the oldest of these transactions whose commit marker is not appended; null if there is none.</summary>
    public Offset? FirstUndecided(IEnumerable<OpenTransaction> open)
    {
        foreach (OpenTransaction transaction in open)
        {
            if (_uncommitted.Find(m => m.Producer == transaction.Producer) is not { Marker.Commits: true })
            {
                return transaction.First;
            }
        }

        return null;
    }

    public void Close()
    {
        foreach (var marker in _uncommitted)
        {
            marker.Committed.SetResult();
        }
    }

    /// <summary>
    /// One queued marker. A rejected append needs no handling: whatever caused it also closes the gate, and the coordinator resends it.
    /// </summary>
    public sealed class Pending(ProducerId producer, Marker marker, Action<long> appended) : IProduceCallback
    {
        public ProducerId Producer => producer;

        public Marker Marker => marker;

        public Action<long> Appended => appended;

        public Offset Next { get; set; }

        public TaskCompletionSource Committed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Completed(ulong correlationId, in ProduceOutcome outcome)
        {
        }
    }
}

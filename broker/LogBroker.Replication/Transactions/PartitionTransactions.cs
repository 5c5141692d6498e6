using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Plugs transactions into one replica. Every replica indexes them and publishes what read_committed consumers may see. While it leads, a
/// <see cref="TransactionGate"/> decides which batches and markers are appended. Used only from the partition's loop.
/// Rule numbers refer to docs/internals/transactions.md.
/// </summary>
public sealed class PartitionTransactions : IReplicaHook, IAppendCheck, IAppendGate, ITransactionParticipant
{
    private readonly PartitionReplica _replica;
    private readonly TransactionParticipants _participants;
    private readonly ReplicaTransactionIndex _index;
    private readonly List<ProduceEntry> _resumed = [];
    private volatile TransactionGate? _gate;
    private volatile PendingFences? _fences;
    private LeaderMarkers? _markers;
    private Offset _gateFrom = Offset.Zero; // a gate needs an index that covers all that was appended before it
    private bool _isStoreDue;

    internal PartitionTransactions(PartitionReplica replica, TransactionParticipants participants)
    {
        _replica = replica;
        _participants = participants;
        _index = new ReplicaTransactionIndex(replica.Context, () => participants.MayHaveTransactions);
        if (participants.MayHaveTransactions && PendingFences.Load(State, replica.Id) is [_, ..] toFence)
        {
            _fences = new PendingFences(replica.Context, participants.Router, toFence);
        }

        Publish();
    }

    /// <summary>Oldest first.</summary>
    public IReadOnlyCollection<OpenTransaction> Open => _index.Index.Open;

    /// <summary>The monotonic time at which the timers must next be checked. Any thread.</summary>
    internal long WakeAtMs => Math.Min(_gate?.WakeAtMs ?? long.MaxValue, _fences?.WakeAtMs ?? long.MaxValue);

    private IStateStore State => _replica.Context.Env.Logs.State;

    /// <summary>Null while the replica does not lead, or its index is behind.</summary>
    private TransactionGate? Gate => _gate ??= _replica.View.Serves && _index.Index.Covered >= _gateFrom ? OpenGate() : null;

    public static PartitionTransactions? Of(PartitionReplica replica) => replica.Hooks.Find<PartitionTransactions>();

    public void Receive(NodeId from, TransactionMessage message)
    {
        if (message is OutcomeResponse response && !_replica.IsStopped)
        {
            _fences?.Receive(response);
        }

        Gate?.Receive(from, message);
    }

    public void OnPoll()
    {
        if (_index.Index.Covered < _replica.Log.Bounds.HighWatermark && !_replica.IsStopped)
        {
            OnCommitted();
        }

        if ((_gate is not null || Open.Count > 0) && Gate is { } gate)
        {
            long nowMs = _replica.Self.MonotonicMs;
            if (nowMs >= gate.WakeAtMs)
            {
                gate.CheckTimers(nowMs);
            }
        }

        if (_fences is { } fences)
        {
            SendFences(fences);
        }

        if (_isStoreDue && !_replica.IsStopped)
        {
            Maintain();
        }
    }

    public void OnCommitted()
    {
        if (!_index.Advance())
        {
            return;
        }

        if (_index.IsBehind)
        {
            _replica.Schedule();
        }

        _replica.Context.ApplyDurability();
        Action? release = _markers?.OnIndexed(_index.Index.Covered);
        Publish();
        release?.Invoke();
        _gate?.OnCommitted();
    }

    public void AfterTruncate(Offset end) => OnTruncated(end);

    public void OnTruncated(Offset end)
    {
        if (end < _index.Index.Covered)
        {
            _index.Restart();
            Publish();
        }
    }

    public void OnLeaderChanged()
    {
        if (!_replica.View.Serves)
        {
            Forget();
        }
        else if (Open.Count > 0)
        {
            _replica.Schedule(); // creates the gate, which asks the coordinators about the open transactions
        }
    }

    public void Maintain()
    {
        if (_participants.MayHaveTransactions && _replica.Log.CloseReason is null)
        {
            _isStoreDue = !_index.TryStore();
            Publish();
        }
    }

    public void OnClosed() => Maintain();

    public void Begin() => Forget();

    public BrokerError? Validate(in ProduceEntry entry, Offset next) => null;

    public void OnAccepted(in ProduceEntry entry, in PendingAck ack)
    {
        if (entry.Transactional is not null)
        {
            _gate!.OnWritten(entry.Producer.Id, ack.NextOffset.Value);
            Expect(ack.NextOffset);
        }
        else if (entry.Callback is LeaderMarkers.Pending marker)
        {
            _markers!.OnAppended(marker, ack.NextOffset);
            Expect(ack.NextOffset);
            marker.Appended(ack.NextOffset.Value);
        }
    }

    public void Forget()
    {
        _gateFrom = _replica.Log.Bounds.End;
        _replica.Context.FsyncUntil = Offset.Min(_replica.Context.FsyncUntil, _gateFrom);
        _replica.Context.ApplyDurability();
        if (_gate is { } gate)
        {
            LeaderMarkers markers = _markers!;
            _gate = null;
            _markers = null;
            _participants.StopTicking(this);
            gate.Close();
            Publish();
            markers.Close();
        }
    }

    public bool TryHold(ref ProduceEntry entry)
    {
        var write = new TransactionalWrite(entry.Producer.Id, entry.Producer.Epoch, entry.Transactional!);
        if (Gate is not { } gate)
        {
            entry.Error = entry is { Error: { } error, IsRefusedForRecords: false } ? error : NoGateError(write.Producer);
            return false;
        }

        // A batch with invalid records needs the coordinator's admission too: it may be the duplicate of one that was written.
        if (entry is { Error: not null, IsRefusedForRecords: false } && !gate.IsHolding(write.Producer))
        {
            return false;
        }

        Result<Admission?> admission =
            _fences?.Includes(write) == true ? TransactionErrors.FencedAfterLoss(write.Producer) : gate.Check(write);
        if (admission is { IsOk: true, Value: null })
        {
            Hold(gate, write, entry);
            return true;
        }

        entry.Error = admission.Error ?? entry.Error;
        entry.Relay = admission is { IsOk: true, Value.IsEnlisted: false } ? admission.Value : null;
        return false;
    }

    public void TakeReady(List<ProduceEntry> into)
    {
        if (_markers?.TryTake(into) != true && _resumed.Count > 0)
        {
            into.AddRange(_resumed);
            _resumed.Clear();
        }
    }

    public bool TryBeginReplicating(ReadOnlySpan<byte> entries)
    {
        Offset until = Offset.None;
        while (RecordBatch.TryParse(entries, Limits.BatchBytesMax, out RecordBatch batch) == BatchFault.None)
        {
            if (batch.IsTransactional)
            {
                until = batch.NextOffset;
            }

            entries = entries[batch.TotalBytes..];
        }

        if (until != Offset.None)
        {
            Expect(until);
        }

        return until == Offset.None || _participants.TryRaiseFormat();
    }

    public bool IsInTransaction(ProducerId producer) => _index.Index.IsOpen(producer) || _gate?.IsOpen(producer) == true;

    private TransactionGate? OpenGate()
    {
        if (!_participants.TryRaiseFormat())
        {
            return null;
        }

        _markers = new LeaderMarkers(_replica, () => _index.Index.Covered.Value);
        var gate = new TransactionGate(_replica.Self, _replica.Id, _markers, _participants.Router);
        var lostEnd = LostEnd.Load(State, _replica.Id);
        foreach (OpenTransaction transaction in Open)
        {
            EndLoss loss = lostEnd.After(_replica.Log, transaction.First);
            if (loss != EndLoss.None)
            {
                ReplicationLog.FencedAfterLoss(
                    _replica.Self.Log, transaction.Producer.Value, _replica.Name.ToString(), transaction.First.Value);
            }

            gate.AddOpen(transaction.Producer, transaction.Epoch, loss);
        }

        _participants.StartTicking(this, _replica);
        return gate;
    }

    private void SendFences(PendingFences fences)
    {
        if (!fences.IsEmpty && !_replica.IsStopped)
        {
            _participants.StartTicking(this, _replica);
            fences.SendIfDue();
            return;
        }

        _fences = null;
        if (_gate is null)
        {
            _participants.StopTicking(this);
        }
    }

    private BrokerError NoGateError(ProducerId producer) => _replica.Context.CheckServesAsLeader(_replica.View, Epoch.None)
        ?? TransactionErrors.NotAdmitted(
            producer, _participants.FormatHasTransactions ? "the leader is still reading its log" : "the disk is full");

    private void Hold(TransactionGate gate, TransactionalWrite write, ProduceEntry entry) => gate.Hold(new HeldWrite(
        write,
        entry.Buffer.Length,
        error =>
        {
            _resumed.Add(entry with { Error = error ?? entry.Error });
            _replica.Schedule();
        }));

    /// <summary>Prepares for a transactional batch that ends at this offset: it is fsynced (T15), and hidden until it is indexed.</summary>
    private void Expect(Offset next)
    {
        _index.Expect(next);
        _replica.Context.FsyncUntil = next;
        _replica.Context.ApplyDurability();
        Publish();
    }

    private void Publish()
    {
        Offset unindexed = _index.UnindexedFrom;
        Offset stable = Open.Count > 0 ? Open.First().First : unindexed;
        Offset readable = _markers is { IsEmpty: false } markers ? markers.FirstUndecided(Open) ?? unindexed : stable;
        StableLog before = _replica.Context.Stable;
        _replica.Context.Stable = new StableLog(stable, readable, _index.Index.Aborted)
        {
            UnindexedFrom = unindexed,
            MayHaveMarkers = _participants.MayHaveTransactions,
            MarkersCommitted = _markers?.AllCommitted ?? Task.CompletedTask,
        };

        Offset highWatermark = _replica.Log.Bounds.HighWatermark;
        if (Offset.Min(readable, highWatermark) > before.ReadableLimit)
        {
            _replica.Reads.Waiters.WakeAll();
        }

        if (Offset.Min(stable, highWatermark) > before.StableLimit)
        {
            _replica.Hooks.Each(static hook => hook.OnStable());
        }
    }
}

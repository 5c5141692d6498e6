using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Lets the groups of one partition take part in transactions (T-numbers are rules in docs/internals/transactions.md; see T23). A
/// transaction's offsets are stored as pending, under keys of their own. The transaction's marker turns them into ordinary offsets, or
/// deletes them. So the partition has no transactional batches, and its store and compaction need not know of transactions. Used only from
/// the partition's loop.
/// </summary>
internal sealed class GroupTransactions(
    LocalNode self, CoordinatorRuntime runtime, ServedGroups groups, OffsetWriter offsets, ITransactionRouter router) : IMarkerLog
{
    private readonly Dictionary<ProducerId, HashSet<string>> _groupsOf = [];
    private CoordinatedEntity _markers = new("");
    private TransactionGate? _gate;
    private long _lastPosition;

    public long CommittedPosition { get; private set; }

    private TransactionGate Gate => _gate ??= new TransactionGate(self, runtime.Replica.Id, this, router);

    /// <summary>
    /// Obtains the transaction coordinator's permission to write, or calls <paramref name="refuse"/>. <paramref name="then"/> runs on the
    /// partition's loop and must queue the write before it returns.
    /// </summary>
    public void Admit(string group, TransactionalWrite write, Action<BrokerError?> refuse, Action<Admission> then)
    {
        BrokerError? refusal = runtime.Refusal(group);
        if (refusal is null && !write.Producer.IsTransactional)
        {
            refusal = TransactionErrors.NotTransactional(write.Producer);
        }

        Result<Admission?> admission = refusal is null ? Gate.Check(write) : refusal;
        if (admission is { IsOk: true, Value: null })
        {
            Gate.Hold(new HeldWrite(write, 0, error => Resume(group, write, error, refuse, then)));
        }
        else if (admission.IsOk)
        {
            then(admission.Value!);
        }
        else
        {
            refuse(admission.Error);
        }

        runtime.WakeAt(_gate?.WakeAtMs ?? long.MaxValue);
    }

    /// <summary>Writes offsets as pending. Responds once they and the transaction coordinator's record are committed (T10).</summary>
    public void Store(
        CoordinatedGroup group, Admission admission, List<(TopicPartition Partition, CommittedEntry? Entry)> entries,
        Action<BrokerError?> response)
    {
        var producer = new ProducerIdentity(admission.Request.Producer, admission.Name.Epoch);
        PendingOffset[] pending =
        [
            .. entries.Select(e => new PendingOffset(
                e.Partition, producer, group.PendingOffsets.NextOrder(e.Partition), groups.WithPartitionCount(e.Entry!))),
        ];
        void Respond(BrokerError? error) => admission.AfterEnlisted(notEnlisted => response(error ?? notEnlisted));
        long position = _lastPosition + 1;
        if (offsets.TryWrite(group, [.. pending.Select(offset => offset.Record(group.Id))], Respond, () => OnCommitted(position)))
        {
            foreach (var offset in pending)
            {
                Add(group, offset);
            }

            Gate.OnWritten(producer.Id, _lastPosition = position);
            runtime.WakeAt(Gate.WakeAtMs);
        }
    }

    public void Add(CoordinatedGroup group, PendingOffset offset)
    {
        group.PendingOffsets.Put(offset);
        _groupsOf.TryAdd(offset.Producer.Id, []);
        _groupsOf[offset.Producer.Id].Add(group.Id);
    }

    /// <summary>Registers the transactions of the loaded pending offsets, so that their outcomes are requested.</summary>
    public void OnServing()
    {
        EndLoss loss = runtime.FindEndLoss();
        foreach (PendingOffset offset in groups.All.SelectMany(static g => g.PendingOffsets.All).DistinctBy(static o => o.Producer.Id))
        {
            Gate.AddOpen(offset.Producer.Id, offset.Producer.Epoch, loss);
            runtime.WakeAt(Gate.WakeAtMs);
        }
    }

    public void Receive(NodeId from, TransactionMessage message)
    {
        if (runtime.Refusal("") is null)
        {
            Gate.Receive(from, message);
            runtime.WakeAt(Gate.WakeAtMs);
        }
    }

    public void CheckTimers(long nowMs)
    {
        if (nowMs >= _gate?.WakeAtMs)
        {
            _gate.CheckTimers(nowMs);
        }

        runtime.WakeAt(_gate?.WakeAtMs ?? long.MaxValue);
    }

    public void Unload()
    {
        TransactionGate? gate = _gate;
        _gate = null;
        _markers = new CoordinatedEntity("");
        _groupsOf.Clear();
        gate?.Close();
    }

    public void AppendMarker(ProducerId producer, Marker marker, Action<long> appended)
    {
        _groupsOf.Remove(producer, out HashSet<string>? ids);
        foreach (CoordinatedGroup group in (ids ?? []).Select(groups.Find).OfType<CoordinatedGroup>())
        {
            // One change per offset, so that none is too large. After a crash the rest are still pending, and the marker is sent again.
            foreach (PendingOffset offset in group.PendingOffsets.All.Where(o => o.Producer.Id == producer).ToArray())
            {
                offsets.Write(
                    group,
                    marker.Commits ? [(offset.Partition, groups.WithPartitionCount(offset.Entry))] : [],
                    marker.Commits ? [.. group.PendingOffsets.Of(offset.Partition).Where(o => o.Order <= offset.Order)] : [offset],
                    response: null);
            }
        }

        // Commit a record even if no offsets are pending: this node may be a deposed coordinator that does not know of them.
        long position = ++_lastPosition;
        var noOp = new RecordToWrite(PendingOffset.Key("", new TopicPartition("", -1), new ProducerId(0)), null);
        Invariant.Require(runtime.Writer.Write(new CoordinatorWrite(_markers, [noOp]) { Apply = () => OnCommitted(position) }) is null);
        appended(position);
    }

    private void Resume(string group, TransactionalWrite write, BrokerError? error, Action<BrokerError?> refuse, Action<Admission> then)
    {
        if (error is null)
        {
            Admit(group, write, refuse, then);
        }
        else
        {
            refuse(runtime.Refusal(group) ?? error);
        }
    }

    private void OnCommitted(long position)
    {
        CommittedPosition = position;
        _gate?.OnCommitted();
    }
}

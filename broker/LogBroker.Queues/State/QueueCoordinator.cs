using Google.Protobuf;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// Stores the state that partition leaders write for their queues, in one partition of the state topic. It does not interpret pages. Each
/// write names the one before it, so two leaders can never both continue the same state (Q3, Q4).
/// Ownership: the partition's loop. Memory includes uncommitted writes, so every response waits for their commit.
/// Failure policy: that of <see cref="CoordinatorRuntime"/>. Rule numbers refer to docs/internals/queues.md.
/// </summary>
public sealed class QueueCoordinator(CoordinatorRuntime runtime, ClusterView cluster, QueueSettings settings) : ICoordinator
{
    private const int SweepIntervalMs = 1_000;

    private readonly Dictionary<QueueStateKey, StoredState> _states = [];

    /// <summary>The topic has the name of Kafka's, which clients already treat as internal. Its records are not Kafka's.</summary>
    public static CoordinatorKind Kind { get; } = new("queue", InternalTopics.QueueState);

    /// <summary>The number of heads and items, for tests.</summary>
    internal int RecordCount => _states.Values.Sum(state => 1 + state.Items.Count);

    /// <summary>Serves a read or a write. Thread-safe.</summary>
    internal void Handle(QueuePeerRequest request, Action<QueuePeerResponse> respond) => runtime.Post(() =>
    {
        var key = new QueueStateKey(request.Queue, QueueCalls.PartitionOf(request), request.Generation);
        BrokerError? refusal = runtime.Refusal(key.Queue) ?? runtime.Writer.BusyError(key.Queue)
            ?? (IsObsolete(key) ? QueueErrors.About(ErrorCode.UnknownQueue, key.Queue, "was reset or deleted") : null);
        if (refusal is not null)
        {
            respond(QueueCalls.ResponseOf(refusal));
        }
        else if (request.WriteState is { } write)
        {
            Write(key, write, error => respond(QueueCalls.ResponseOf(error)));
        }
        else
        {
            Read(StateOf(key), request.ReadState.FirstItem, respond);
        }
    });

    /// <summary>Schedules the deletion of state whose queue was reset or deleted, or whose topic was (Q22). Thread-safe.</summary>
    internal void RequestSweep() => runtime.Post(() =>
    {
        if (runtime.IsServing)
        {
            OnServing();
        }
    });

    public BrokerError? Load(IEnumerable<LiveRecord> liveRecords)
    {
        try
        {
            foreach (LiveRecord record in liveRecords)
            {
                (QueueStateKey key, long? item) = QueueStateKey.Read(record.Key);
                StoredState state = _states[key] = StateOf(key);
                if (item is { } id)
                {
                    state.Items[id] = record.Value;
                }
                else
                {
                    state.Head = QueueHead.Parser.ParseFrom(record.Value);
                }
            }

            return null;
        }
        catch (Exception e) when (e is KafkaFormatException or InvalidProtocolBufferException)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"a record of {runtime.Replica.Name} cannot be read: {e.Message}");
        }
    }

    public void OnServing() => runtime.WakeAt(runtime.Replica.Self.MonotonicMs + SweepIntervalMs);

    public void OnLoadFailed(BrokerError error) =>
        QueueLog.Unreadable(runtime.Replica.Self.Log, runtime.Replica.Name.ToString(), error.Message);

    public void Unload() => _states.Clear();

    /// <summary>Deletes obsolete state. The head goes first, so no leader can continue a state that has lost pages.</summary>
    public void CheckTimers(long nowMs)
    {
        foreach ((QueueStateKey key, StoredState state) in _states.Where(pair => IsObsolete(pair.Key)).ToArray())
        {
            _states.Remove(key);
            foreach (byte[] deleted in state.Items.Keys.Select(id => QueueStateKey.ItemKey(state.HeadKey, id)).Prepend(state.HeadKey))
            {
                Invariant.Require(runtime.Writer.Write(new CoordinatorWrite(state, [new RecordToWrite(deleted, null)])) is null);
            }
        }
    }

    private StoredState StateOf(QueueStateKey key) => _states.GetValueOrDefault(key) ?? new StoredState(key);

    /// <summary>A generation that this node's metadata has not reached yet is not obsolete.</summary>
    private bool IsObsolete(QueueStateKey key) =>
        key.Generation < cluster.AppliedOffset.Value
        && cluster.Queues.Find(key.Queue)?.StartOf(key.Partition)?.Generation != key.Generation;

    private void Read(StoredState state, int firstItem, Action<QueuePeerResponse> respond)
    {
        var response = new QueuePeerResponse { Head = state.Head };
        long bytes = 0;
        foreach ((long id, byte[] value) in state.Items.Skip(firstItem).TakeWhile(_ => bytes < settings.WriteBytesTarget))
        {
            response.Items.Add(new QueueStateItem { Id = id, Value = UnsafeByteOperations.UnsafeWrap(value) });
            bytes += sizeof(long) + value.Length;
        }

        response.HasMore = firstItem + response.Items.Count < state.Items.Count;
        state.Await(error => respond(error is null ? response : QueueCalls.ResponseOf(error)));
    }

    private void Write(QueueStateKey key, QueuePeerRequest.Types.WriteState write, Action<BrokerError?> done)
    {
        StoredState state = StateOf(key);
        (ulong Writer, long Number) stored = (state.Head?.Writer ?? 0, state.Head?.WriteNumber ?? 0);
        if (stored == (write.Head.Writer, write.Head.WriteNumber))
        {
            state.Await(done); // a repeated write
            return;
        }

        if (stored != (write.PreviousWriter, write.Head.WriteNumber - 1))
        {
            // A deposed coordinator may lack the previous write, and must not make the leader drop its state.
            runtime.Replica.ConfirmLeadership(isLeader => done(isLeader
                ? QueueErrors.About(ErrorCode.FencedEpoch, key.Queue, "has state that another leader wrote")
                : runtime.Redirect(key.Queue)));
            return;
        }

        RecordToWrite[] records =
        [
            .. write.Items.Select(item => new RecordToWrite(
                QueueStateKey.ItemKey(state.HeadKey, item.Id), item.Value.IsEmpty ? null : item.Value.ToByteArray())),
            new(state.HeadKey, write.Head.ToByteArray()),
        ];
        if (runtime.Writer.Write(new CoordinatorWrite(state, records) { Callback = done }) is { } tooLarge)
        {
            done(tooLarge);
            return;
        }

        _states[key] = state;
        state.Head = write.Head;
        foreach ((QueueStateItem item, RecordToWrite record) in write.Items.Zip(records))
        {
            if (record.Value is null)
            {
                state.Items.Remove(item.Id);
            }
            else
            {
                state.Items[item.Id] = record.Value;
            }
        }
    }

    private sealed class StoredState(QueueStateKey key) : CoordinatedEntity(key.Queue)
    {
        public byte[] HeadKey { get; } = key.HeadKey();

        public QueueHead? Head { get; set; }

        /// <summary>Sorted, so that a read in steps can continue at another coordinator.</summary>
        public SortedDictionary<long, byte[]> Items { get; } = [];
    }
}

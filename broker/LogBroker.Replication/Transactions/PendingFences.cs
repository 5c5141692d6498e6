using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The producers whose transactions a recovery has aborted in this replica's log, until their coordinators have fenced them. Otherwise one
/// could still commit the rest of its transaction (T28 in docs/internals/transactions.md). The replica repeats the requests whether or not
/// it leads. Used only from the partition's loop.
/// <code>F  u8 version = 1 | each producer: i64 id | i16 epoch</code>
/// </summary>
internal sealed class PendingFences(ReplicaContext replica, ITransactionRouter router, List<(ProducerId Id, short Epoch)> producers)
{
    private const byte Version = 1;
    private const int ProducerBytes = 8 + 2;
    private const int ResendMs = 200;

    private readonly long _requestId = replica.Self.Settings.NewRandomNumber() >>> 2;

    /// <summary>When <see cref="SendIfDue"/> is due, in monotonic time. Any thread.</summary>
    public long WakeAtMs { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public bool IsEmpty => producers.Count == 0;

    public static List<(ProducerId Id, short Epoch)> Load(IStateStore state, PartitionId partition)
    {
        byte[] value = state.Get(StateKey.Of(partition, StateKind.PendingFences)) is [Version, ..] stored ? stored : [];
        var loaded = new List<(ProducerId Id, short Epoch)>();
        for (int at = 1; at + ProducerBytes <= value.Length; at += ProducerBytes)
        {
            var id = new ProducerId(BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(at)));
            loaded.Add((id, BinaryPrimitives.ReadInt16BigEndian(value.AsSpan(at + 8))));
        }

        return loaded;
    }

    public static StateBatch Put(StateBatch batch, PartitionId partition, IReadOnlyList<(ProducerId Id, short Epoch)> producers)
    {
        byte[] key = StateKey.Of(partition, StateKind.PendingFences);
        if (producers.Count == 0)
        {
            return batch.Delete(key);
        }

        var value = new byte[1 + (producers.Count * ProducerBytes)];
        value[0] = Version;
        for (int i = 0; i < producers.Count; i++)
        {
            Span<byte> entry = value.AsSpan(1 + (i * ProducerBytes));
            BinaryPrimitives.WriteInt64BigEndian(entry, producers[i].Id.Value);
            BinaryPrimitives.WriteInt16BigEndian(entry[8..], producers[i].Epoch);
        }

        return batch.Put(key, value);
    }

    public bool Includes(in TransactionalWrite write) => producers.Contains((write.Producer, write.Epoch));

    public void SendIfDue()
    {
        long nowMs = replica.Self.MonotonicMs;
        if (nowMs < WakeAtMs)
        {
            return;
        }

        WakeAtMs = nowMs + ResendMs;
        foreach ((ProducerId id, short epoch) in producers)
        {
            router.Send(new OutcomeRequest(id, replica.Id, _requestId, epoch) { Fences = true });
        }
    }

    public void Receive(OutcomeResponse response)
    {
        (ProducerId Id, short Epoch) producer = (response.Producer, response.Name.Epoch);
        if (response.Id != _requestId || response.Marker is null || !producers.Contains(producer))
        {
            return;
        }

        producers.Remove(producer);
        replica.WriteState(Put(new StateBatch(), replica.Id, producers), sync: false);
    }
}

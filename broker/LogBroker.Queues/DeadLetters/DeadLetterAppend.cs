using System.Buffers;
using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Appends a batch of dead letters on the leader of the dead-letter partition. Any thread.</summary>
internal sealed class DeadLetterAppend(Action<QueuePeerResponse> respond) : IProduceCallback
{
    public void Start(PartitionReplica target, ReadOnlyMemory<byte> batch)
    {
        // The letters get this node's time, because the topic would refuse that of a sender whose clock is wrong.
        var buffer = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch));
        long nowMs = target.Self.WallClockMs;
        BinaryPrimitives.WriteInt64BigEndian(buffer.Span[BatchHeader.BaseTimestampAt..], nowMs);
        BinaryPrimitives.WriteInt64BigEndian(buffer.Span[BatchHeader.MaxTimestampAt..], nowMs);
        BatchHeader.StampCrc(buffer.Span);

        // A repeated batch is built again and has other timestamps. Batches from Kafka's clients are compared by sequence only, and
        // the acknowledgement of such a duplicate waits until the original is committed.
        var command =
            new ProduceCommand(target.Name, 0, RequiredAcks.Quorum, DeadLetterSender.TimeoutMs, Epoch.None) { IsFromKafka = true };
        _ = target.Produce(command, buffer, this, isInternal: false);
    }

    public void Completed(ulong correlationId, in ProduceOutcome outcome) => respond(QueueCalls.ResponseOf(outcome.Error));
}

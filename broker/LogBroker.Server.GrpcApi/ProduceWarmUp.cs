using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Server.Listeners;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// JIT warm-up: parses and validates one batch and serializes an error response, in memory. A cluster node otherwise first runs this code
/// during a leader change, while producers wait. Touches no partition and no metric.
/// </summary>
public static class ProduceWarmUp
{
    private const int BatchBytesMax = 1024;

    /// <summary>Runs the warm-up and returns the serialized response.</summary>
    public static ReadOnlyMemory<byte> Run()
    {
        ProduceIn request = new ProduceInMarshaller().Deserialize(new ReadOnlySequence<byte>(Request()));
        BrokerError? error = BatchValidator.Check(request.Records.Span, new(BatchBytesMax, TimestampType.CreateTime, 0, 0), out _);
        request.Records.Return();
        BrokerError refusal = error ?? new BrokerError(ErrorCode.NotLeader, "no leader")
        {
            Metadata = new Dictionary<string, string> { ["topic"] = request.Head.Topic },
        };
        var ack = new ProduceAckView(request.Head.CorrelationId, ErrorMap.ToStatus(refusal), 0, 0, default, false, 0);
        var response = new ArrayBufferWriter<byte>();
        new ProduceOutMarshaller().Serialize(new ProduceOut { Ack = ack }, response);
        return response.WrittenMemory;
    }

    private static byte[] Request()
    {
        using var builder = new BatchBuilder(BatchBytesMax);
        builder.TryAppend(0, "key"u8, "value"u8);
        ReadOnlySpan<byte> batch = builder.Finish(new ProducerId(1), 0, 0).Span;
        var head = new ProduceHead(1, "jitwarmup", 0, Protocol.V1.RequiredAcks.Quorum, 1, 1);
        byte[] request = new byte[ProduceCodec.SizeOf(head, batch.Length)];
        ProduceCodec.WriteHead(head, batch.Length, request.AsSpan(..^batch.Length));
        batch.CopyTo(request.AsSpan(^batch.Length));
        return request;
    }
}

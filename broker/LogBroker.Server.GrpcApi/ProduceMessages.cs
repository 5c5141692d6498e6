using System.Buffers;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// A produce request. A batch's records are in a pooled buffer that the reader passes to the broker or returns, exactly once.
/// </summary>
internal sealed class ProduceIn
{
    public ProduceRequestKind Kind { get; init; }

    public string ClientId { get; init; } = "";

    public int ClientIdBytes { get; init; }

    /// <summary>Truncated to one byte more than the longest valid id, so that an overlong id is still rejected.</summary>
    public string TransactionalId { get; init; } = "";

    public ProduceHead Head { get; init; }

    public BatchBuffer Records { get; init; }
}

/// <summary>Parses produce requests in place; records are copied once, into the append buffer. Thread-safe.</summary>
internal sealed class ProduceInMarshaller : Marshaller<ProduceIn>
{
    public const int ClientIdBytesMax = 255;
    private const int NamesMax = 20_000;

    private readonly NameCache _names = new(NamesMax);

    public override ProduceIn Deserialize(in ReadOnlySequence<byte> body)
    {
        if (!ProduceCodec.TryParse(body, out var view))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "ProduceRequest does not parse as a protobuf message"));
        }

        if (view.Kind is ProduceRequestKind.Open)
        {
            var id = view.ClientId.Slice(0, Math.Min(view.ClientId.Length, ClientIdBytesMax));
            return new ProduceIn
            {
                Kind = view.Kind,
                ClientId = Encoding.UTF8.GetString(id),
                ClientIdBytes = (int)view.ClientId.Length,
                TransactionalId = Encoding.UTF8.GetString(
                    view.TransactionalId.Slice(0, Math.Min(view.TransactionalId.Length, short.MaxValue + 1))),
            };
        }

        if (view.Kind is not ProduceRequestKind.Batch)
        {
            return new ProduceIn { Kind = view.Kind };
        }

        return new ProduceIn
        {
            Kind = view.Kind,
            Head = new ProduceHead(
                view.CorrelationId, _names.Get(view.Topic), view.Partition, view.Acks, view.TimeoutMs, view.LeaderEpoch,
                view.ExpectedOffset, view.ExpectedKeyVersion)
            {
                MirrorSource = view.MirrorSource.IsEmpty ? null : Encoding.UTF8.GetString(
                    view.MirrorSource.Slice(0, Math.Min(view.MirrorSource.Length, Limits.MirrorSourceCharsMax + 1))),
                EndOffset = view.EndOffset,
            },
            Records = BatchBuffer.CopyOf(view.Records),
        };
    }

    public override int GetSize(ProduceIn message) => throw new InvalidOperationException("the broker only reads this message");

    public override void Serialize(ProduceIn message, IBufferWriter<byte> output) =>
        throw new InvalidOperationException("the broker only reads this message");
}

/// <summary>A response on a produce stream: an ack or a control message.</summary>
internal sealed class ProduceOut
{
    public ProduceAckView Ack { get; set; }

    public ProduceResponse? Other { get; set; }
}

/// <summary>Writes responses straight into the transport's buffer. Thread-safe.</summary>
internal sealed class ProduceOutMarshaller : Marshaller<ProduceOut>
{
    public override int GetSize(ProduceOut message) => message.Other?.CalculateSize() ?? ProduceAckCodec.SizeOf(message.Ack);

    public override void Serialize(ProduceOut message, IBufferWriter<byte> output)
    {
        if (message.Other is not null)
        {
            message.Other.WriteTo(output);
            return;
        }

        int size = ProduceAckCodec.SizeOf(message.Ack);
        ProduceAckCodec.Write(message.Ack, output.GetSpan(size)[..size]);
        output.Advance(size);
    }

    public override ProduceOut Deserialize(in ReadOnlySequence<byte> body) =>
        throw new InvalidOperationException("the broker only writes this message");
}

using System.Buffers;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>A message to the broker: a batch, or a control message.</summary>
internal readonly record struct ProduceSend(ProduceRequest? Control, ProduceHead Head, ReadOnlyMemory<byte> Records);

/// <summary>A message from the broker: an ack, or a control message.</summary>
internal readonly record struct ProduceReply(ProduceResponse? Control, ProduceAckView Ack);

/// <summary>The produce stream, with codecs that do not copy a batch and allocate nothing for an ack without an error.</summary>
internal static class ProduceStreamMethod
{
    public static readonly Method<ProduceSend, ProduceReply> Produce =
        ProducerMethods.Produce.WithCodecs(new OutMarshaller(), new InMarshaller());

    public static readonly Method<ProduceSend, ProduceReply> Import =
        MirrorMethods.Import.WithCodecs(Produce.RequestMarshaller, Produce.ResponseMarshaller);

    private sealed class OutMarshaller : Marshaller<ProduceSend>
    {
        public override int GetSize(ProduceSend message) =>
            message.Control?.CalculateSize() ?? ProduceCodec.SizeOf(message.Head, message.Records.Length);

        public override void Serialize(ProduceSend message, IBufferWriter<byte> output)
        {
            if (message.Control is not null)
            {
                message.Control.WriteTo(output);
                return;
            }

            int headBytes = ProduceCodec.HeadBytes(message.Head, message.Records.Length);
            ProduceCodec.WriteHead(message.Head, message.Records.Length, output.GetSpan(headBytes)[..headBytes]);
            output.Advance(headBytes);
        }

        /// <summary>The sender keeps the batch until the write has completed.</summary>
        public override ReadOnlyMemory<byte> TailOf(ProduceSend message) => message.Records;

        public override ProduceSend Deserialize(in ReadOnlySequence<byte> body) =>
            throw new NotSupportedException("a client does not read requests");
    }

    private sealed class InMarshaller : Marshaller<ProduceReply>
    {
        public override int GetSize(ProduceReply message) => throw new NotSupportedException("a client does not write responses");

        public override void Serialize(ProduceReply message, IBufferWriter<byte> output) =>
            throw new NotSupportedException("a client does not write responses");

        public override ProduceReply Deserialize(in ReadOnlySequence<byte> body)
        {
            if (!ProduceAckCodec.TryParse(body, out bool isAck, out ProduceAckView ack))
            {
                throw new RpcException(new Rpc.Status(StatusCode.Internal, "The ack is malformed."));
            }

            return isAck ? new ProduceReply(null, ack) : new ProduceReply(ProduceResponse.Parser.ParseFrom(body), default);
        }
    }
}

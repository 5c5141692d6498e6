using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Server.Listeners;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>A response of a work stream: its other fields, and a log slice as its batches. It does not own the slice.</summary>
internal sealed record WorkOut(WorkResponse Head, LogSlice? Batches = null);

/// <summary>Writes the log slice straight into the response. Thread-safe.</summary>
internal sealed class WorkOutMarshaller : Marshaller<WorkOut>
{
    public override int GetSize(WorkOut message) => HeadBytes(message) + (message.Batches?.Length ?? 0);

    public override void Serialize(WorkOut message, IBufferWriter<byte> output)
    {
        WriteHead(message, output);
        if (message.Batches is not null)
        {
            SliceWriting.Write(message.Batches, output);
        }
    }

    public override ValueTask SerializeAsync(WorkOut message, PipeWriter output, CancellationToken cancellationToken)
    {
        WriteHead(message, output);
        return message.Batches is null ? default : SliceWriting.WriteAsync(message.Batches, output, cancellationToken);
    }

    public override WorkOut Deserialize(in ReadOnlySequence<byte> body) =>
        throw new InvalidOperationException("the broker only writes this message");

    private static int HeadBytes(WorkOut message) => message.Head.CalculateSize() + (message.Batches is null ? 0
        : CodedOutputStream.ComputeTagSize(WorkResponse.BatchesFieldNumber) + CodedOutputStream.ComputeLengthSize(message.Batches.Length));

    private static void WriteHead(WorkOut message, IBufferWriter<byte> output)
    {
        byte[] bytes = new byte[HeadBytes(message)];
        using var head = new CodedOutputStream(bytes);
        message.Head.WriteTo(head);
        if (message.Batches is not null)
        {
            head.WriteTag(WorkResponse.BatchesFieldNumber, WireFormat.WireType.LengthDelimited);
            head.WriteLength(message.Batches.Length);
        }

        output.Write(bytes);
    }
}

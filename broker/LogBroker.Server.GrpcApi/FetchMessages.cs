using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Listeners;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// A fetch response: for each partition its header fields, and the log slice that follows them. It does not own the slices.
/// </summary>
internal sealed class FetchOut
{
    public List<(FetchedHead Head, LogSlice Slice)> Partitions { get; } = [];

    public GrpcAddresses Addresses { get; init; }

    public void Add(TopicPartition partition, in FetchedItem item, long id = 0)
    {
        var head = new FetchedHead(
            partition.Topic,
            partition.Partition,
            item.Error is null ? null : Addresses.ToStatus(item.Error),
            item.LogStart.Value,
            item.End.Value,
            item.LeaderEpoch.Value);
        Partitions.Add((head with { Id = id }, item.Slice));
    }
}

/// <summary>Writes the header fields and log slices straight into the response. Thread-safe.</summary>
internal sealed class FetchOutMarshaller : Marshaller<FetchOut>
{
    public override int GetSize(FetchOut message)
    {
        long size = 0;
        foreach ((FetchedHead head, LogSlice slice) in message.Partitions)
        {
            size += FetchCodec.SizeOf(head, slice.Length);
        }

        return checked((int)size);
    }

    public override void Serialize(FetchOut message, IBufferWriter<byte> output)
    {
        foreach ((FetchedHead head, LogSlice slice) in message.Partitions)
        {
            WriteHead(head, slice.Length, output);
            SliceWriting.Write(slice, output);
        }
    }

    public override async ValueTask SerializeAsync(FetchOut message, PipeWriter output, CancellationToken cancellationToken)
    {
        foreach ((FetchedHead head, LogSlice slice) in message.Partitions)
        {
            WriteHead(head, slice.Length, output);
            await SliceWriting.WriteAsync(slice, output, cancellationToken);
        }
    }

    public override FetchOut Deserialize(in ReadOnlySequence<byte> body) =>
        throw new InvalidOperationException("the broker only writes this message");

    private static void WriteHead(in FetchedHead head, int batchesBytes, IBufferWriter<byte> output)
    {
        int size = FetchCodec.HeadBytes(head, batchesBytes);
        FetchCodec.WriteHead(head, batchesBytes, output.GetSpan(size)[..size]);
        output.Advance(size);
    }
}

/// <summary>An event of a read stream: a frame (a header and a log slice of batches), or a control event.</summary>
internal sealed class ReadOut
{
    public ReadFrameHead Head { get; init; }

    public FetchedSlices? Fetched { get; init; }

    public ReadEvent? ControlEvent { get; init; }

    public LogSlice Slice => Fetched!.Items[0].Slice;
}

/// <summary>Writes frames from their slices, other events by the generated codec. Thread-safe.</summary>
internal sealed class ReadOutMarshaller : Marshaller<ReadOut>
{
    public override int GetSize(ReadOut message) =>
        message.ControlEvent?.CalculateSize() ?? ReadFrameCodec.SizeOf(message.Head, message.Slice.Length);

    public override void Serialize(ReadOut message, IBufferWriter<byte> output)
    {
        if (message.ControlEvent is not null)
        {
            message.ControlEvent.WriteTo(output);
            return;
        }

        WriteHead(message, output);
        SliceWriting.Write(message.Slice, output);
    }

    public override ValueTask SerializeAsync(ReadOut message, PipeWriter output, CancellationToken cancellationToken)
    {
        if (message.ControlEvent is not null)
        {
            message.ControlEvent.WriteTo(output);
            return ValueTask.CompletedTask;
        }

        WriteHead(message, output);
        return SliceWriting.WriteAsync(message.Slice, output, cancellationToken);
    }

    public override ReadOut Deserialize(in ReadOnlySequence<byte> body) =>
        throw new InvalidOperationException("the broker only writes this message");

    private static void WriteHead(ReadOut message, IBufferWriter<byte> output)
    {
        int size = ReadFrameCodec.HeadBytes(message.Head, message.Slice.Length);
        ReadFrameCodec.WriteHead(message.Head, message.Slice.Length, output.GetSpan(size)[..size]);
        output.Advance(size);
    }
}

using Google.Protobuf;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using QueueStatePart = LogBroker.Protocol.Peer.V1.QueueStatePart;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Mirrors. Only translates between messages and broker calls.</summary>
public sealed class MirrorsService(IBroker broker, StreamLimits limits)
{
    /// <summary>It must fit into a message between nodes.</summary>
    private const int PartBytesMax = 8 * 1024 * 1024;
    private const int ProblemCharsMax = 1_000;
    private const long TimeMsMax = long.MaxValue / TimeSpan.TicksPerMillisecond;

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        new ProducerService(broker, limits).AddStream(table, MirrorMethods.Import, isImport: true);
        table.Unary(MirrorMethods.ImportOffsets, ImportOffsets);
        table.Unary(MirrorMethods.ImportQueue, ImportQueue);
        table.Unary(MirrorMethods.ReportLag, ReportLag);
    }

    private async Task<ImportOffsetsResponse> ImportOffsets(ImportOffsetsRequest request, ServerCallContext context)
    {
        OffsetToStore[] offsets = [.. request.Offsets.Select(o => new OffsetToStore(new(o.Topic, o.Partition), o.Offset, -1, o.Metadata))];
        Result<OffsetImport> result = await broker.Mirrors.ImportOffsets(request.Group, offsets, context.CancellationToken);
        return result.IsOk
            ? new ImportOffsetsResponse { Result = (ImportOffsetsResponse.Types.Result)result.Value }
            : context.Refuse<ImportOffsetsResponse>(result.Error);
    }

    private async Task<ImportQueueResponse> ImportQueue(ImportQueueRequest request, ServerCallContext context)
    {
        Result<QueueStatePart> part = Parse(request.Part);
        BrokerError? error = part.Error
            ?? await broker.Queues.Import(request.Queue, new(request.Topic, request.Partition), part.Value, context.CancellationToken);
        return error is null ? new ImportQueueResponse() : context.Refuse<ImportQueueResponse>(error);
    }

    private Task<ReportLagResponse> ReportLag(ReportLagRequest request, ServerCallContext context)
    {
        if (request.Topics.Select(Check).FirstOrDefault(e => e is not null) is { } error)
        {
            return Task.FromResult(context.Refuse<ReportLagResponse>(error));
        }

        foreach (MirrorLag lag in request.Topics)
        {
            // A copy, because the request's unknown fields may have any size.
            var kept = new MirrorLag { Topic = lag.Topic, Records = lag.Records };
            kept.Problem = string.Concat(lag.Problem.EnumerateRunes().Take(ProblemCharsMax));
            if (lag.HasTimeMs)
            {
                kept.TimeMs = lag.TimeMs;
            }

            broker.Mirrors.Report(kept);
        }

        return Task.FromResult(new ReportLagResponse());
    }

    private static Result<QueueStatePart> Parse(ByteString part)
    {
        if (RequestErrors.OutOfRange("the size of part", part.Length, 1, PartBytesMax) is { } error)
        {
            return error;
        }

        try
        {
            return QueueStatePart.Parser.WithDiscardUnknownFields(true).ParseFrom(part);
        }
        catch (InvalidProtocolBufferException e)
        {
            return RequestErrors.Invalid("part", $"({part.Length} bytes)", $"must be a part that ExportQueue has returned: {e.Message}");
        }
    }

    private static BrokerError? Check(MirrorLag lag) =>
        RequestErrors.OutOfRange("records", lag.Records, 0, long.MaxValue) ?? RequestErrors.OutOfRange("time_ms", lag.TimeMs, 0, TimeMsMax);
}

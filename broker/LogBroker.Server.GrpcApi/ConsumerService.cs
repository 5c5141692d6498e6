using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Listeners;
using LogBroker.Server.Search;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Consumer. Only translates between messages and broker calls.</summary>
public sealed class ConsumerService(IBroker broker, StreamLimits limits)
{
    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(ConsumerMethods.Fetch.WithResponses(new FetchOutMarshaller()), Fetch);
        table.Duplex(
            ConsumerMethods.StreamFetch.WithResponses(new FetchOutMarshaller()),
            (requests, responses, context) => new FetchStream(broker, context).RunAsync(requests, responses));
        table.ServerStreaming(ConsumerMethods.Read.WithResponses(new ReadOutMarshaller()), (request, responses, context) =>
            new ReadStream(broker, limits, request, responses, context).RunAsync());
        table.Unary(ConsumerMethods.ListOffsets, ListOffsets);
        var search = new NodeSearch(broker, limits.Time);
        table.Unary(ConsumerMethods.FilteredFetch, (request, context) => FilteredFetch.RunAsync(search, request, context));
        table.ServerStreaming(ConsumerMethods.Search, (request, responses, context) =>
            SearchStream.RunAsync(search, request, isQuery: false, responses, context));
        table.ServerStreaming(ConsumerMethods.Query, (request, responses, context) =>
            SearchStream.RunAsync(search, request, isQuery: true, responses, context));
    }

    internal static SkippedOffsets ToMessage(OffsetGap gap) => new() { FromOffset = gap.From, UntilOffset = gap.Until };

    /// <summary>Converts a requested position to the broker's query.</summary>
    internal static Result<LogQuery> QueryOf(Position? position, string field) => position?.PositionCase switch
    {
        Position.PositionOneofCase.Start => new LogQuery(LogQueryKind.AfterStart, 0),
        Position.PositionOneofCase.End => new LogQuery(LogQueryKind.BeforeEnd, 0),
        Position.PositionOneofCase.Offset => new LogQuery(LogQueryKind.Offset, position.Offset),
        Position.PositionOneofCase.AfterStart => Relative(LogQueryKind.AfterStart, position.AfterStart, field + ".after_start"),
        Position.PositionOneofCase.BeforeEnd => Relative(LogQueryKind.BeforeEnd, position.BeforeEnd, field + ".before_end"),
        Position.PositionOneofCase.TimestampMs => new LogQuery(LogQueryKind.Timestamp, position.TimestampMs),
        _ => RequestErrors.Invalid(field, "(none)", "must be one of start, end, offset, after_start, before_end, timestamp_ms"),
    };

    private static Result<LogQuery> Relative(LogQueryKind kind, long value, string field) =>
        RequestErrors.OutOfRange(field, value, 0, long.MaxValue) is { } error ? error : new LogQuery(kind, value);

    private async Task<FetchOut> Fetch(FetchRequest request, ServerCallContext context)
    {
        if (FetchRequests.Check(request) is { } error)
        {
            return context.Refuse<FetchOut>(error);
        }

        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        try
        {
            Throttle throttle = AuthorizedCall.Of(context).Throttle;
            await throttle.WaitAsync(QuotaKeys.ConsumerByteRate, abort.Token);
            FetchCommand command = FetchRequests.CommandOf(request, throttle) with { PassesBatchesOn = true };
            var result = await broker.Fetch(command, abort.Token);
            if (!result.IsOk)
            {
                return context.Refuse<FetchOut>(result.Error);
            }

            context.DisposeAtEnd(result.Value);
            throttle.Charge(QuotaKeys.ConsumerByteRate, result.Value.Bytes);
            AuthorizedCall.Of(context).Traffic.OnFetched(command, result.Value);
            return ResponseOf(request, result.Value, context.Addresses);
        }
        catch (OperationCanceledException) when (context.Stopping.IsCancellationRequested)
        {
            return context.Refuse<FetchOut>(new BrokerError(ErrorCode.ShuttingDown, "the node is stopping"));
        }
    }

    private static FetchOut ResponseOf(FetchRequest request, FetchedSlices fetched, GrpcAddresses addresses)
    {
        var response = new FetchOut { Addresses = addresses };
        for (int i = 0; i < request.Partitions.Count; i++)
        {
            response.Add(new TopicPartition(request.Partitions[i].Topic, request.Partitions[i].Partition), fetched.Items[i]);
        }

        return response;
    }

    private async Task<ListOffsetsResponse> ListOffsets(ListOffsetsRequest request, ServerCallContext context)
    {
        if (RequestErrors.TooMany("partitions", request.Partitions.Count, Limits.PartitionsPerFetchMax) is { } error)
        {
            return context.Refuse<ListOffsetsResponse>(error);
        }

        var response = new ListOffsetsResponse();
        foreach (var partition in request.Partitions)
        {
            response.Partitions.Add(await ListOffset(partition, request.Isolation, context));
        }

        return response;
    }

    private async ValueTask<ListedOffset> ListOffset(ListOffsetsPartition partition, Isolation isolation, ServerCallContext context)
    {
        var listed = new ListedOffset { Topic = partition.Topic, Partition = partition.Partition, TimestampMs = -1 };
        var query = QueryOf(partition.Position, "position");
        var error = query.Error;
        if (error is null)
        {
            var requested = query.Value with { WithAge = partition.WithAge, ReadsUncommitted = isolation == Isolation.Uncommitted };
            var found = await broker.FindOffset(
                new TopicPartition(partition.Topic, partition.Partition), requested, context.CancellationToken);
            error = found.Error;
            if (error is null)
            {
                listed.Offset = found.Value.Offset.Value;
                listed.TimestampMs = found.Value.TimestampMs;
                listed.LeaderEpoch = found.Value.LeaderEpoch.Value;
                listed.Gaps.Add(broker.Topics.Find(partition.Topic)?.GapsOf(partition.Partition).Select(ToMessage) ?? []);
                if (partition.WithAge)
                {
                    listed.AgeMs = found.Value.AgeMs;
                    listed.OnlyMarkersFollow = found.Value.OnlyMarkersFollow;
                }
            }
        }

        listed.Error = error is null ? null : context.Addresses.ToStatus(error);
        return listed;
    }
}

using Google.Protobuf;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Server.Listeners;
using LogBroker.Server.Security;
using LogBroker.Views;
using WireFreshness = LogBroker.Protocol.V1.TableFreshness;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Tables, which reads compacted topics by key. Only translates to broker calls.</summary>
public sealed class TablesService(IBroker broker)
{
    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(TableMethods.Get, Get);
        table.Duplex(TableMethods.StreamGet, StreamGet);
        table.ServerStreaming(TableMethods.Scan, Scan);
    }

    private async Task<TableGetResponse> Get(TableGetRequest request, ServerCallContext context)
    {
        Result<TableGetResponse> found = await FindAsync(request, AuthorizedCall.Of(context).Throttle, context.CancellationToken);
        return found.IsOk ? found.Value : context.Refuse<TableGetResponse>(found.Error);
    }

    private async Task StreamGet(
        IAsyncStreamReader<TableGetRequest> requests, IServerStreamWriter<TableStreamGetResponse> responses, ServerCallContext context)
    {
        AuthorizedCall call = AuthorizedCall.Of(context);
        var output = new BufferedResponses<TableStreamGetResponse>(responses, context);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        while (await requests.MoveNext(abort.Token))
        {
            await call.Throttle.WaitAsync(QuotaKeys.RequestPercentage, abort.Token);
            call.RequireValid();
            ValueTask<Result<TableGetResponse>> finding;
            using (call.Throttle.TimeRequest())
            {
                finding = CallPermissions.Check(call.Caller, requests.Current) is { } denied
                    ? new(denied)
                    : FindAsync(requests.Current, call.Throttle, abort.Token);
            }

            Result<TableGetResponse> found = await finding;
            await output.WriteAsync(found.IsOk ? new() { Found = found.Value } : new() { Error = call.Addresses.ToStatus(found.Error) });
        }
    }

    private async ValueTask<Result<TableGetResponse>> FindAsync(TableGetRequest request, Throttle throttle, CancellationToken cancellation)
    {
        if ((RequestErrors.TooMany("keys", request.Keys.Count, Limits.TableKeysMax)
            ?? CheckAppliedMin(request.AppliedOffsetMin)) is { } error)
        {
            return error;
        }

        var keys = new ReadOnlyMemory<byte>[request.Keys.Count];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = request.Keys[i].Memory;
        }

        var query = new TableGet(new TopicPartition(request.Topic, request.Partition), keys)
        {
            Linearizable = request.Linearizable,
            AllowsFollower = request.AllowFollower,
            AppliedMin = new Offset(request.AppliedOffsetMin),
        };
        await throttle.WaitAsync(QuotaKeys.ConsumerByteRate, cancellation);
        var result = await broker.GetTable(query, cancellation);
        if (!result.IsOk)
        {
            return result.Error;
        }

        var response = new TableGetResponse
        {
            Freshness = FreshnessOf(result.Value.Freshness),
            PartitionCount = result.Value.PartitionCount,
        };
        response.Entries.Capacity = keys.Length;
        foreach (var record in result.Value.Entries)
        {
            response.Entries.Add(EntryOf(record));
        }

        throttle.Charge(QuotaKeys.ConsumerByteRate, response.CalculateSize());
        return response;
    }

    /// <summary>Sends each page before it reads the next. Always sends at least one message, which reports the table's freshness.</summary>
    private async Task Scan(TableScanRequest request, IServerStreamWriter<TableScanResponse> responses, ServerCallContext context)
    {
        BrokerError? error =
            RequestErrors.OutOfRange("entries_max", request.EntriesMax, 0, long.MaxValue) ?? CheckAppliedMin(request.AppliedOffsetMin);
        if (error is not null)
        {
            throw ErrorMap.Exception(error);
        }

        long left = request.EntriesMax == 0 ? long.MaxValue : request.EntriesMax;
        // A bare `null` would become empty memory.
        ReadOnlyMemory<byte>? after = request.After.IsEmpty ? default(ReadOnlyMemory<byte>?) : request.After.Memory;
        var query = new TableScan(new TopicPartition(request.Topic, request.Partition), request.Prefix.Memory, after)
        {
            EntriesMax = left,
            Linearizable = request.Linearizable,
            AllowsFollower = request.AllowFollower,
            AppliedMin = new Offset(request.AppliedOffsetMin),
        };
        Throttle throttle = AuthorizedCall.Of(context).Throttle;
        for (bool isFirst = true; ; isFirst = false)
        {
            await throttle.WaitAsync(QuotaKeys.ConsumerByteRate, context.CancellationToken);
            var page = await broker.ScanTable(query, context.CancellationToken);
            if (!page.IsOk)
            {
                throw context.Addresses.ToStatus(page.Error).ToException();
            }

            var (entries, next, freshness) = page.Value;
            left -= entries.Count;
            bool isLast = next is null || left <= 0;
            if (entries.Count > 0 || isFirst || isLast)
            {
                var response = new TableScanResponse { Freshness = FreshnessOf(freshness) };
                foreach (var record in entries)
                {
                    response.Entries.Add(EntryOf(record));
                }

                throttle.Charge(QuotaKeys.ConsumerByteRate, response.CalculateSize());
                await responses.WriteAsync(response);
            }

            if (isLast)
            {
                return;
            }

            // The materialized table only advances, so later pages are at least as fresh as the first.
            query = query with { After = next, EntriesMax = left, Linearizable = false, AppliedMin = Offset.Zero };
        }
    }

    private static BrokerError? CheckAppliedMin(long offset) => RequestErrors.OutOfRange("applied_offset_min", offset, 0, long.MaxValue);

    private static TableEntry EntryOf(in TableRecord record) => new()
    {
        Key = UnsafeByteOperations.UnsafeWrap(record.Key),
        Found = record.IsFound,
        Value = UnsafeByteOperations.UnsafeWrap(record.Value),
        Offset = record.Offset,
        TimestampMs = record.TimestampMs,
    };

    private static WireFreshness FreshnessOf(in Views.TableFreshness freshness) => new()
    {
        AppliedOffset = freshness.Applied.Value,
        HighWatermark = freshness.HighWatermark.Value,
        BehindMs = freshness.BehindMs,
    };
}

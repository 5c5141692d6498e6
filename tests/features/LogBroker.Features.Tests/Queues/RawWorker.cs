using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Features.Tests.Queues;

/// <summary>A worker without the SDK, for partition 0 of the topic that has its queue's name.</summary>
internal sealed class RawWorker(string server, string queue, string id = "raw") : IDisposable
{
    private static readonly CallOptions Patient = new(timeout: TimeSpan.FromMinutes(1));

    private readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://" + server);
    private AsyncDuplexStreamingCall<WorkRequest, WorkResponse>? _call;

    public AsyncDuplexStreamingCall<WorkRequest, WorkResponse> Call => _call ??= _channel.Duplex(QueueMethods.Work, Patient);

    public ValueTask OpenAsync(int credit, long sequence = 0) => Call.RequestStream.WriteAsync(new WorkRequest
    {
        Open = new() { Queue = queue, WorkerId = id, Sequence = sequence, Partitions = { new WorkPartition { Topic = queue } } },
        CreditRecords = credit,
        CreditBytes = int.MaxValue,
    });

    /// <summary>Sends a request in protobuf's JSON form, with single quotes and with TOPIC for the topic's name.</summary>
    public ValueTask SendAsync(string json) =>
        Call.RequestStream.WriteAsync(WorkRequest.Parser.ParseJson(json.Replace('\'', '"').Replace("TOPIC", queue)));

    public async Task<WorkResponse> ReadAsync()
    {
        Assert.True(await Call.ResponseStream.MoveNext());
        return Call.ResponseStream.Current;
    }

    public async Task<ReceivedRecord[]> ReceiveAsync(int records = 1, int waitMs = 30_000)
    {
        using var call = _channel.Unary(
            QueueMethods.Receive,
            new ReceiveRequest { Queue = queue, WorkerId = id, Topic = queue, MaxRecords = records, MaxWaitMs = waitMs },
            Patient);
        return [.. (await call.ResponseAsync).Records];
    }

    public async Task<SettledPartition.Types.Outcome> AcceptAsync(long offset)
    {
        var range = new SettleRange { First = offset, Action = SettleRange.Types.Action.Accept };
        using var call = _channel.Unary(
            QueueMethods.Settle,
            new SettleRequest { Queue = queue, WorkerId = id, Partitions = { new SettlePartition { Topic = queue, Ranges = { range } } } },
            Patient);
        return Assert.Single(Assert.Single((await call.ResponseAsync).Partitions).Outcomes);
    }

    public void Dispose()
    {
        _call?.Dispose();
        _channel.Dispose();
    }
}

using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A StreamFetch call, message by message.</summary>
internal sealed class RawFetchStream(GrpcChannel channel, bool allowsDirect = true, Rpc.Metadata? headers = null) : IDisposable
{
    public AsyncDuplexStreamingCall<StreamFetchRequest, FetchResponse> Call { get; } = channel.Duplex(
        ConsumerMethods.StreamFetch, new CallOptions(headers, TimeSpan.FromMinutes(4)) { AllowDirectConnection = allowsDirect });

    public static StreamFetchPartition Partition(long id, string topic, int partition = 0, long offset = 0) =>
        new() { Id = id, From = new() { Topic = topic, Partition = partition, Offset = offset } };

    public async Task SendAsync(StreamFetchRequest request) => await Call.RequestStream.WriteAsync(request);

    /// <summary>The next response that is not a heartbeat.</summary>
    public async Task<FetchedPartition[]> NextAsync()
    {
        do
        {
            Assert.True(await Call.ResponseStream.MoveNext());
        }
        while (Call.ResponseStream.Current.Partitions.Count == 0);

        return [.. Call.ResponseStream.Current.Partitions];
    }

    /// <summary>Gets one response without batches, for a partition that the topic does not have. It leaves one byte of credit.</summary>
    public async Task PingAsync(string topic)
    {
        await SendAsync(new() { Add = { Partition(-1, topic, 9_999) }, CreditBytes = 1 });
        Assert.Equal(-1, Assert.Single(await NextAsync()).Id);
    }

    public Task UntilDirectAsync(string topic) => Wait.UntilAsync(async () =>
    {
        await PingAsync(topic);
        return Call.IsDirect;
    });

    public async Task<string?> TicketAsync() =>
        (await Call.ResponseHeadersAsync).Where(h => h.Key == "logbroker-direct-ticket").Select(h => h.Value).SingleOrDefault();

    public void Dispose() => Call.Dispose();
}

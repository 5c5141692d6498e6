using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Queries one server for its samples and connections, without retries. Thread-safe.</summary>
internal sealed class SampleCalls(BrokerCalls calls)
{
    private readonly LeaderCalls _servers = new(calls);

    public Task<ListLatestSamplesResponse> LatestAsync(string server, ListLatestSamplesRequest request, CancellationToken cancellation) =>
        _servers.CallServerAsync(server, ServerMethods.ListLatestSamples, request, cancellation);

    public Task<GetSampleHistoryResponse> HistoryAsync(string server, GetSampleHistoryRequest request, CancellationToken cancellation) =>
        _servers.CallServerAsync(server, ServerMethods.GetSampleHistory, request, cancellation);

    public Task<ListConnectionsResponse> ConnectionsAsync(string server, ListConnectionsRequest request, CancellationToken cancellation) =>
        _servers.CallServerAsync(server, ServerMethods.ListConnections, request, cancellation);
}

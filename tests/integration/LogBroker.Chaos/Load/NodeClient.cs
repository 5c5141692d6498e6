using Google.Protobuf.Reflection;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Chaos;

/// <summary>A raw gRPC client for one node, without the SDK's routing or retries. Thread-safe.</summary>
internal sealed class NodeClient : IAsyncDisposable
{
    private static readonly ServiceDescriptor ConsumerService = ConsumerReflection.Descriptor.Services[0];
    private static readonly ServiceDescriptor ClusterService = ClusterReflection.Descriptor.Services[0];
    private static readonly ServiceDescriptor ProducerService = ProducerReflection.Descriptor.Services[0];

    private static readonly ServiceDescriptor GroupsService = GroupsReflection.Descriptor.Services[0];

    private static readonly Method<FindCoordinatorRequest, FindCoordinatorResponse> FindCoordinatorMethod =
        Method.Create(GroupsService, "FindCoordinator", FindCoordinatorRequest.Parser, FindCoordinatorResponse.Parser);

    private static readonly Method<CommitOffsetsRequest, CommitOffsetsResponse> CommitOffsetsMethod =
        Method.Create(GroupsService, "CommitOffsets", CommitOffsetsRequest.Parser, CommitOffsetsResponse.Parser);

    private static readonly Method<FetchRequest, FetchResponse> FetchMethod =
        Method.Create(ConsumerService, "Fetch", FetchRequest.Parser, FetchResponse.Parser);

    private static readonly Method<GetMetadataRequest, GetMetadataResponse> GetMetadataMethod =
        Method.Create(ClusterService, "GetMetadata", GetMetadataRequest.Parser, GetMetadataResponse.Parser);

    private static readonly Method<ListClusterPartitionsRequest, ListClusterPartitionsResponse> ListPartitionsMethod =
        Method.Create(ClusterService, "ListClusterPartitions", ListClusterPartitionsRequest.Parser, ListClusterPartitionsResponse.Parser);

    private static readonly Method<ProduceRequest, ProduceResponse> ProduceMethod =
        Method.Create(ProducerService, "Produce", ProduceRequest.Parser, ProduceResponse.Parser);

    private static readonly Method<InitProducerRequest, InitProducerResponse> InitProducerMethod =
        Method.Create(ProducerService, "InitProducer", InitProducerRequest.Parser, InitProducerResponse.Parser);

    private readonly GrpcChannel _channel;

    /// <param name="address">The node's client address.</param>
    /// <param name="isPinged">False disables keepalive pings, so an unresponsive connection and its calls stay open.</param>
    public NodeClient(string address, bool isPinged = true)
    {
        var options = new GrpcChannelOptions { ReceiveBytesMax = 64 << 20, ConnectTimeout = TimeSpan.FromSeconds(2) };
        _channel = GrpcChannel.ForAddress(
            "http://" + address, isPinged ? options : options with { KeepAlivePingDelay = Timeout.InfiniteTimeSpan });
    }

    /// <summary>Retries an idempotent request until any response arrives. On a busy machine even connecting can time out.</summary>
    /// <exception cref="TimeoutException">No response arrived in time.</exception>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> request, TimeSpan deadline)
    {
        T? response = default;
        string lastError = "nothing";
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    response = await request();
                    return true;
                }
                catch (RpcException e)
                {
                    lastError = $"{e.Status}";
                    return false;
                }
            },
            deadline,
            () => $"there is an answer, but {lastError}");
        return response!;
    }

    public Task<GetMetadataResponse> GetMetadataAsync(TimeSpan timeout, params string[] topics)
    {
        var request = new GetMetadataRequest();
        request.Topics.Add(topics);
        return CallAsync(GetMetadataMethod, request, timeout);
    }

    /// <summary>All partitions, internal ones too, with the progress of their replicas where this node leads.</summary>
    public Task<ListClusterPartitionsResponse> ListPartitionsAsync(TimeSpan timeout) =>
        CallAsync(ListPartitionsMethod, new ListClusterPartitionsRequest(), timeout);

    /// <summary>Fetches from this node's replicas, leader or follower, up to their local high watermarks.</summary>
    public Task<FetchResponse> FetchHereAsync(
        IEnumerable<FetchPartition> partitions, TimeSpan timeout, int waitMs = 0, int bytesMax = 0)
    {
        var request = new FetchRequest { MaxWaitMs = waitMs, MaxBytes = bytesMax, AllowFollower = true };
        request.Partitions.Add(partitions);
        return CallAsync(FetchMethod, request, timeout);
    }

    /// <summary>The same for one partition, where a new leader that does not serve yet counts as no response.</summary>
    /// <exception cref="RpcException">No response arrived.</exception>
    public async Task<FetchedPartition> ReadHereAsync(FetchPartition partition, TimeSpan timeout, int bytesMax = 0)
    {
        FetchedPartition fetched = (await FetchHereAsync([partition], timeout, bytesMax: bytesMax)).Partitions.Single();
        return fetched.Error is { } error && Protocol.StatusDetails.ToError(error).Code == ErrorCode.OffsetNotAvailable
            ? throw new RpcException(new Status(StatusCode.Unavailable, error.Message))
            : fetched;
    }

    /// <summary>Returns a group's coordinator according to this node.</summary>
    public Task<FindCoordinatorResponse> FindCoordinatorAsync(string group, TimeSpan timeout) =>
        CallAsync(FindCoordinatorMethod, new FindCoordinatorRequest { Group = group }, timeout);

    /// <summary>Sends the commit request unchanged, without the SDK's safeguards.</summary>
    public Task<CommitOffsetsResponse> CommitOffsetsAsync(CommitOffsetsRequest request, TimeSpan timeout) =>
        CallAsync(CommitOffsetsMethod, request, timeout);

    /// <summary>Requests a producer id.</summary>
    public async Task<ProducerId> InitProducerAsync(TimeSpan timeout) =>
        new((await CallAsync(InitProducerMethod, new InitProducerRequest(), timeout)).ProducerId);

    /// <summary>Sends one batch on a new stream and returns the acknowledgement or error.</summary>
    /// <exception cref="RpcException">No response arrived.</exception>
    public async Task<ProduceAck> ProduceAsync(ProduceBatch batch, TimeSpan timeout)
    {
        using var stream = _channel.Duplex(ProduceMethod, new CallOptions(timeout: timeout));
        await stream.RequestStream.WriteAsync(new ProduceRequest { Open = new ProduceOpen { ClientId = "chaos" } });
        await stream.RequestStream.WriteAsync(new ProduceRequest { Batch = batch });
        while (await stream.ResponseStream.MoveNext())
        {
            if (stream.ResponseStream.Current.MessageCase == ProduceResponse.MessageOneofCase.Ack)
            {
                return stream.ResponseStream.Current.Ack;
            }
        }

        throw new RpcException(new Status(StatusCode.Unavailable, "the stream ended without an answer"));
    }

    public ValueTask DisposeAsync() => _channel.DisposeAsync();

    private async Task<TResponse> CallAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout) =>
        await _channel.Unary(method, request, new CallOptions(timeout: timeout));
}

using LogBroker.Kafka;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Keeps the latest metadata, and routes calls to a given broker or to any reachable one. Thread-safe.</summary>
internal sealed class BrokerRouter(BrokerAddress[] bootstrap, ConnectionPool connections)
{
    private volatile SourceMetadata? _metadata;
    private volatile BrokerAddress? _preferred;

    public async ValueTask<SourceMetadata> GetCachedMetadataAsync(CancellationToken cancellation) =>
        _metadata ?? await RefreshMetadataAsync(cancellation);

    public async Task<SourceMetadata> RefreshMetadataAsync(CancellationToken cancellation) => _metadata = await UseAnyAsync(
        async (connection, token) =>
        {
            var request = new MetadataRequest { Topics = null, AllowAutoTopicCreation = false };
            var response = await connection.CallAsync<MetadataResponse>(KafkaApi.Metadata, request, token);
            bool hasEpochs = connection.VersionOf(KafkaApi.Metadata) >= SourceVersions.MetadataWithReliableEpochsMin;
            return response.Brokers.Length > 0
                ? new SourceMetadata(
                    response.ClusterId ?? "",
                    [.. response.Brokers.Select(broker => new SourceBroker(broker.NodeId, broker.Host, broker.Port))],
                    [.. response.Topics.Select(topic => TopicOf(topic, hasEpochs))])
                : throw new SourceException(SourceFailure.Unavailable, $"the source at {connection.Address} is still starting");
        },
        cancellation);

    /// <summary>Lets another broker supply the next metadata, because the current one may be isolated from its cluster.</summary>
    public void OnStaleMetadata() => _preferred = null;

    public Task<T> CallAsync<T>(int brokerId, KafkaApi api, IKafkaMessage request, CancellationToken cancellation)
        where T : IKafkaMessage<T> => UseAsync(brokerId, connection => connection.CallAsync<T>(api, request, cancellation), cancellation);

    public Task<T> CallAnyAsync<T>(KafkaApi api, IKafkaMessage request, CancellationToken cancellation)
        where T : IKafkaMessage<T> => UseAnyAsync((connection, token) => connection.CallAsync<T>(api, request, token), cancellation);

    /// <summary>Returns null if the broker lacks the API.</summary>
    public Task<T?> CallAnyIfSupportedAsync<T>(KafkaApi api, IKafkaMessage request, CancellationToken cancellation)
        where T : class, IKafkaMessage<T> => UseAnyAsync(
            async (connection, token) => connection.Supports(api) ? await connection.CallAsync<T>(api, request, token) : null,
            cancellation);

    public async Task<T> UseAsync<T>(int brokerId, Func<BrokerConnection, Task<T>> call, CancellationToken cancellation)
    {
        SourceBroker broker = _metadata?.Brokers.FirstOrDefault(known => known.Id == brokerId)
            ?? (await RefreshMetadataAsync(cancellation)).Brokers.FirstOrDefault(known => known.Id == brokerId)
            ?? throw new SourceException(SourceFailure.Unavailable, $"broker {brokerId} of the source is offline");
        var address = new BrokerAddress(broker.Host, broker.Port);
        try
        {
            return await connections.UseAsync(address, call, cancellation);
        }
        catch (SourceException e)
        {
            OnStaleMetadata();
            string origin = bootstrap.Contains(address) ? "" : $" (the address is from advertised.listeners of broker {brokerId})";
            throw new SourceException(e.Failure, e.Message + origin);
        }
    }

    public async Task<T> UseAnyAsync<T>(Func<BrokerConnection, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        if (_preferred is { } preferred)
        {
            try
            {
                return await connections.UseAsync(preferred, connection => call(connection, cancellation), cancellation);
            }
            catch (SourceException)
            {
                _preferred = null;
            }
        }

        return await RaceAsync(call, cancellation);
    }

    private static SourceTopic TopicOf(MetadataResponse.MetadataResponseTopic topic, bool hasEpochs) => new(
        topic.Name ?? "",
        topic.TopicId,
        topic.IsInternal,
        [
            .. topic.Partitions.OrderBy(p => p.PartitionIndex)
                .Select(p => new SourcePartitionState(p.PartitionIndex, p.LeaderId, hasEpochs ? p.LeaderEpoch : -1, p.ReplicaNodes.Length)),
        ],
        (KafkaError)topic.ErrorCode);

    /// <summary>Tries the bootstrap servers and a few other brokers at once, so that unreachable ones cost one timeout in total.</summary>
    private async Task<T> RaceAsync<T>(Func<BrokerConnection, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        CancellationToken token = race.Token;
        IEnumerable<BrokerAddress> others = (_metadata?.Brokers ?? []).Shuffle().Take(3).Select(b => new BrokerAddress(b.Host, b.Port));
        IEnumerable<Task<(BrokerAddress, T)>> attempts = bootstrap.Union(others).Shuffle().Select(
            async address => (address, await connections.UseAsync(address, connection => call(connection, token), token)));
        var failures = new List<SourceException>();
        await foreach (Task<(BrokerAddress, T)> attempt in Task.WhenEach(attempts))
        {
            try
            {
                (BrokerAddress address, T result) = await attempt;
                _preferred = address;
                await race.CancelAsync();
                return result;
            }
            catch (SourceException e)
            {
                failures.Add(e);
            }
        }

        throw failures.Find(failure => !failure.IsRetriable) ?? failures[0];
    }
}

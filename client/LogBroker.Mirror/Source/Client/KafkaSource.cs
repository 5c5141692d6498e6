using System.Globalization;
using LogBroker.Kafka;
using LogBroker.Mirror.Source.Configuration;
using LogBroker.Mirror.Source.Registry;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Reads Kafka 2.1 or later, or a LogBroker, through Kafka's protocol.</summary>
internal sealed class KafkaSource : ISourceCluster
{
    private const int TopicsPerConfigRequest = 200;
    private const sbyte TopicResource = 2;
    private const sbyte BrokerResource = 4;
    private const sbyte Any = 1;
    private const sbyte PrefixedPattern = 4;
    private const sbyte Allow = 3;

    private readonly TimeSpan _requestTimeout;
    private readonly ConnectionPool _connections;
    private readonly BrokerRouter _brokers;
    private readonly GroupRequests _groups;

    public KafkaSource(string servers, SourceOptions options)
    {
        _requestTimeout = options.RequestTimeout;
        _connections = new ConnectionPool(options);
        _brokers = new BrokerRouter(BrokerAddress.ParseList(servers), _connections);
        _groups = new GroupRequests(_brokers);
    }

    /// <summary>Checks the addresses, and reads the properties file, if any, and its stores. The first call connects.</summary>
    /// <exception cref="SourceException">One of them is invalid.</exception>
    public static KafkaSource Open(string servers, string? commandConfig) => new(servers, SourceOptions.Load(commandConfig));

    public Task<SourceMetadata> GetMetadataAsync(CancellationToken cancellation) => _brokers.RefreshMetadataAsync(cancellation);

    public Task<IReadOnlyDictionary<SourcePartition, SourceOffset>> ListOffsetsAsync(
        IReadOnlyCollection<SourcePartition> partitions, SourceOffsetKind kind, CancellationToken cancellation) =>
        new OffsetRequests(_brokers).ListAsync(partitions, kind, cancellation);

    public async Task<SourceFetch> FetchAsync(
        int brokerId, IReadOnlyList<FetchPosition> positions, SourceFetchLimits limits, CancellationToken cancellation)
    {
        async Task<SourceFetch> RequestAsync(BrokerConnection connection)
        {
            SourceFetch response = await RecordRequests.FetchAsync(connection, positions, limits, _requestTimeout, cancellation);
            response.BrokerRunningSince = connection.RunningSince;
            return response;
        }

        SourceFetch fetch = await _brokers.UseAsync(brokerId, RequestAsync, cancellation);
        if (fetch.Partitions.Any(partition => SourceErrors.IsTransient(partition.Error)))
        {
            _brokers.OnStaleMetadata();
        }

        return fetch;
    }

    public Task<IReadOnlyList<SourceGroup>> ListGroupsAsync(CancellationToken cancellation) => _groups.ListAsync(cancellation);

    public Task<IReadOnlyList<SourceGroupOffsets>> GetCommittedOffsetsAsync(
        IReadOnlyCollection<string> groups, CancellationToken cancellation) => _groups.GetOffsetsAsync(groups, cancellation);

    public Task<IReadOnlyList<SourceQueue>> GetQueuesAsync(
        Func<string, bool> includes, IEnumerable<string> known, CancellationToken cancellation) =>
        new QueueRequests(_brokers).ReadAsync(includes, known, cancellation);

    public Task<IReadOnlyList<byte[]>?> ExportQueueAsync(string queue, SourcePartition partition, CancellationToken cancellation) =>
        new QueueRequests(_brokers).ExportAsync(queue, partition, cancellation);

    public ISourceRegistry OpenRegistry() => new SchemaRequests(_brokers);

    public async Task<IReadOnlyList<SourceTopicConfig>> GetTopicConfigsAsync(
        IReadOnlyCollection<string> topics, CancellationToken cancellation)
    {
        var configs = new List<SourceTopicConfig>();
        IEnumerable<DescribeConfigsRequest.DescribeConfigsResource> resources =
            topics.Select(name => new DescribeConfigsRequest.DescribeConfigsResource { ResourceType = TopicResource, ResourceName = name });
        foreach (DescribeConfigsRequest.DescribeConfigsResource[] chunk in resources.Chunk(TopicsPerConfigRequest))
        {
            var response = await _brokers.CallAnyAsync<DescribeConfigsResponse>(
                KafkaApi.DescribeConfigs, new DescribeConfigsRequest { Resources = chunk }, cancellation);
            configs.AddRange(response.Results.Select(result => new SourceTopicConfig(
                result.ResourceName,
                [.. result.Configs.Select(config => new SourceSetting(config.Name, config.Value, (SettingSource)config.ConfigSource))],
                (KafkaError)result.ErrorCode)));
        }

        return configs;
    }

    public async Task<string?> GetBrokerSettingAsync(string name, CancellationToken cancellation)
    {
        int broker = (await _brokers.GetCachedMetadataAsync(cancellation)).Brokers[0].Id;
        string id = broker.ToString(CultureInfo.InvariantCulture);
        var request = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = BrokerResource, ResourceName = id, ConfigurationKeys = [name] }],
        };
        var response = await _brokers.CallAsync<DescribeConfigsResponse>(broker, KafkaApi.DescribeConfigs, request, cancellation);
        return response.Results.SelectMany(result => result.Configs).FirstOrDefault(config => config.Name == name)?.Value;
    }

    public async Task<IReadOnlyList<SourceAcl>?> GetAclsAsync(CancellationToken cancellation)
    {
        var request = new DescribeAclsRequest { ResourceTypeFilter = Any, PatternTypeFilter = Any, Operation = Any, PermissionType = Any };
        var response = await _brokers.CallAnyIfSupportedAsync<DescribeAclsResponse>(KafkaApi.DescribeAcls, request, cancellation);
        if (response is null or { ErrorCode: (short)KafkaError.SecurityDisabled })
        {
            return null;
        }

        SourceErrors.ThrowIfAny(KafkaApi.DescribeAcls, response.ErrorCode);
        return response.Resources.SelectMany(resource => resource.Acls, (resource, acl) => new SourceAcl(
            (SourceResourceType)resource.ResourceType,
            resource.ResourceName,
            IsPrefix: resource.PatternType == PrefixedPattern,
            acl.Principal,
            acl.Host,
            (SourceOperation)acl.Operation,
            IsDeny: acl.PermissionType != Allow)).ToArray();
    }

    public async Task<IReadOnlyList<SourceQuota>?> GetQuotasAsync(CancellationToken cancellation)
    {
        var response = await _brokers.CallAnyIfSupportedAsync<DescribeClientQuotasResponse>(
            KafkaApi.DescribeClientQuotas, new DescribeClientQuotasRequest(), cancellation);
        if (response is null)
        {
            return null;
        }

        SourceErrors.ThrowIfAny(KafkaApi.DescribeClientQuotas, response.ErrorCode);
        return Array.ConvertAll(response.Entries ?? [], entry => new SourceQuota(
            entry.Entity.ToDictionary(part => part.EntityType, part => part.EntityName),
            entry.Values.ToDictionary(limit => limit.Key, limit => limit.Value)));
    }

    public async Task<IReadOnlyList<string>?> GetScramUsersAsync(CancellationToken cancellation)
    {
        var response = await _brokers.CallAnyIfSupportedAsync<DescribeUserScramCredentialsResponse>(
            KafkaApi.DescribeUserScramCredentials, new DescribeUserScramCredentialsRequest(), cancellation);
        if (response is null or { ErrorCode: (short)KafkaError.SecurityDisabled })
        {
            return null;
        }

        SourceErrors.ThrowIfAny(KafkaApi.DescribeUserScramCredentials, response.ErrorCode);
        return [.. response.Results.Select(result => result.User).Order(StringComparer.Ordinal)];
    }

    public ValueTask DisposeAsync()
    {
        _connections.Dispose();
        return ValueTask.CompletedTask;
    }
}

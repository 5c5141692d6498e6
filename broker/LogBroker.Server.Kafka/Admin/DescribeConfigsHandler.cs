using System.Globalization;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Describes the configuration of topics, groups and this node, each value with its source.</summary>
internal sealed class DescribeConfigsHandler(KafkaCluster cluster, KafkaNodeConfigs node, ConsumerGroupConfigs consumerGroups)
    : KafkaHandler<DescribeConfigsRequest, DescribeConfigsResponse>(KafkaApi.DescribeConfigs, 0, 4)
{
    protected override ValueTask<DescribeConfigsResponse?> RespondAsync(DescribeConfigsRequest request, KafkaCall call) =>
        ValueTask.FromResult<DescribeConfigsResponse?>(new DescribeConfigsResponse
        {
            Results = Array.ConvertAll(request.Resources, r => Describe(r, request, call.Caller)),
        });

    private DescribeConfigsResponse.DescribeConfigsResult Describe(
        DescribeConfigsRequest.DescribeConfigsResource resource, DescribeConfigsRequest request, Caller caller)
    {
        IEnumerable<KafkaConfigEntry> entries = [];
        AdminError error = Permissions.CheckConfig(caller, resource.ResourceType, resource.ResourceName) is { } denied
            ? AdminErrors.Of(denied)
            : Find(resource, caller, out entries);
        HashSet<string>? keys = resource.ConfigurationKeys is { Length: > 0 } requested ? [.. requested] : null;
        return new DescribeConfigsResponse.DescribeConfigsResult
        {
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
            ResourceType = resource.ResourceType,
            ResourceName = resource.ResourceName,
            Configs =
            [
                .. entries.Where(e => keys?.Contains(e.Name) != false)
                    .Select(e => ToWire(e, (KafkaResource)resource.ResourceType, request)),
            ],
        };
    }

    private AdminError Find(
        DescribeConfigsRequest.DescribeConfigsResource resource, Caller caller, out IEnumerable<KafkaConfigEntry> entries)
    {
        entries = [];
        string name = resource.ResourceName;
        switch ((KafkaResource)resource.ResourceType)
        {
            case KafkaResource.Topic:
                if (cluster.Find(name) is { } topic)
                {
                    entries = KafkaTopicConfigs.Of(topic.Overrides, topic.Config, cluster.Broker.Defaults.Current);
                    return AdminError.None;
                }

                return TopicName.Check(name) is { } bad ? AdminErrors.Of(bad)
                    : AdminErrors.Create(KafkaError.UnknownTopicOrPartition, $"topic {ShownValue.Of(name)} does not exist");
            case KafkaResource.Broker when name.Length == 0:
                entries = KafkaDefaults.SetIn(cluster.Broker.Defaults.Current);
                return AdminError.None;
            case KafkaResource.Broker:
                if (int.TryParse(name, CultureInfo.InvariantCulture, out int id) && id == cluster.Broker.NodeId.Value)
                {
                    entries = node.All();
                    return AdminError.None;
                }

                return AdminErrors.Create(
                    KafkaError.InvalidRequest,
                    $"this is node {cluster.Broker.NodeId}: ask node {ShownValue.Of(name)} for its configuration");
            case KafkaResource.Group:
                AdminError badName = ShareGroupConfigs.CheckName(name);
                QueueInfo? stored = cluster.Broker.Queues.Find(name);
                entries = badName.IsError ? [] : consumerGroups.Describe(stored).Concat(ShareGroupConfigs.Of(stored, caller));
                return badName;
            case KafkaResource.BrokerLogger or KafkaResource.ClientMetrics:
                return AdminError.None; // they have none
            default:
                return AdminErrors.Create(
                    KafkaError.InvalidRequest, $"resources of type {resource.ResourceType} are not known: 2 is a topic, 4 a node");
        }
    }

    private static DescribeConfigsResponse.DescribeConfigsResourceResult ToWire(
        KafkaConfigEntry entry, KafkaResource resource, DescribeConfigsRequest request) => new()
        {
            Name = entry.Name,
            Value = entry.Value,
            ReadOnly = entry.IsReadOnly,
            IsDefault = entry.Source == KafkaConfigSource.Default
                || (resource == KafkaResource.Topic && entry.Source != KafkaConfigSource.Topic), // a topic inherits the node's values
            ConfigSource = (sbyte)entry.Source,
            Synonyms = request.IncludeSynonyms
            ?
            [
                .. entry.Synonyms.Where(s => s.Name is not null).Select(s => new DescribeConfigsResponse.DescribeConfigsSynonym
                {
                    Name = s.Name!,
                    Value = s.Value,
                    Source = (sbyte)s.Source,
                }),
            ]
            : [],
            ConfigType = (sbyte)entry.Type,
            Documentation = request.IncludeDocumentation ? entry.Documentation : null,
        };
}

using System.Globalization;
using LogBroker.Kafka;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Lists topics, groups and nodes. Version 0 lists client metrics subscriptions, of which there are none.</summary>
internal sealed class ListConfigResourcesHandler(KafkaCluster cluster)
    : KafkaHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>(KafkaApi.ListConfigResources, 0, 1)
{
    private static readonly sbyte[] AllTypes = [.. Enum.GetValues<KafkaResource>().Select(r => (sbyte)r)];

    protected override ValueTask<ListConfigResourcesResponse?> RespondAsync(ListConfigResourcesRequest request, KafkaCall call)
    {
        if (Permissions.CheckCluster(call.Caller) is not null)
        {
            return new(new ListConfigResourcesResponse { ErrorCode = (short)KafkaError.ClusterAuthorizationFailed });
        }

        sbyte[] types = call.Version == 0 ? [(sbyte)KafkaResource.ClientMetrics]
            : request.ResourceTypes is { Length: > 0 } requested ? [.. requested.Distinct()] : AllTypes;
        return ValueTask.FromResult<ListConfigResourcesResponse?>(types.Except(AllTypes).Any()
            ? new ListConfigResourcesResponse { ErrorCode = (short)KafkaError.UnsupportedVersion, ConfigResources = [] }
            : new ListConfigResourcesResponse
            {
                ConfigResources =
                [
                    .. types.SelectMany(type => NamesOf(type, call.Caller).Select(name => new ListConfigResourcesResponse.ConfigResource
                    {
                        ResourceName = name,
                        ResourceType = type,
                    })),
                ],
            });
    }

    private IEnumerable<string> NamesOf(sbyte type, Caller caller) => (KafkaResource)type switch
    {
        KafkaResource.Topic => cluster.TopicsOf(caller).Select(t => t.Name),
        KafkaResource.Broker or KafkaResource.BrokerLogger => cluster.Nodes.Select(n => n.Id.ToString(CultureInfo.InvariantCulture)),
        KafkaResource.Group => ShareGroupConfigs.Names(cluster.Broker, caller),
        _ => [],
    };
}

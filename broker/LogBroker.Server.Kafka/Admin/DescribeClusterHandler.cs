using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Lists the cluster's nodes.</summary>
internal sealed class DescribeClusterHandler(KafkaCluster cluster)
    : KafkaHandler<DescribeClusterRequest, DescribeClusterResponse>(KafkaApi.DescribeCluster, 0, 2)
{
    private const sbyte BrokerEndpoint = 1;
    private const sbyte ControllerEndpoint = 2;

    protected override ValueTask<DescribeClusterResponse?> RespondAsync(DescribeClusterRequest request, KafkaCall call) =>
        ValueTask.FromResult<DescribeClusterResponse?>(request.EndpointType == BrokerEndpoint
            ? Describe(request, call)
            : new DescribeClusterResponse
            {
                ErrorCode = (short)(request.EndpointType == ControllerEndpoint
                    ? KafkaError.MismatchedEndpointType : KafkaError.UnsupportedEndpointType),
                ErrorMessage = "this is a broker endpoint: use endpoint type 1",
                EndpointType = BrokerEndpoint,
                ClusterId = "",
                Brokers = [],
            });

    private DescribeClusterResponse Describe(DescribeClusterRequest request, KafkaCall call)
    {
        KafkaNode[] nodes = cluster.Nodes;
        return new DescribeClusterResponse
        {
            ClusterId = cluster.Broker.ClusterId.ToString(),
            ControllerId = cluster.ControllerOf(nodes),
            Brokers = Array.ConvertAll(nodes, n => new DescribeClusterResponse.DescribeClusterBroker
            {
                BrokerId = n.Id,
                Host = n.Host,
                Port = n.Port,
                Rack = n.Rack,
            }),
            ClusterAuthorizedOperations = call.AuthorizedOperations(request.IncludeClusterAuthorizedOperations, AccessResource.Cluster),
        };
    }
}

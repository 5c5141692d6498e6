using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>FindCoordinator: returns the coordinator of each group or transactional id.</summary>
internal sealed class FindCoordinatorHandler(KafkaCluster cluster) : KafkaHandler<FindCoordinatorRequest, FindCoordinatorResponse>(
    KafkaApi.FindCoordinator, FindCoordinatorRequest.VersionMin, FindCoordinatorRequest.VersionMax)
{
    private const short VersionWithManyKeys = 4;
    private const sbyte Group = 0;
    private const sbyte Transaction = 1;

    protected override async ValueTask<FindCoordinatorResponse?> RespondAsync(FindCoordinatorRequest request, KafkaCall call)
    {
        if (call.Version >= VersionWithManyKeys)
        {
            var found = new FindCoordinatorResponse.Coordinator[request.CoordinatorKeys.Length];
            for (int i = 0; i < found.Length; i++)
            {
                found[i] = await FindAsync(request.CoordinatorKeys[i], request.KeyType, call);
            }

            return new FindCoordinatorResponse { Coordinators = found };
        }

        FindCoordinatorResponse.Coordinator coordinator = await FindAsync(request.Key, request.KeyType, call);
        return new FindCoordinatorResponse
        {
            ErrorCode = coordinator.ErrorCode,
            ErrorMessage = coordinator.ErrorMessage,
            NodeId = coordinator.NodeId,
            Host = coordinator.Host,
            Port = coordinator.Port,
        };
    }

    private async ValueTask<FindCoordinatorResponse.Coordinator> FindAsync(string key, sbyte keyType, KafkaCall call)
    {
        if (keyType is not (Group or Transaction))
        {
            return Refused(key, KafkaError.InvalidRequest, $"key type {keyType} is not known; 0 is a group, 1 a transactional id");
        }

        if ((keyType == Group
            ? Permissions.CheckGroup(call.Caller, key) : Permissions.CheckTransactionalId(call.Caller, key)) is { } denied)
        {
            return Refused(key, KafkaErrors.Of(denied), denied.Message);
        }

        Result<CoordinatorLocation> location;
        if (keyType == Group)
        {
            location = await cluster.Broker.Groups.FindCoordinator(key, call.Aborted);
        }
        else if (cluster.Broker.Transactions.IsUnused)
        {
            // Finding the real coordinator would create its topic, with all its partitions. So until the first InitProducerId, this
            // node returns itself as the coordinator.
            location = new CoordinatorLocation(cluster.Broker.NodeId, "", 0, Epoch.None);
        }
        else
        {
            location = await cluster.Broker.Transactions.FindCoordinator(key, call.Aborted);
        }

        call.Client.ShouldTryAnotherNode |= (cluster.Broker.NotReady ?? cluster.Broker.Health.Outdated) is not null
            && !(location.IsOk && cluster.Nodes.Any(n => n.Id == location.Value.Node.Value));
        if (!location.IsOk)
        {
            bool isPermanent = location.Error.Code == ErrorCode.InvalidGroupId;
            return Refused(key, isPermanent ? KafkaError.InvalidGroupId : KafkaError.CoordinatorNotAvailable, location.Error.Message);
        }

        return cluster.Nodes.FirstOrDefault(n => n.Id == location.Value.Node.Value) is { } node
            ? new FindCoordinatorResponse.Coordinator
            {
                Key = key,
                NodeId = node.Id,
                Host = node.Host,
                Port = node.Port,
                ErrorMessage = "NONE", // as Kafka
            }
            : Refused(
                key,
                KafkaError.CoordinatorNotAvailable,
                $"node {location.Value.Node} coordinates {ShownValue.Of(key)}, and Kafka clients cannot reach it");
    }

    private static FindCoordinatorResponse.Coordinator Refused(string key, KafkaError error, string message) =>
        new() { Key = key, NodeId = -1, Host = "", Port = -1, ErrorCode = (short)error, ErrorMessage = message };
}

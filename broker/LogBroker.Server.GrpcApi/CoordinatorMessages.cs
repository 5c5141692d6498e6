using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>Builds the FindCoordinator response, for groups and for transactions.</summary>
internal static class CoordinatorMessages
{
    public static Wire.FindCoordinatorResponse ResponseOf(
        Result<CoordinatorLocation> location, IBroker broker, LocalNodeInfo facts, ServerCallContext context)
    {
        if (!location.IsOk)
        {
            return context.Refuse<Wire.FindCoordinatorResponse>(location.Error);
        }

        return new Wire.FindCoordinatorResponse
        {
            NodeId = location.Value.Node.Value,
            GrpcAddress = context.Addresses.Of(
                location.Value.Node, location.Value.Node == broker.NodeId ? facts.Advertised() : location.Value.Address),
            Partition = location.Value.Partition,
            LeaderEpoch = location.Value.LeaderEpoch.Value,
        };
    }
}

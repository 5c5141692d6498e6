using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Listeners;

/// <summary>
/// Translates node addresses for a gRPC client, so that it gets the addresses of the listener that it connected to. The broker itself
/// reports the default listener's addresses, and <c>default(GrpcAddresses)</c> leaves them unchanged. A node that lacks the client's
/// listener gets the address "".
/// </summary>
public readonly struct GrpcAddresses(IBroker broker, Listener? listener)
{
    private static readonly (string Node, string Address)[] Redirects =
        [("leaderNodeId", "leaderAddress"), ("coordinatorNodeId", "coordinatorAddress")];

    private readonly string? _name = listener is { IsDefault: false } ? listener.Name : null;

    /// <summary>The address of a registered node.</summary>
    public string Of(NodeRecord? node) => (_name is null ? node?.ClientAddress : node?.Listeners.Find(ListenerKind.Grpc.Name, _name)) ?? "";

    /// <summary>The address of this node or of a reachable one. <paramref name="ofDefault"/> is its default listener's address.</summary>
    public string Of(NodeId node, string ofDefault) =>
        _name is null ? ofDefault : broker.Nodes.FirstOrDefault(n => n.Node == node)?.Listeners.Find(ListenerKind.Grpc.Name, _name) ?? "";

    /// <summary>The status of an error that may redirect the client to a leader or a coordinator.</summary>
    public Google.Rpc.Status ToStatus(BrokerError error)
    {
        foreach (var (nodeKey, addressKey) in _name is null ? [] : Redirects)
        {
            if (error.Metadata is { } named && named.ContainsKey(addressKey))
            {
                var metadata = new Dictionary<string, string>(named);
                metadata.Remove(addressKey);
                if (Of(new NodeId(int.Parse(named[nodeKey], CultureInfo.InvariantCulture)), "") is { Length: > 0 } address)
                {
                    metadata[addressKey] = address;
                }

                error = error with { Metadata = metadata };
            }
        }

        return ErrorMap.ToStatus(error);
    }
}

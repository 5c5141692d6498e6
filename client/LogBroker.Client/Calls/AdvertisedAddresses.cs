using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Tries the advertised address of a node that has responded at a bootstrap address. That may be a load balancer's, whose next connection
/// goes to another node, so it stays in use only while the advertised one does not lead to the node. Thread-safe.
/// </summary>
internal sealed class AdvertisedAddresses(BrokerCalls calls)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, (Task First, long LastAt)> _attempts = [];

    /// <summary>Waits only for the first attempt at each node, so an unreachable address delays one call. Never fails.</summary>
    public Task ConfirmAsync(string clusterId) =>
        Task.WhenAll(calls.Servers.Unconfirmed().Select(node => ConfirmAsync(clusterId, node.NodeId, node.Advertised)));

    private Task ConfirmAsync(string clusterId, int nodeId, string address)
    {
        TimeProvider clock = calls.Options.TimeProvider;
        lock (_lock)
        {
            bool wasTried = _attempts.TryGetValue(nodeId, out (Task First, long LastAt) known);
            if (!wasTried || clock.GetElapsedTime(known.LastAt) >= RetryInterval)
            {
                var attempt = Task.Run(() => TryAsync(clusterId, nodeId, address));
                _attempts[nodeId] = known = (wasTried ? known.First : attempt, clock.GetTimestamp());
            }

            return known.First;
        }
    }

    private async Task TryAsync(string clusterId, int nodeId, string address)
    {
        try
        {
            GetMetadataResponse response = await calls.OnceAsync(
                address, ClusterMethods.GetMetadata, new GetMetadataRequest(), calls.Options.NodeConnectTimeout, CancellationToken.None)
                .ConfigureAwait(false);
            if (response.NodeId == nodeId && response.ClusterId == clusterId)
            {
                calls.Servers.Confirm(nodeId, address);
            }
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            LogEvents.NodesNotRefreshed(calls.Log, e.Message);
        }
    }
}

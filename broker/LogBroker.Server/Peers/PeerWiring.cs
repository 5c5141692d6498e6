using LogBroker.Protocol;
using LogBroker.Replication;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server;

/// <summary>Builds the broker's cluster settings and the peer transport from the configuration, at startup.</summary>
internal static class PeerWiring
{
    /// <summary>Three times the redial backoff of added nodes, at 50 ms per tick.</summary>
    private const int BootstrapWaitTicks = 15;

    /// <summary>Three seconds: a one-node cluster is meant to grow, and losing one data directory would bootstrap it again.</summary>
    private const int SingleBootstrapWaitTicks = 60;

    /// <summary>How the broker takes part in the cluster, or null for a single node.</summary>
    /// <param name="options">The configuration.</param>
    /// <param name="clientAddress">The advertised address; "" while the port is not bound.</param>
    /// <param name="removed">Called when the node learns that it was removed.</param>
    public static ClusterSettings? ClusterOf(BrokerOptions options, Func<string> clientAddress, Action<string> removed) =>
        options.Cluster is not { } cluster ? null : new ClusterSettings
        {
            Nodes = cluster.Nodes,
            Join = cluster.Join,
            MetadataVoters = (int)options.Config.Number(ClusterKeys.MetadataVoters),
            AutoBalance = options.Config.Number(ClusterKeys.AutoBalance) != 0,
            BootstrapWaitTicks = cluster.Nodes.Count == 1 ? SingleBootstrapWaitTicks : BootstrapWaitTicks,
            Removed = removed,
            ClientAddress = clientAddress,
            Rack = options.Config.Text(ConfigTable.NodeRack),
            Version = ServerVersion.Text,
        };

    /// <summary>Creates the transport and binds its port, or returns the bind error. Both are null for a single node.</summary>
    public static async Task<(GrpcPeerTransport? Transport, ConfigError? Fault)> ListenAsync(
        BrokerOptions options, ClusterSettings? settings, Authenticator auth, ILoggerFactory loggers, ILogger log)
    {
        if (options.Cluster is not { } cluster || settings is null)
        {
            return (null, null);
        }

        foreach (string warning in cluster.Warnings)
        {
            Log.ConfigWarning(log, warning);
        }

        var transport = new GrpcPeerTransport(
            new PeerTransportSettings
            {
                Self = new NodeId((int)options.Config.Number(ConfigTable.NodeId)),
                Nodes = cluster.Nodes,
                EndPoints = cluster.EndPoints,
                Secret = cluster.Secret,
                Tls = cluster.Tls is { } mode
                    ? new PeerTls(auth.PeerCertificates!, mode) { AllProveSecret = () => auth.PeersProveSecretOverTls }
                    : null,
                IsLoopbackOnly = cluster.IsLoopbackOnly,
                EntryBytesMax = settings.PeerBytesMax,
                Features = settings.Reads,
            },
            loggers);
        try
        {
            await transport.ListenAsync();
            return (transport, null);
        }
        catch (IOException e)
        {
            await transport.DisposeAsync();
            return (null, PortProbe.BindError(options, cluster.EndPointsKey, e));
        }
    }
}

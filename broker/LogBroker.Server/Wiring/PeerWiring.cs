using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Peers;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Wiring;

/// <summary>Builds the broker's cluster settings and the peer transport from the configuration, at startup.</summary>
internal static class PeerWiring
{
    /// <summary>
    /// How long a node with an empty data directory waits to be dialed by an existing cluster before it bootstraps a new one. At 50 ms per
    /// tick, this is three times <see cref="PeerTransportSettings.BackoffMaxWithAddedNodes"/>.
    /// </summary>
    private const int BootstrapWaitTicks = 15;

    /// <summary>
    /// The same wait, three seconds, if only one node is configured. It is longer because such a cluster is meant to grow, and the loss of
    /// that one node's data directory would be enough to bootstrap a second cluster.
    /// </summary>
    private const int SingleBootstrapWaitTicks = 60;

    /// <summary>Builds the broker's cluster settings; null for a single node.</summary>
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
            SettingDigests = SharedSettings.DigestsOf(options),
            GroupsClaimDigest = SharedSettings.DigestOfGroupsClaim(options.Security.GroupsClaim),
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
            ConfigLog.ConfigWarning(log, warning);
        }

        var transport = new GrpcPeerTransport(
            new PeerTransportSettings
            {
                Self = new NodeId((int)options.Config.Number(ConfigTable.NodeId)),
                Nodes = cluster.Nodes,
                EndPoints = cluster.EndPoints,
                Secret = cluster.Secret,
                Tls = cluster.Tls is { } mode ? new PeerTls(auth.PeerCertificates!, mode) : null,
                IsLoopbackOnly = cluster.IsLoopbackOnly,
                EntryBytesMax = settings.PeerBytesMax,
                Features = settings.SupportedFeatures,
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

using System.Net;
using System.Net.Sockets;
using LogBroker.Server.Configuration;
using LogBroker.Server.Listeners;

namespace LogBroker.Server.Settings;

/// <summary>Checks that addresses can be bound, before anything is created on disk.</summary>
internal static class PortProbe
{
    /// <summary>Returns null when all addresses can be bound, else an error that names the key and the remedy.</summary>
    public static ConfigError? Check(BrokerOptions options) =>
        Check(options, ConfigTable.ListenGrpc, options.GrpcEndPoints)
        ?? Check(options, ConfigTable.ListenHttp, options.HttpEndPoints)
        ?? Check(options, ConfigTable.ListenRegistry, options.RegistryEndPoints)
        ?? (options.IsKafkaExplicit ? Check(options, ConfigTable.ListenKafka, options.KafkaEndPoints) : null)
        ?? options.ListenerPorts.Select(port => Check(options, port.Key, port.EndPoints)).FirstOrDefault(error => error is not null)
        ?? (options.Cluster is { } cluster ? Check(options, cluster.EndPointsKey, cluster.EndPoints) : null);

    /// <summary>Creates the configuration error for a failed bind.</summary>
    public static ConfigError BindError(BrokerOptions options, ConfigKey key, Exception e)
    {
        string problem = BindFailure.Describe(e);
        if (key == ConfigTable.ClusterPeers)
        {
            problem = "gives this node a peer address that " + problem;
        }

        return new ConfigError(options.Config[key].Source, key.Name, options.Config.Text(key), problem,
            $"stop the other process or choose another address with {key.ShortFlag}");
    }

    private static ConfigError? Check(BrokerOptions options, ConfigKey key, IReadOnlyList<IPEndPoint> endPoints)
    {
        foreach (var endPoint in endPoints.Where(endPoint => endPoint.Port != 0))
        {
            try
            {
                using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                if (endPoint.Address.Equals(IPAddress.IPv6Any))
                {
                    socket.DualMode = true;
                }

                socket.Bind(endPoint);
                socket.Listen();
            }
            catch (SocketException e)
            {
                return BindError(options, key, e);
            }
        }

        return null;
    }
}

using System.Net;
using System.Net.Sockets;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Chooses loopback ports for a local cluster: ten for each node, of which gRPC, peers, HTTP, Kafka and the schema registry take the
/// first five. They are outside the ephemeral port range. Otherwise a node that dials a dead node's port could get that same port as its
/// source port, and connect to itself.
/// </summary>
internal static class DevPorts
{
    private const int First = 17_070;
    private const int Last = 29_900;
    private const int PerNode = 10;
    private const int Step = 100;

    /// <summary>Picks ports that are free now. The search starts at a point derived from the directory.</summary>
    /// <exception cref="CliException">A port of <paramref name="basePort"/> is taken, or none are free.</exception>
    public static IReadOnlyList<DevNode> Choose(int nodes, int? basePort, string directory)
    {
        if (basePort is { } chosen)
        {
            IReadOnlyList<DevNode> requested = From(chosen, nodes);
            return requested.SelectMany(Ports).Where(p => !IsFree(p)).Cast<int?>().FirstOrDefault() is { } taken
                ? throw new CliException(ExitCode.Conflict, $"port {taken} is taken", "choose others with --base-port")
                : requested;
        }

        int blocks = (Last - First) / Step;
        int begin = (int)(HashOf(directory) % (uint)blocks);
        for (int i = 0; i < blocks; i++)
        {
            IReadOnlyList<DevNode> block = From(First + (Step * ((begin + i) % blocks)), nodes);
            if (block.SelectMany(Ports).All(IsFree))
            {
                return block;
            }
        }

        throw new CliException(ExitCode.Conflict, $"no free ports between {First} and {Last}", "choose some with --base-port");
    }

    private static IReadOnlyList<DevNode> From(int basePort, int nodes) =>
        [.. Enumerable.Range(0, nodes).Select(i =>
            new DevNode(i + 1, basePort + (PerNode * i), basePort + (PerNode * i) + 1, basePort + (PerNode * i) + 2, null))];

    private static IEnumerable<int> Ports(DevNode node) => [node.GrpcPort, node.PeerPort, node.HttpPort, node.KafkaPort, node.RegistryPort];

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>A hash that is stable across runs (FNV-1a).</summary>
    private static uint HashOf(string text) => text.Aggregate(2_166_136_261u, (hash, c) => (hash ^ c) * 16_777_619u);
}

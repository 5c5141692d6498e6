using System.Net;
using System.Net.Sockets;

namespace LogBroker.Bench.Systems.Nodes;

/// <summary>
/// Loopback ports for nodes that must know each other's ports in advance and keep them while down. They are below the ephemeral range,
/// because a client that keeps retrying a dead node could otherwise get the node's port and connect to itself.
/// </summary>
internal static class FreePorts
{
    private const int First = 20_000;
    private const int End = 26_000;
    private const int TriesMax = 1_000;

    // Ports are taken in turn, so that this process gives none out again while its node starts or is down.
    private static int _next = Random.Shared.Next(End - First);

    /// <summary>Returns distinct free ports. Another program may take one before it is used.</summary>
    /// <exception cref="BenchException">There are not enough.</exception>
    public static int[] Take(int count)
    {
        var ports = new HashSet<int>();
        for (int tries = 0; ports.Count < count; tries++)
        {
            int port = First + (Interlocked.Increment(ref _next) % (End - First));
            if (IsFree(port))
            {
                ports.Add(port);
            }
            else if (tries > TriesMax)
            {
                throw new BenchException($"no {count} ports from {First} to {End} of loopback are free");
            }
        }

        return [.. ports];
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

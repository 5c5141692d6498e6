using System.Net;
using System.Net.Sockets;
using LogBroker.Rpc;

namespace LogBroker.Chaos;

/// <summary>Faults 30 and 32: a node without file descriptors, and one without CPU.</summary>
internal static class Starvation
{
    private const int ConnectionsCount = 100;
    private const int SpareDescriptors = 3;
    private const int BurnersCount = 3;
    private const int InternalError = 1;
    private const int Aborted = 134;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Lowers a node's file descriptor limit, then opens many connections. No record may be lost, and the node must accept connections
    /// again afterwards. It may exit: .NET needs a pipe to create a thread, and aborts with an out-of-memory error without one.
    /// </summary>
    public static Fault Descriptors(ChaosScenario scenario, int node)
    {
        var sockets = new List<Socket>();
        string limit = "";
        return new Fault(
            30,
            $"no file descriptors at {ProcessFaults.Names(node)}",
            async () =>
            {
                int id = scenario.Cluster.Node(node).Process!.Id;
                int used = Directory.GetFiles($"/proc/{id}/fd").Length;
                limit = (await Shell.RunAsync("prlimit", "--pid", $"{id}", "--nofile", "--noheadings", "--raw", "--output", "SOFT")).Trim();
                await Shell.RunAsync("prlimit", "--pid", $"{id}", $"--nofile={used + SpareDescriptors}:");
                var address = IPEndPoint.Parse(scenario.Cluster.Network.ClientListen(node));
                for (int i = 0; i < ConnectionsCount; i++)
                {
                    var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
                    sockets.Add(socket);
                    try
                    {
                        socket.Connect(address);
                    }
                    catch (SocketException)
                    {
                        // Still connecting, or refused: both are expected during this fault.
                    }
                }
            },
            async () =>
            {
                sockets.ForEach(socket => socket.Dispose());
                var process = scenario.Cluster.Node(node).Process!;
                if (limit.Length > 0)
                {
                    await Shell.TryRunAsync("prlimit", "--pid", $"{process.Id}", $"--nofile={limit}:");
                }

                await Wait.UntilAsync(
                    async () => process.HasEnded || await RespondsAsync(scenario, node),
                    SettleTime,
                    () => $"node {node} answers with descriptors again, or has ended");
                if (process.HasEnded)
                {
                    await process.WaitForEndAsync(); // also drains its output
                    process.IsEndExpected |= CouldNotStartThread(process.ExitCode, process.LastLines);
                    if (process.IsEndExpected)
                    {
                        await scenario.Cluster.StartAsync(node); // as a supervisor does
                    }
                }
            });
    }

    private static async Task<bool> RespondsAsync(ChaosScenario scenario, int node)
    {
        await using var client = new NodeClient(scenario.Cluster.Network.ClientAddress(node));
        try
        {
            await client.GetMetadataAsync(CallTime);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    /// <summary>
    /// True if a node has ended as it does when .NET has no descriptors for a new thread. The runtime aborts it for a thread of the pool;
    /// for one of its own, the broker reports an internal error.
    /// </summary>
    public static bool CouldNotStartThread(int exitCode, string lines)
    {
        bool isOutOfMemory = lines.Contains(nameof(OutOfMemoryException), StringComparison.Ordinal);
        return exitCode switch
        {
            Aborted => isOutOfMemory || lines.Split('\n').Any(line => line.EndsWith("Out of memory.", StringComparison.Ordinal)),
            InternalError => isOutOfMemory && lines.Contains("at System.Threading.Thread.StartCore()", StringComparison.Ordinal),
            _ => false,
        };
    }

    /// <summary>Pins a node to one core together with busy-looping processes.</summary>
    public static Fault Cpu(ChaosScenario scenario, int node)
    {
        var burners = new List<ProgramRun>();
        return new Fault(
            32,
            $"little CPU for {ProcessFaults.Names(node)}",
            async () =>
            {
                await Shell.RunAsync("taskset", "-a", "-c", "-p", "0", $"{scenario.Cluster.Node(node).Process!.Id}");
                for (int i = 0; i < BurnersCount; i++)
                {
                    burners.Add(ProgramRun.Start(Shell.Find("taskset"), ["-c", "0", "sh", "-c", "while :; do :; done"]));
                }
            },
            async () =>
            {
                foreach (var burner in burners)
                {
                    await burner.DisposeAsync();
                }

                var process = scenario.Cluster.Node(node).Process!;
                if (!process.HasEnded)
                {
                    await Shell.TryRunAsync("taskset", "-a", "-c", "-p", $"0-{Environment.ProcessorCount - 1}", $"{process.Id}");
                }
            });
    }
}

using System.Collections.Concurrent;
using System.Security.Cryptography;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Chaos;

/// <summary>
/// One or three logbrokerd processes, plus any that join, on a network and disks with fault injection. Thread-safe, except that calls that
/// change the same node must not overlap. Kills its processes by pid when disposed.
/// </summary>
internal sealed class ChaosCluster : IAsyncDisposable
{
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(5);

    private readonly string _directory;
    private readonly string _program;
    private readonly int _foundersCount;
    private readonly ConcurrentDictionary<int, ChaosNode> _nodes = [];
    private readonly Func<int, IReadOnlyDictionary<string, string>> _environmentOf;
    private volatile bool _isDisposed;

    private ChaosCluster(
        string directory,
        NodeNetwork network,
        NodeDisks disks,
        Func<int, IReadOnlyDictionary<string, string>>? environmentOf,
        int nodesCount,
        string program)
    {
        _program = program;
        _directory = directory;
        _environmentOf = environmentOf ?? (_ => new Dictionary<string, string>());
        Network = network;
        Disks = disks;
        _foundersCount = nodesCount;
        for (int id = 1; id <= nodesCount; id++)
        {
            _nodes[id] = new ChaosNode(id);
        }

        File.WriteAllText(SecretFile, Convert.ToHexString(RandomNumberGenerator.GetBytes(32)));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(SecretFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    public NodeNetwork Network { get; }

    public NodeDisks Disks { get; }

    /// <summary>The nodes at this moment, in order of id.</summary>
    public IReadOnlyList<ChaosNode> Nodes => [.. _nodes.Values.OrderBy(node => node.Id)];

    /// <summary>All client addresses, as the SDK takes them.</summary>
    public string Servers => string.Join(',', Nodes.Select(node => Network.ClientAddress(node.Id)));

    /// <summary>All addresses for Kafka clients, as <c>bootstrap.servers</c>.</summary>
    public string KafkaServers => string.Join(',', Nodes.Select(node => Network.KafkaAddress(node.Id)));

    /// <summary>Unexpected process exits, one sentence each.</summary>
    public IReadOnlyList<string> UnexpectedEnds =>
        [.. Nodes.Where(node => node is { IsLeaving: false, Process: { HasEnded: true, IsEndExpected: false } })
            .Select(node => $"node {node.Id} ended by itself with {node.Process!.ExitCode}:\n{node.Process.LastLines}")];

    private string SecretFile => Path.Combine(_directory, "peer.secret");

    /// <summary>Starts all nodes and waits for their ready lines. They may have no leader yet.</summary>
    /// <param name="directory">For logs, the secret and, where the disks are plain, data.</param>
    /// <param name="network">Owned by the cluster from here on.</param>
    /// <param name="disks">Owned by the cluster from here on.</param>
    /// <param name="environmentOf">Variables of a node's environment.</param>
    /// <param name="nodesCount">How many nodes: 1 or 3.</param>
    /// <param name="program">The logbrokerd executable; null for the current build.</param>
    public static async Task<ChaosCluster> StartAsync(
        string directory,
        NodeNetwork network,
        NodeDisks disks,
        Func<int, IReadOnlyDictionary<string, string>>? environmentOf = null,
        int nodesCount = NodeNetwork.NodesCount,
        string? program = null)
    {
        var cluster = new ChaosCluster(directory, network, disks, environmentOf, nodesCount, program ?? Programs.Broker);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(node => cluster.StartAsync(node.Id)));
            return cluster;
        }
        catch (Exception)
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public ChaosNode Node(int id) => _nodes[id];

    /// <summary>Starts a new node with an empty directory, which joins through a member.</summary>
    public Task JoinAsync(int id, int through)
    {
        _nodes[id] = new ChaosNode(id) { JoinsThrough = through };
        return StartAsync(id);
    }

    /// <summary>Kills a node, wipes its disk and removes it from <see cref="Nodes"/>.</summary>
    public async Task ScrapAsync(int id)
    {
        await WipeAsync(id);
        _nodes.TryRemove(id, out var node);
        await node!.Process!.DisposeAsync();
    }

    /// <summary>Starts a node that does not run, and waits for its ready line.</summary>
    public async Task StartAsync(int id)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var node = Node(id);
        if (node.Process is { HasEnded: false })
        {
            return;
        }

        if (node.Process is not null)
        {
            await node.Process.DisposeAsync();
        }

        Network.Opening(id);
        node.Process = NodeProcess.Start([.. Words(id)], _environmentOf(id), LogPath(id));
        Network.Started(id, node.Process.Id);
        node.Runs++;
        await node.Process.Ready.WaitAsync(StartTime);
    }

    /// <summary>kill -9.</summary>
    public async Task KillAsync(int id)
    {
        Network.Closing(id);
        if (Node(id).Process is { } process)
        {
            await process.KillAsync();
        }
    }

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> StopAsync(int id)
    {
        int code = await Node(id).Process!.StopAsync();
        Network.Closing(id);
        return code;
    }

    /// <summary>SIGSTOP.</summary>
    public void Pause(int id) => Node(id).Process!.Signal(Signals.Stop);

    /// <summary>SIGCONT.</summary>
    public void Resume(int id) => Node(id).Process?.Signal(Signals.Continue);

    /// <summary>Cuts the power of these nodes simultaneously, losing unsynced writes. They stay down.</summary>
    public async Task CutPowerAsync(params int[] ids)
    {
        foreach (int id in ids)
        {
            Pause(id);
        }

        // SIGSTOP reaches the threads one by one. Wait for all, so that a late write is in every snapshot or in none.
        await Wait.UntilAsync(() => ids.All(id => Node(id).Process!.IsFullyStopped), StartTime, () => "the nodes stand still");
        await Disks.FreezeAsync(ids);
        foreach (int id in ids)
        {
            await KillAsync(id);
        }

        foreach (int id in ids)
        {
            await Disks.ThawAsync(id);
        }
    }

    /// <summary>Kills a node and wipes its disk. It stays down until it is started again.</summary>
    public async Task WipeAsync(int id)
    {
        await KillAsync(id);
        await Disks.WipeAsync(id);
    }

    /// <summary>Kills a node and replaces its disk with the saved copy.</summary>
    public async Task RollBackAsync(int id)
    {
        await KillAsync(id);
        await Disks.RestoreAsync(id);
    }

    /// <summary>Starts the stopped nodes and resumes the paused ones.</summary>
    public async Task ReviveAsync()
    {
        foreach (var node in Nodes)
        {
            if (node.Process is { IsPaused: true })
            {
                Resume(node.Id);
            }
        }

        await Task.WhenAll(Nodes.Select(node => StartAsync(node.Id)));
    }

    /// <summary>Requests a producer id from each node in turn until one provides it.</summary>
    public async Task<ProducerId> InitProducerAsync()
    {
        ProducerId? producer = null;
        await Wait.UntilAsync(
            async () =>
            {
                foreach (var node in Nodes.Where(node => node.IsUp && producer is null))
                {
                    await using var client = new NodeClient(Network.ClientAddress(node.Id));
                    try
                    {
                        producer = await client.InitProducerAsync(CallTime);
                    }
                    catch (RpcException)
                    {
                        // Another node is the controller.
                    }
                }

                return producer is not null;
            },
            StartTime,
            () => "a producer id is handed out");
        return producer!.Value;
    }

    /// <summary>The command line of a node.</summary>
    public IEnumerable<string> Words(int id)
    {
        string[] others = Node(id).JoinsThrough is { } through
            ? ["--join", Network.PeerAddress(id, through)]
            : ["--cluster", string.Join(',', Enumerable.Range(1, _foundersCount).Select(n => $"{n}@{Network.PeerAddress(id, n)}"))];
        string[] cluster = ["--node-id", $"{id}", .. others, "--peer", Network.PeerListen(id), "--peer-secret-file", SecretFile];

        // Without the flag a node would take the default port. Older versions have neither the flag nor the listener.
        string[] kafka = _program == Programs.Broker ? ["--kafka", Network.KafkaAddress(id)] : [];
        return
        [
            .. Network.Wrapper(id), _program, .. _foundersCount == 1 ? [] : cluster,
            "--data-dir", Disks.DataDirectory(id), "--grpc", Network.ClientListen(id), "--http", "127.0.0.1:0",
            "--advertise", Network.ClientAddress(id), "--Storage:FailureBackoff=0", .. kafka, .. Network.Flags,
        ];
    }

    /// <summary>The file that a node's output goes to.</summary>
    public string LogPath(int id) => Path.Combine(_directory, $"node{id}.log");

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        foreach (var node in Nodes)
        {
            if (node.Process is not null)
            {
                await node.Process.DisposeAsync();
            }
        }

        await Network.DisposeAsync();
        await Disks.DisposeAsync();
    }
}

/// <summary>A node and its current process.</summary>
internal sealed class ChaosNode(int id)
{
    public int Id => id;

    /// <summary>The node that it joins through; null for an initial node.</summary>
    public int? JoinsThrough { get; init; }

    /// <summary>True once its removal was requested, after which it may exit on its own.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>How often it was started.</summary>
    public int Runs { get; set; }

    public NodeProcess? Process { get; set; }

    /// <summary>True while it runs and is not paused.</summary>
    public bool IsUp => Process is { HasEnded: false, IsPaused: false };
}

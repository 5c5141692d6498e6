using System.Globalization;
using System.Security.Cryptography;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// A local cluster of real processes in one directory. Locks the directory while a command changes something, so a concurrent command
/// is rejected. Signals a process only when it is certainly one that was started here.
/// </summary>
internal sealed class DevCluster : IDisposable
{
    /// <summary>How long a node may take to exit after SIGTERM before it is killed.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(5);

    private readonly FileStream _lock;

    private DevCluster(string directory, DevState state, FileStream @lock)
    {
        Root = directory;
        State = state;
        _lock = @lock;
    }

    /// <summary>The cluster's directory.</summary>
    public string Root { get; }

    /// <summary>The saved state of the cluster.</summary>
    public DevState State { get; private set; }

    /// <summary>The directory used when none is given.</summary>
    public static string DefaultDirectory(Func<string, string?> environment)
    {
        string state = environment("XDG_STATE_HOME") is { Length: > 0 } xdg ? xdg
            : OperatingSystem.IsWindows() && environment("LOCALAPPDATA") is { Length: > 0 } local ? local
            : Path.Combine(environment("HOME") ?? Path.GetTempPath(), ".local", "state");
        return Path.Combine(state, "logbroker-dev");
    }

    /// <summary>Locks and opens the cluster in a directory, or creates one.</summary>
    /// <exception cref="CliException">Another command holds the lock.</exception>
    public static DevCluster OpenOrCreate(string directory, Func<DevState> create)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
        }
        else
        {
            Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        FileStream held = Lock(directory);
        try
        {
            DevState? state = DevState.Load(directory);
            if (state is null)
            {
                state = create();
                WriteSecret(SecretFile(directory));
                state.Save(directory);
            }

            return new DevCluster(directory, state, held);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Locks and opens the cluster in a directory.</summary>
    /// <exception cref="CliException">There is no cluster, or another command holds the lock.</exception>
    public static DevCluster Open(string directory)
    {
        if (DevState.Load(directory) is null)
        {
            throw NoCluster(directory);
        }

        return OpenOrCreate(directory, () => throw NoCluster(directory));
    }

    /// <summary>The error for a directory without a cluster.</summary>
    public static CliException NoCluster(string directory) =>
        new(ExitCode.NotFound, $"there is no local cluster in {directory}", "create one with: logbroker dev up");

    /// <summary>The log file of a node.</summary>
    public static string LogFile(string directory, int nodeId) => Path.Combine(directory, $"node-{nodeId}.log");

    /// <summary>Returns the node with an id.</summary>
    /// <exception cref="CliException">There is no such node.</exception>
    public DevNode Node(int nodeId) => State.Nodes.FirstOrDefault(n => n.NodeId == nodeId)
        ?? throw new CliException(
            ExitCode.NotFound, $"there is no node {nodeId}: the ids are 1 to {State.Nodes.Count}", "see: logbroker dev status");

    /// <summary>Starts a stopped node.</summary>
    public void Start(DevNode node)
    {
        string log = LogFile(Root, node.NodeId);
        var process = DevProcess.Start(log, Root, [.. State.ServerCommand, .. Flags(node)]);
        SaveNode(node with { Process = process });
    }

    /// <summary>Sets the server command for later starts.</summary>
    public void UseServer(IReadOnlyList<string> command)
    {
        State = State with { ServerCommand = command };
        State.Save(Root);
    }

    /// <summary>Makes the nodes serve the schema registry's REST API from their next start.</summary>
    /// <exception cref="CliException">A node is running without it.</exception>
    public void EnableRegistry()
    {
        if (!State.ServesRegistry && State.Nodes.Any(n => n.Condition != ProcessCondition.Gone))
        {
            throw new CliException(
                ExitCode.Conflict, $"the cluster in {Root} runs without --registry", "stop it first with: logbroker dev down");
        }

        State = State with { ServesRegistry = true };
        State.Save(Root);
    }

    /// <summary>Sends SIGKILL and waits until the process is gone.</summary>
    public static async Task KillAsync(DevNode node, TimeProvider time, CancellationToken ct)
    {
        if (node.Process!.Signal(DevProcess.Kill) && !await node.Process.WaitForExitAsync(KillTimeout, time, ct))
        {
            throw new CliException(ExitCode.Timeout, $"process {node.Process.ProcessId} of node {node.NodeId} did not exit");
        }
    }

    /// <summary>Sends SIGTERM to all nodes, then SIGKILL to those that do not exit in time. Returns the killed nodes.</summary>
    public static async Task<IReadOnlyList<int>> StopAsync(
        IReadOnlyList<DevNode> nodes, TimeSpan limit, TimeProvider time, CancellationToken ct)
    {
        foreach (DevNode node in nodes)
        {
            node.Process!.Signal(DevProcess.Terminate);

            // A paused process would not handle the signal.
            node.Process.Signal(DevProcess.Continue);
        }

        var killed = new List<int>();
        long begin = time.GetTimestamp();
        foreach (DevNode node in nodes)
        {
            TimeSpan left = limit - time.GetElapsedTime(begin);
            if (!await node.Process!.WaitForExitAsync(left, time, ct))
            {
                await KillAsync(node, time, ct);
                killed.Add(node.NodeId);
            }
        }

        return killed;
    }

    /// <summary>Clears the process entries of stopped nodes.</summary>
    public void ClearStopped()
    {
        State = State with { Nodes = [.. State.Nodes.Select(n => n.Condition == ProcessCondition.Gone ? n with { Process = null } : n)] };
        State.Save(Root);
    }

    /// <summary>Removes only the files that this class created, and the directory if it is then empty.</summary>
    public void Wipe()
    {
        foreach (DevNode node in State.Nodes)
        {
            if (Directory.Exists(DataDirectory(node)))
            {
                Directory.Delete(DataDirectory(node), recursive: true);
            }

            File.Delete(LogFile(Root, node.NodeId));
        }

        File.Delete(SecretFile(Root));
        File.Delete(DevState.PathIn(Root));
        if (OperatingSystem.IsWindows())
        {
            _lock.Dispose(); // a locked file cannot be deleted there
        }

        File.Delete(LockFile(Root));
        if (!Directory.EnumerateFileSystemEntries(Root).Any())
        {
            Directory.Delete(Root);
        }
    }

    /// <summary>The last lines of a node's log.</summary>
    public static IReadOnlyList<string> LastLines(string directory, int nodeId, int count)
    {
        string log = LogFile(directory, nodeId);
        if (!File.Exists(log))
        {
            return [];
        }

        // Windows rejects a reader that does not share write access with the node.
        using var reader = new StreamReader(new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        var lines = new Queue<string>();
        while (reader.ReadLine() is { } line)
        {
            lines.Enqueue(line);
            if (lines.Count > count)
            {
                lines.Dequeue();
            }
        }

        return [.. lines];
    }

    public void Dispose() => _lock.Dispose();

    private static string SecretFile(string directory) => Path.Combine(directory, "peer-secret");

    private static string LockFile(string directory) => Path.Combine(directory, "lock");

    private static FileStream Lock(string directory)
    {
        try
        {
            return new FileStream(LockFile(directory), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            throw new CliException(ExitCode.Conflict, $"another 'logbroker dev' is running in {directory}", "try again when it is done");
        }
    }

    private static void WriteSecret(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        file.Write(System.Text.Encoding.ASCII.GetBytes(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)) + "\n"));
    }

    private string DataDirectory(DevNode node) => Path.Combine(Root, $"node-{node.NodeId}");

    private List<string> Flags(DevNode node)
    {
        List<string> flags =
        [
            "--data-dir", DataDirectory(node),
            "--grpc", node.Address,
            "--http", $"127.0.0.1:{node.HttpPort}",
            "--kafka", $"127.0.0.1:{node.KafkaPort}",
            .. State.ServesRegistry ? (string[])["--registry", $"127.0.0.1:{node.RegistryPort}"] : [],
        ];
        if (State.Nodes.Count > 1)
        {
            flags.AddRange(
            [
                "--node-id", node.NodeId.ToString(CultureInfo.InvariantCulture),
                "--cluster", string.Join(',', State.Nodes.Select(n => $"{n.NodeId}@127.0.0.1:{n.PeerPort}")),
                "--peer-secret-file", SecretFile(Root),
            ]);
        }

        return flags;
    }

    private void SaveNode(DevNode node)
    {
        State = State.With(node);
        State.Save(Root);
    }
}

namespace LogBroker.Packaging.Tests;

/// <summary>
/// An isolated network for one test: a bridge, a namespace for each host, and a hosts file in place of DNS. Containers run on its hosts,
/// and are killed when it is disposed.
/// </summary>
internal sealed class Network : IAsyncDisposable
{
    private const string Subnet = "10.19.0";

    private readonly ProgramRun _holder;
    private readonly string _hostsFile;
    private readonly Dictionary<string, string> _names = new() { ["localhost"] = "127.0.0.1" };
    private readonly List<Container> _containers = [];
    private int _hosts;

    private Network(ProgramRun holder, string directory)
    {
        _holder = holder;
        _hostsFile = Path.Combine(directory, "hosts");
        WriteNames();
    }

    private string[] Inside => ["--target", $"{_holder.ProcessId}", "--net", "--mount"];

    internal static async Task<Network> CreateAsync(string directory)
    {
        const string Script = $"""
            mount -t tmpfs none /run
            ip link add switch up type bridge
            ip address add {Subnet}.254/24 dev switch
            echo made
            exec sleep infinity
            """;
        var holder = Command.Start("unshare", ["--net", "--mount", "sh", "-ec", Script], directory);
        try
        {
            await holder.WaitForOutputAsync(line => line == "made", Command.Deadline);
        }
        catch (InvalidOperationException)
        {
            await holder.WaitForExitAsync(Command.Deadline);
            Assert.Skip("network namespaces cannot be made here: " + string.Join('\n', holder.ErrorLines));
        }

        return new Network(holder, directory);
    }

    /// <summary>Adds a host, and returns its address.</summary>
    internal async Task<string> AddHostAsync()
    {
        string host = $"{Subnet}.{++_hosts}";
        (await RunAsync("sh", "-ec", $"""
            ip netns add {host}
            ip link add port{_hosts} up master switch type veth peer name eth0 netns {host}
            ip -n {host} address add {host}/24 dev eth0
            ip -n {host} link set eth0 up
            ip -n {host} link set lo up
            """)).MustSucceed();
        return host;
    }

    /// <summary>From now on the name resolves to this host, in all containers.</summary>
    internal void Name(string name, string host)
    {
        _names[name] = host;
        WriteNames();
    }

    /// <summary>Runs a program of this machine in the bridge's namespace.</summary>
    internal Task<Command> RunAsync(params string[] command) => Command.RunAsync("nsenter", [.. Inside, .. command]);

    /// <summary>Runs a container to its end.</summary>
    internal Task<Command> RunAsync(string host, ContainerSpec spec) => RunAsync(CommandOf(host, spec));

    internal Container Start(string host, ContainerSpec spec)
    {
        _containers.Add(new Container(Command.Start("nsenter", [.. Inside, .. CommandOf(host, spec)], "/")));
        return _containers[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Container container in _containers)
        {
            await container.DisposeAsync();
        }

        await _holder.DisposeAsync();
    }

    private void WriteNames() => File.WriteAllLines(_hostsFile, _names.Select(name => $"{name.Value} {name.Key}"));

    private string[] CommandOf(string host, ContainerSpec spec) =>
    [
        "ip", "netns", "exec", host, "unshare", "--mount", "--pid", "--fork",
        "bash", Command.InRepository("tests/integration/LogBroker.Packaging.Tests/Containers/container.bash"),
        spec.Root, spec.User, spec.Directory,
        _hostsFile, "/etc/hosts", .. spec.Mounts.SelectMany(mount => (string[])[mount.Source, mount.Path]),
        "--", .. spec.Environment, .. spec.Command,
    ];
}

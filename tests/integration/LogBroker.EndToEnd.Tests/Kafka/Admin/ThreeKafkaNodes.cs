using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Three logbrokerd processes that serve Kafka clients, each on a port of its own.</summary>
internal sealed class ThreeKafkaNodes : IAsyncDisposable
{
    private readonly HeldPorts _ports = new(6);
    private readonly int[] _peerPorts = [0, 1, 2];
    private readonly TestDirectory _directory = new();

    public ServerProcess?[] Nodes { get; } = new ServerProcess?[3];

    /// <summary>More flags for the nodes that start from now on.</summary>
    public string[] Flags { get; set; } = [];

    /// <summary>The gRPC addresses of the nodes that run.</summary>
    public string Servers => string.Join(',', Nodes.OfType<ServerProcess>().Select(node => node.GrpcAddress));

    public static async Task<ThreeKafkaNodes> StartAsync(params string[] flags)
    {
        var cluster = new ThreeKafkaNodes { Flags = flags };
        try
        {
            await Task.WhenAll(cluster.StartAsync(0), cluster.StartAsync(1), cluster.StartAsync(2));
            await cluster.SettleAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a node on its previous data directory.</summary>
    public async Task StartAsync(int at)
    {
        string peers = string.Join(',', _peerPorts.Select((port, i) => $"{i + 1}@127.0.0.1:{_ports.Numbers[port]}"));
        Nodes[at] = await ServerProcess.StartAsync(
            _directory.File($"{at}"),
            ["--cluster", peers, "--node-id", $"{at + 1}", .. Flags],
            new Dictionary<string, string> { ["LOGBROKER__Node__Rack"] = $"rack-{at + 1}" });
    }

    /// <summary>Waits until the running nodes have settled; see <see cref="Settling"/>.</summary>
    public Task SettleAsync() => Settling.SettleAsync(Servers.Split(','));

    /// <summary>Gives a node another peer address in the list of the nodes that start from now on, and returns it.</summary>
    public string Move(int at) => $"127.0.0.1:{_ports.Numbers[_peerPorts[at] = (_peerPorts[at] + 3) % 6]}";

    /// <summary>Runs the command line against the nodes that run.</summary>
    public Task<CliRun> RunAsync(string command, string input = "") => CliRun.With([.. command.Split(' '), "-s", Servers], input);

    public async Task KillAsync(int at)
    {
        await Nodes[at]!.DisposeAsync();
        Nodes[at] = null;
    }

    /// <summary>Sends a request to this node only.</summary>
    public async Task<TResponse> RequestAsync<TResponse>(int at, IKafkaMessage request, short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(Nodes[at]!.Ready.Kafka);
        return await connection.RequestAsync<TResponse>(request, version);
    }

    /// <summary>Sends a change to this node, and repeats it after NOT_CONTROLLER, as Kafka's clients do.</summary>
    public async Task<TResponse> ChangeAsync<TResponse>(int at, IKafkaMessage request, short version, Func<TResponse, short> errorOf)
        where TResponse : IKafkaMessage<TResponse>
    {
        TResponse response = default!;
        await Wait.UntilAsync(async () =>
            errorOf(response = await RequestAsync<TResponse>(at, request, version)) != (short)KafkaError.NotController);
        Assert.Equal(KafkaError.None, (KafkaError)errorOf(response));
        return response;
    }

    /// <summary>Creates one topic through this node, and returns its id.</summary>
    public async Task<Guid> CreateAsync(int at, CreateTopicsRequest request) =>
        (await ChangeAsync<CreateTopicsResponse>(at, request, 7, response => response.Topics[0].ErrorCode)).Topics[0].TopicId;

    /// <summary>A node's metadata for the given topics. Without names, it has no topics.</summary>
    public Task<MetadataResponse> MetadataAsync(int at, params string[] topics) => RequestAsync<MetadataResponse>(
        at,
        new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            Topics = [.. topics.Select(t => new MetadataRequest.MetadataRequestTopic { Name = t })],
        },
        12);

    /// <summary>Waits until a node's metadata satisfies the condition.</summary>
    public async Task<MetadataResponse> UntilAsync(int at, Func<MetadataResponse, bool> holds, params string[] topics)
    {
        MetadataResponse response = null!;
        await Wait.UntilAsync(async () => holds(response = await MetadataAsync(at, topics)));
        return response;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ServerProcess node in Nodes.OfType<ServerProcess>())
        {
            await node.DisposeAsync();
        }

        _ports.Dispose();
        _directory.Dispose();
    }
}

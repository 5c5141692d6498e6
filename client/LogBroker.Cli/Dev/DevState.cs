using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>A node of a local cluster. Immutable.</summary>
/// <param name="NodeId">The node id.</param>
/// <param name="GrpcPort">The port for gRPC clients.</param>
/// <param name="PeerPort">The port for other nodes.</param>
/// <param name="HttpPort">The port for health and metrics.</param>
/// <param name="Process">The process that was started last, or null.</param>
internal sealed record DevNode(int NodeId, int GrpcPort, int PeerPort, int HttpPort, DevProcess? Process)
{
    /// <summary>The port for Kafka clients: the node's fourth port.</summary>
    public int KafkaPort => GrpcPort + 3;

    /// <summary>The port of the schema registry's REST API: the node's fifth port.</summary>
    public int RegistryPort => GrpcPort + 4;

    /// <summary>HOST:PORT for clients.</summary>
    public string Address => $"127.0.0.1:{GrpcPort}";

    /// <summary>The state of the node's process.</summary>
    public ProcessCondition Condition => Process?.Condition ?? ProcessCondition.Gone;
}

/// <summary>The state of a local cluster, in <c>cluster.json</c> in its directory. The file is replaced atomically. Immutable.</summary>
/// <param name="ServerCommand">The server's command line, without its flags.</param>
/// <param name="Nodes">The nodes, ordered by id.</param>
internal sealed record DevState(IReadOnlyList<string> ServerCommand, IReadOnlyList<DevNode> Nodes)
{
    private const int Version = 1;

    /// <summary>The bootstrap servers for gRPC clients.</summary>
    public string Servers => string.Join(',', Nodes.Select(n => n.Address));

    /// <summary>The bootstrap.servers for Kafka clients.</summary>
    public string KafkaServers => string.Join(',', Nodes.Select(n => $"127.0.0.1:{n.KafkaPort}"));

    /// <summary>True if the nodes serve the schema registry's REST API.</summary>
    public bool ServesRegistry { get; init; }

    /// <summary>The schema.registry.url for Confluent's serializers, or null.</summary>
    public string? RegistryUrls => ServesRegistry ? string.Join(',', Nodes.Select(n => $"http://127.0.0.1:{n.RegistryPort}")) : null;

    /// <summary>The file in a directory.</summary>
    public static string PathIn(string directory) => Path.Combine(directory, "cluster.json");

    /// <summary>Reads the state file; null when there is none.</summary>
    /// <exception cref="CliException">It is damaged or of another version.</exception>
    public static DevState? Load(string directory)
    {
        string path = PathIn(directory);
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            using JsonDocument json = JsonDocument.Parse(File.ReadAllBytes(path));
            JsonElement root = json.RootElement;
            if (root.GetProperty("version").GetInt32() != Version)
            {
                throw new FormatException($"it is not of version {Version}");
            }

            return new DevState(
                [.. root.GetProperty("serverCommand").EnumerateArray().Select(word => word.GetString()!)],
                [.. root.GetProperty("nodes").EnumerateArray().Select(ReadNode)])
            {
                ServesRegistry = root.TryGetProperty("registry", out JsonElement registry) && registry.GetBoolean(),
            };
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException or InvalidOperationException)
        {
            throw new CliException(
                ExitCode.Conflict, $"{path} cannot be read: {e.Message}", "remove it after all its nodes have stopped");
        }
    }

    /// <summary>Writes the state file.</summary>
    public void Save(string directory)
    {
        var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteNumber("version", Version);
            json.WriteBoolean("registry", ServesRegistry);
            json.WriteStartArray("serverCommand");
            foreach (string word in ServerCommand)
            {
                json.WriteStringValue(word);
            }

            json.WriteEndArray();
            json.WriteStartArray("nodes");
            foreach (DevNode node in Nodes)
            {
                WriteNode(json, node);
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        string temporary = PathIn(directory) + ".new";
        File.WriteAllBytes(temporary, bytes.ToArray());
        File.Move(temporary, PathIn(directory), overwrite: true);
    }

    /// <summary>Returns a copy with one node replaced.</summary>
    public DevState With(DevNode node) => this with { Nodes = [.. Nodes.Select(n => n.NodeId == node.NodeId ? node : n)] };

    private static DevNode ReadNode(JsonElement node) => new(
        node.GetProperty("nodeId").GetInt32(),
        node.GetProperty("grpcPort").GetInt32(),
        node.GetProperty("peerPort").GetInt32(),
        node.GetProperty("httpPort").GetInt32(),
        node.TryGetProperty("pid", out JsonElement pid)
            ? new DevProcess(pid.GetInt32(), node.GetProperty("startTicks").GetInt64(), node.GetProperty("bootId").GetString()!)
            : null);

    private static void WriteNode(Utf8JsonWriter json, DevNode node)
    {
        json.WriteStartObject();
        json.WriteNumber("nodeId", node.NodeId);
        json.WriteNumber("grpcPort", node.GrpcPort);
        json.WriteNumber("peerPort", node.PeerPort);
        json.WriteNumber("httpPort", node.HttpPort);
        if (node.Process is { } process)
        {
            json.WriteNumber("pid", process.ProcessId);
            json.WriteNumber("startTicks", process.StartTicks);
            json.WriteString("bootId", process.BootId);
        }

        json.WriteEndObject();
    }
}

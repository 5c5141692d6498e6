using System.Globalization;
using System.Security.Cryptography;
using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>Our own broker, one node or several.</summary>
internal static class LogBrokerNodes
{
    public static string Configuration(Scenario scenario)
    {
        string shown = LoadTarget.TopicConfigText(scenario);
        string nodes = scenario.Nodes == 1 ? "one node" : $"{scenario.Nodes} nodes";
        return $"{nodes}, through the listener for Kafka's clients; topic: {shown}; "
            + $"retention checked every {new BrokerSetup(scenario).RetentionCheckSeconds} s; "
            + (scenario.SkipsVerification ? "Storage:VerifyReads=false; " : "") + "all else default";
    }

    public static async Task<KafkaBroker> StartAsync(
        string serverFile, string dataDirectory, Scenario scenario, IProcessStarter processes, CancellationToken cancellationToken)
    {
        int[] ports = FreePorts.Take(5 * scenario.Nodes);
        TlsListeners? tls = scenario.Nodes > 1 ? TlsListeners.Create(dataDirectory, ports[^scenario.Nodes..]) : null;
        var environment = new Dictionary<string, string>
        {
            ["LOGBROKER__STORAGE__RETENTIONCHECKINTERVAL"] = $"{new BrokerSetup(scenario).RetentionCheckSeconds}s",
        };
        if (scenario.SkipsVerification)
        {
            environment["LOGBROKER__STORAGE__VERIFYREADS"] = "false";
        }

        IReadOnlyList<IReadOnlyList<string>> arguments = scenario.Nodes == 1
            ? [["--grpc", Loopback(ports[1]), "--http", "127.0.0.1:0"]]
            : ClusterArguments(scenario.Nodes, ports[scenario.Nodes..], SecretFile(dataDirectory));
        KafkaNode[] nodes =
        [
            .. arguments.Select((own, i) =>
            {
                string address = Loopback(ports[i]);
                string data = Path.Combine(dataDirectory, $"node{i + 1}");
                string[] security = tls is null ? [] : TlsArguments(tls, i);
                var program = new NodeProgram(serverFile, ["--data-dir", data, "--kafka", address, .. own, .. security], environment);
                return new KafkaNode(program, ports[i], processes);
            }),
        ];
        KafkaBroker broker = await KafkaBroker.StartAsync(nodes, LoadTarget.TopicConfig(scenario.Class), cancellationToken);
        broker.GrpcServers = string.Join(',', ports.Skip(scenario.Nodes).Take(scenario.Nodes).Select(Loopback));
        broker.Tls = tls;
        return broker;
    }

    /// <summary>The command lines of all nodes without the data directory.</summary>
    internal static IReadOnlyList<IReadOnlyList<string>> ClusterArguments(int nodes, IReadOnlyList<int> ports, string secretFile)
    {
        string cluster = string.Join(',', Enumerable.Range(0, nodes).Select(i => $"{i + 1}@{Loopback(ports[(2 * nodes) + i])}"));
        return
        [
            .. Enumerable.Range(0, nodes).Select(i => (string[])
            [
                "--node-id", (i + 1).ToString(CultureInfo.InvariantCulture), "--cluster", cluster, "--peer-secret-file", secretFile,
                "--grpc", Loopback(ports[i]), "--http", Loopback(ports[nodes + i]),
            ]),
        ];
    }

    /// <summary>Only the added listener has TLS. With <c>accept</c>, a node dials its peers in plaintext.</summary>
    private static string[] TlsArguments(TlsListeners tls, int index) =>
    [
        "--tls-dir", tls.DirectoryOf(index), "--auth:methods", "none", "--peer-tls", "accept",
        "--kafka-listeners", tls.ListenerOf(index), "--listener-security", "default:PLAINTEXT",
    ];

    private static string SecretFile(string directory)
    {
        string file = Path.Combine(directory, "peer-secret");
        if (!OperatingSystem.IsWindows())
        {
            // Create it with restricted permissions, so that other users can never read it.
            new FileStream(file, new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }).Dispose();
        }

        File.WriteAllText(file, Convert.ToHexString(RandomNumberGenerator.GetBytes(32)));
        return file;
    }

    private static string Loopback(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
}

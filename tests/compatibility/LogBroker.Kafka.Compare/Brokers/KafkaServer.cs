using System.Diagnostics;
using System.Net.Sockets;
using LogBroker.KafkaWire;
using LogBroker.Testing;

namespace LogBroker.Kafka.Compare;

/// <summary>
/// One node of Apache Kafka from an unpacked distribution, on free loopback ports, with an empty directory that is removed at the end.
/// </summary>
internal sealed class KafkaServer : IAsyncDisposable
{
    private const string ClusterId = "AAAAAAAAAAAAAAAAAAAAAQ";
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(60);

    private readonly string _home;
    private readonly string _directory = Directory.CreateTempSubdirectory("logbroker-kafka-").FullName;
    private readonly HeldPorts _ports = new(2);
    private ProgramRun? _process;

    private KafkaServer(string home) => _home = home;

    /// <summary>HOST:PORT for clients.</summary>
    public string Address => $"127.0.0.1:{_ports.Numbers[0]}";

    /// <summary>Starts Kafka and waits until it responds.</summary>
    /// <param name="home">The distribution, with <c>bin/kafka-server-start.sh</c>.</param>
    /// <exception cref="InvalidOperationException">It does not start; the message includes its output.</exception>
    public static async Task<KafkaServer> StartAsync(string home)
    {
        var server = new KafkaServer(home);
        try
        {
            await server.FormatAsync();
            ProgramRun kafka = server.Run("kafka-server-start.sh", "-Xms512m -Xmx512m", server.PropertiesPath);
            server._process = kafka;
            await Wait.UntilAsync(server.IsReadyAsync, StartTime, () => $"Kafka responds. {kafka.DescribeOutput()}");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { } process)
        {
            await process.DisposeAsync();
        }

        _ports.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private string PropertiesPath => Path.Combine(_directory, "server.properties");

    private async Task FormatAsync()
    {
        await File.WriteAllTextAsync(PropertiesPath, $"""
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=127.0.0.1:{_ports.Numbers[1]}
            controller.listener.names=CONTROLLER
            listeners=PLAINTEXT://127.0.0.1:{_ports.Numbers[0]},CONTROLLER://127.0.0.1:{_ports.Numbers[1]}
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
            log.dirs={_directory}/data
            offsets.topic.num.partitions=1
            offsets.topic.replication.factor=1
            transaction.state.log.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            group.initial.rebalance.delay.ms=0
            """);
        await using var format = Run("kafka-storage.sh", "-Xmx256m", "format", "--standalone", "-t", ClusterId, "-c", PropertiesPath);
        await format.WaitForExitAsync();
        if (format.ExitCode != 0)
        {
            throw new InvalidOperationException($"Kafka's directory was not formatted. {format.DescribeOutput()}");
        }
    }

    private ProgramRun Run(string script, string heap, params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(_home, "bin", script), arguments);
        start.Environment["KAFKA_HEAP_OPTS"] = heap;
        start.Environment["LOG_DIR"] = Path.Combine(_directory, "logs");
        return ProgramRun.Start(start);
    }

    private async Task<bool> IsReadyAsync()
    {
        if (_process!.HasExited)
        {
            throw new InvalidOperationException($"Kafka exited. {_process.DescribeOutput()}");
        }

        try
        {
            await using var connection = await KafkaConnection.OpenAsync(Address);
            return await connection.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, 4) is { Brokers.Length: > 0 };
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return false;
        }
    }
}

using LogBroker.Client;
using LogBroker.Testing;

namespace LogBroker.Chaos;

/// <summary>The command line of the test of the archive, and its three nodes with MinIO.</summary>
internal static class ArchiveProgram
{
    public const string Url = $"s3://{MinioServer.Bucket}/chaos";

    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private const string Usage = """
        Three nodes write ten times their local retention to MinIO, while nodes and MinIO are killed. The SDK and Confluent.Kafka must
        then read every acknowledged record. After that all data directories are deleted, and the cluster is restored from the bucket.

          --archive
          --seconds N      how long processes are killed, at least; default 10
          --seed N         what is killed when; default: random
          --report FILE    where the report goes, as Markdown; default: the output
          --directory DIR  where logs and data lie; default: a temporary directory, removed at the end
        """;

    /// <summary>Returns the exit code: 0 when the run was clean.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var command = new RunCommand(
            new() { ["--seconds"] = "10", ["--seed"] = $"{Random.Shared.Next(1_000_000)}", ["--report"] = "", ["--directory"] = "" });
        if (!command.TryRead(args, Usage))
        {
            return 2;
        }

        DirectoryInfo directory = command.Path("--directory") is { } path
            ? Directory.CreateDirectory(path)
            : Directory.CreateTempSubdirectory("logbroker-chaos-");
        try
        {
            TimeSpan time = TimeSpan.FromSeconds(command.Number("--seconds"));
            return await command.RunAsync(stop => RunAsync(directory.FullName, command.Number("--seed"), time, stop));
        }
        finally
        {
            if (command.Path("--directory") is null)
            {
                directory.Delete(recursive: true);
            }
        }
    }

    public static LogBrokerClient Connect(ChaosCluster cluster) =>
        new(new LogBrokerClientOptions { Servers = cluster.Servers, RequestTimeout = Deadline, ConnectTimeout = Deadline });

    /// <summary>Ends the run unless a condition holds.</summary>
    public static void Require(bool holds, string violation)
    {
        if (!holds)
        {
            throw new InvalidOperationException("FAILED: " + violation);
        }
    }

    /// <summary>Waits until the archive's status meets a condition.</summary>
    public static async Task<ArchiveStatus> WaitForStatusAsync(LogBrokerClient client, Func<ArchiveStatus, bool> holds, string what)
    {
        ArchiveStatus? status = null;
        await Wait.UntilAsync(
            async () => holds(status = await client.Archive.GetStatusAsync()),
            Deadline,
            () => $"{what}:\n{string.Join('\n', status!.Nodes)}\n{string.Join('\n', status.Partitions)}");
        return status!;
    }

    private static async Task<(string Report, bool IsValid)> RunAsync(string directory, int seed, TimeSpan time, CancellationToken stop)
    {
        Console.Error.WriteLine($"seed {seed}");
        using var port = new HeldPorts(1);
        await using var minio = new MinioServer(Path.Combine(directory, "minio"), port.Numbers[0]);
        await minio.StartAsync();
        var settings = new Dictionary<string, string>
        {
            ["LOGBROKER__Archive__Url"] = Url,
            ["LOGBROKER__Archive__Endpoint"] = minio.Endpoint,
            ["LOGBROKER__Archive__UploadInterval"] = "1s",
            ["LOGBROKER__Archive__ObjectBytes"] = "200KiB",
            ["LOGBROKER__Storage__RetentionCheckInterval"] = "200ms",
            ["LOGBROKER__Groups__OffsetsPartitions"] = "2",
            ["LOGBROKER__Groups__InitialRebalanceDelay"] = "0",
            ["LOGBROKER__Transactions__Partitions"] = "2",
        };
        await using ChaosCluster cluster =
            await ChaosCluster.StartAsync(directory, new DirectNetwork(servesKafka: true), new PlainDisks(directory), _ => settings);
        string written = await new ArchiveRun(cluster, minio, seed).RunAsync(time, stop).WaitAsync(stop);
        string restored = await new RestoreRun(cluster, minio).RunAsync().WaitAsync(stop);
        Require(cluster.UnexpectedEnds.Count == 0, string.Join('\n', cluster.UnexpectedEnds));
        return ($"# The archive through kill -9, seed {seed}\n\n| what | count |\n|---|---|\n{written}\n{restored}\n", true);
    }
}

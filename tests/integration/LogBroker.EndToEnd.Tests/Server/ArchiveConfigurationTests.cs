using System.Collections;
using System.Net;
using System.Net.Sockets;
using LogBroker.Archive;
using LogBroker.Client;
using LogBroker.Protocol.V1;
using LogBroker.Server.Configuration;
using LogBroker.Server.GrpcApi;
using LogBroker.Server.Settings;
using LogBroker.Storage;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The archive's settings, the store that they open, and what the server reports of it.</summary>
public sealed class ArchiveConfigurationTests
{
    private const string Cluster = "Cluster:Peers=1@127.0.0.1:7071";

    [Theory]
    [InlineData("", "/srv/data/archive", false)]
    [InlineData("Archive:Backups=true", "/srv/data/archive", true)]
    [InlineData("Archive:Url=/mnt/x/../archive/", "/mnt/archive", true)]
    [InlineData("Archive:Url=s3://logs/env=prod/a_b/ Archive:Backups=false", "s3://logs/env=prod/a_b", false)]
    [InlineData(Cluster, "", false)]
    [InlineData(Cluster + " Archive:Url=/srv/data-archive", "/srv/data-archive", true)]
    public void Only_a_single_node_has_a_store_by_default_and_only_a_named_one_gets_backups(string settings, string url, bool storesBackups)
    {
        ArchiveSettings archive = Load(settings, out _)!.Archive.SettingsOf(HostSystem.Disk);
        Assert.Equal((url, storesBackups, url.Length > 0), (archive.Url, archive.StoresBackups, archive.OpenStore is not null));
    }

    [Theory]
    [InlineData("Archive:Url=s3://", "is neither an s3:// address nor a path")]
    [InlineData("Archive:Url=s3:/logs", "is neither an s3:// address nor a path")]
    [InlineData("Archive:Url=http://minio:9000/logs", "Archive:Endpoint takes the address of a server")]
    [InlineData("Archive:Url=s3://minio:9000/logs", "has no bucket name")]
    [InlineData("Archive:Url=s3://logs--euw1-az1--x-s3/prod", "names a directory bucket")]
    [InlineData("Archive:Url=s3://logs--euw1-az1--xa-s3", "give a general purpose bucket")]
    [InlineData("Archive:Url=s3://logs/a//b", "has an invalid prefix")]
    [InlineData("Archive:Url=s3://logs/../b", "has an invalid prefix")]
    [InlineData("Archive:Url=/srv/data/", "is the data directory")]
    [InlineData(Cluster + " Archive:Url=/srv/data/archive", "is inside the data directory")]
    [InlineData(Cluster + " Archive:Backups=true", "needs a store")]
    [InlineData("Archive:Region=eu-central-1", "applies only to a bucket")]
    [InlineData("Archive:Encryption=sse-s3", "applies only to a bucket")]
    [InlineData("Archive:KmsKey=alias/logs", "set Archive:Encryption to sse-kms")]
    [InlineData("Archive:Url=s3://logs Archive:Endpoint=minio:9000", "is not an absolute http or https address")]
    [InlineData("Archive:Url=s3://logs Archive:Endpoint=http://key:secret@minio", "Archive:Endpoint: has credentials")]
    [InlineData("Archive:ObjectBytes=200MiB Archive:UploadMemory=100MiB", "is more than Archive:UploadMemory (100MiB)")]
    public void A_setting_that_cannot_work_is_refused(string settings, string expected)
    {
        Assert.Null(Load(settings, out IReadOnlyList<ConfigError> errors));
        Assert.Contains(expected, Assert.Single(errors).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_AWS_SDK_is_loaded_only_for_a_bucket()
    {
        using var directory = new TestDirectory();
        await using (var server = await ServerProcess.StartAsync(directory.File("data"), ["--archive:uploadinterval", "100ms"]))
        {
            await using var client = new LogBrokerClient(server.GrpcAddress);
            await client.Topics.CreateAsync("t", topic => (topic.Partitions, topic.Config[ArchiveAdmin.EnableKey]) = (1, "true"));
            (await CliRun.With(["produce", "t", "-s", server.GrpcAddress], "record\n")).MustSucceed();
            await Wait.UntilAsync(async () => (await client.Archive.GetStatusAsync()).Partitions is [{ ArchivedEndOffset: 1 }]);
            Assert.DoesNotMatch("AWSSDK|Archive.S3", await File.ReadAllTextAsync($"/proc/{server.ProcessId}/maps"));
            Assert.Equal(0, await server.StopAsync());
        }

        Assert.NotEmpty(Directory.GetFiles(directory.File("data/archive"), "*.log", SearchOption.AllDirectories));
        (await CliRun.Of("storage", "verify", directory.File("data"))).MustSucceed();

        // Bound and not listening, so it refuses connections.
        using var stopped = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        stopped.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        string endpoint = $"http://{stopped.LocalEndPoint}";
        await using var withBucket = await ServerProcess.StartAsync(arguments: ["--archive", "s3://logs", "--archive:endpoint", endpoint]);
        CliRun? health = null;
        await Wait.UntilAsync(async () => (health = await CliRun.Of("cluster", "health", "-s", withBucket.GrpcAddress)).ExitCode == 10);
        Assert.Contains($"the archive fails: s3://logs: cannot reach {endpoint}", health!.Output, StringComparison.Ordinal);
        Assert.Contains("AWSSDK.S3.dll", await File.ReadAllTextAsync($"/proc/{withBucket.ProcessId}/maps"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "", 14, "")]
    [InlineData(false, "", 16, "records of 1 partition have not been archived for up to 16 minutes")]
    [InlineData(false, "it is down", 1, "the archive fails for 1 partition")]
    [InlineData(false, "s3://logs: it is down", 1, "the archive fails for 1 partition: s3://logs: it is down")]
    [InlineData(true, "it is down", 1, "")]
    public void Health_reports_failing_and_late_uploads(bool awaitsController, string problem, int minutes, string expected)
    {
        var status = new GetArchiveStatusResponse
        {
            Url = "s3://logs",
            AwaitsController = awaitsController,
            Partitions = { new PartitionArchive(), new PartitionArchive { Problem = problem, UnarchivedAgeMs = minutes * 60_000 } },
        };
        Assert.Equal(expected, string.Concat(ClusterProblems.OfArchive(status, uploadIntervalMs: 300_000).Select(p => p.Sentence)));
    }

    [Fact]
    public void A_large_restore_is_reported_in_parts_that_any_gRPC_client_accepts()
    {
        var group = new RestoredGroup { Group = "g" };
        group.Offsets.Add(
            Enumerable.Range(0, 2_000).Select(n => new RestoredGroup.Types.Offset { Partition = n, Metadata = new string('m', 4096) }));
        var report = new RestoreClusterResponse { Source = new() { Users = 1 }, Topics = { new RestoredTopic() }, Groups = { group } };

        RestoreClusterResponse[] parts = [.. ArchiveService.PartsOf(report)];

        Assert.All(parts, part => Assert.InRange(part.CalculateSize(), 1, 3 << 20));
        Assert.Equal(report.Source, parts[0].Source);
        Assert.Equal(report.Topics, parts.SelectMany(part => part.Topics));
        Assert.Equal(group.Offsets, parts.SelectMany(part => part.Groups).SelectMany(part => part.Offsets));
    }

    private static BrokerOptions? Load(string settings, out IReadOnlyList<ConfigError> errors)
    {
        IEnumerable<RawConfigValue> flags = $"Storage:DataDirectory=/srv/data {settings}".Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(setting => setting.Split('=', 2))
            .Select(pair => new RawConfigValue(pair[0], pair[1], Server.Configuration.ConfigOrigin.Flag, "flag"));
        return ConfigLoader.Load(null, new Hashtable(), flags, out errors) is { } config
            ? BrokerOptions.From(config, null, out errors)
            : null;
    }
}

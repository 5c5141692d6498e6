using System.Text;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary><c>logbroker storage cut</c> on real directories.</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class StorageCutTests
{
    [Fact]
    public async Task A_log_that_has_lost_its_end_serves_again_and_its_group_misses_no_new_record()
    {
        using var directory = new TestDirectory();
        string data = await FillAsync(directory);
        string segment = FileWith(data, "orders", "second");
        using (var file = new FileStream(segment, FileMode.Open))
        {
            file.SetLength(file.Length - 10);
        }

        await using (var damaged = await ServerProcess.StartAsync(data))
        {
            CliRun refused = await CliRun.Of("cluster", "recover-partition", "orders/0", "-s", damaged.GrpcAddress);
            Assert.Contains("logbroker storage cut DIR orders/0", refused.Error);
            Assert.Contains("a broker is using", (await CliRun.Of("storage", "cut", data, "orders/0", "--apply")).Error);
            await damaged.StopAsync();
        }

        Assert.Contains("loses everything from offset 1 on", (await CliRun.Of("storage", "cut", data, "orders/0")).MustSucceed().Error);
        Assert.Empty(Directory.GetFiles(data, "cut.signal", SearchOption.AllDirectories));
        await using ServerProcess server = await CutAsync(data, "orders/0");
        await WriteAsync(server, "third");
        Assert.Equal("0 first\n1000000002 third\n", await RunAsync(server, "consume", "orders", "-f", "%o %v"));
        Assert.Equal("third\n", await RunAsync(server, "consume", "orders", "--group", "readers", "-n", "1"));
        Assert.NotEmpty(Directory.GetFiles(Path.GetDirectoryName(segment)!, "*.cut"));
    }

    [Fact]
    public async Task The_metadata_log_loses_only_what_follows_its_damage()
    {
        using var directory = new TestDirectory();
        string data = await FillAsync(directory);
        Flip(FileWith(data, "__cluster_metadata", "newest"), "newest");
        await using ServerProcess server = await CutAsync(data, "__cluster_metadata/0");
        Assert.DoesNotContain("newest", await RunAsync(server, "topic", "list"));
        Assert.Single(Directory.GetDirectories(Path.Combine(data, "topics"), "newest~*"));
        await WriteAsync(server, "third");
        Assert.Equal("third\n", await RunAsync(server, "consume", "orders", "--group", "readers", "-n", "1"));
    }

    [Fact]
    public async Task A_group_whose_commits_are_cut_reads_again()
    {
        using var directory = new TestDirectory();
        string data = await FillAsync(directory);
        string segment = FileWith(data, "__consumer_offsets", "readers");
        Flip(segment, "readers");
        await using ServerProcess server = await CutAsync(data, $"__consumer_offsets/{Path.GetFileName(Path.GetDirectoryName(segment))}");
        Assert.Equal("first\nsecond\n", await RunAsync(server, "consume", "orders", "--group", "readers", "-n", "2"));
    }

    [Fact]
    public async Task An_intact_log_and_an_unknown_partition_change_nothing()
    {
        using var directory = new TestDirectory();
        string data = await FillAsync(directory);
        Assert.Contains("needs no cut", (await CliRun.Of("storage", "cut", data, "orders/0", "--apply")).MustSucceed().Error);
        Assert.Contains("there is no partition orders/7", (await CliRun.Of("storage", "cut", data, "orders/7", "--apply")).Error);
        Assert.Contains("is not a data directory", (await CliRun.Of("storage", "cut", Path.Combine(data, "topics"), "orders/0")).Error);
        Assert.Empty(Directory.GetFiles(data, "*.signal", SearchOption.AllDirectories));
    }

    /// <summary>Returns a stopped node's directory. A group has read both records of a topic, and another topic was created last.</summary>
    private static async Task<string> FillAsync(TestDirectory directory)
    {
        await using var server = await ServerProcess.StartAsync(directory.File("data"));
        await RunAsync(server, "topic", "create", "orders", "-p", "1");
        await WriteAsync(server, "first");
        await WriteAsync(server, "second");
        await RunAsync(server, "consume", "orders", "--group", "readers", "-n", "2");
        await RunAsync(server, "topic", "create", "newest", "-p", "1");
        await server.StopAsync();
        return server.DataDirectory;
    }

    private static async Task<ServerProcess> CutAsync(string data, string partition)
    {
        (await CliRun.Of("storage", "cut", data, partition, "--apply")).MustSucceed();
        return await ServerProcess.StartAsync(data);
    }

    private static async Task<string> RunAsync(ServerProcess server, params string[] args) =>
        (await CliRun.Of([.. args, "-s", server.GrpcAddress])).MustSucceed().Output;

    private static async Task WriteAsync(ServerProcess server, string value)
    {
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await using Producer<string, string> producer = client.CreateProducer<string, string>("orders");
        await producer.ProduceAsync("key", value);
    }

    private static string FileWith(string data, string topic, string text) => Directory
        .GetFiles(Directory.GetDirectories(Path.Combine(data, "topics"), topic + "~*").Single(), "*.log", SearchOption.AllDirectories)
        .Single(file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    private static void Flip(string file, string text)
    {
        byte[] bytes = File.ReadAllBytes(file);
        bytes[bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text))] ^= 1;
        File.WriteAllBytes(file, bytes);
    }
}

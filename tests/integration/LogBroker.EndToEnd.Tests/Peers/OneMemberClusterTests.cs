using LogBroker.Client;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// A node whose member list held only itself used to wait forever for a peer to confirm the bootstrap. It reported that it was ready, but
/// never served.
/// </summary>
public sealed class OneMemberClusterTests
{
    [Fact]
    public async Task A_cluster_of_one_configured_node_bootstraps_and_serves_before_and_after_a_restart()
    {
        using var ports = new HeldPorts(1);
        string peer = $"127.0.0.1:{ports.Numbers[0]}";
        using var directory = new TestDirectory();
        for (int run = 0; run < 2; run++)
        {
            await using var server = await ServerProcess.StartAsync(directory.File("data"), ["--cluster", $"1@{peer}"]);
            await using var client = new LogBrokerClient(server.GrpcAddress);
            await client.Topics.EnsureAsync("t", static topic => topic.Partitions = 1);
            await using var producer = client.CreateProducer<string, string>("t");
            Assert.Equal(run, (await producer.ProduceAsync("k", "v")).Offset);
            Assert.Equal(0, await server.StopAsync());
        }
    }
}

namespace LogBroker.EndToEnd.Tests;

/// <summary>Opens three nodes whose metadata marks no feature. tests/golden/cluster-0.5.0/README.md says what they hold.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class ClusterWithoutFeaturesTests
{
    private string _servers = "";

    [HeavyFact]
    public async Task Each_node_serves_every_record_and_features_work_at_their_first_use()
    {
        using var directory = new TestDirectory();
        GoldenDirectory.CopyTree(GoldenDirectory.PathOf("cluster-0.5.0"), directory.Path);
        await using var cluster = await GoldenCluster.StartAsync(directory.Path);
        _servers = cluster.Servers;
        await RunAsync("cluster health --wait-healthy");
        foreach (var node in cluster.Nodes)
        {
            await CheckRecordsAsync(node.Id);
        }

        Assert.Equal("6\n", await RunAsync("consume trimmed --group audit -n 1"));
        Assert.DoesNotContain("deleted", await RunAsync("topic list"), StringComparison.Ordinal);

        await RunAsync("topic create new --partitions 1");
        string compressible = new string('x', 1_000) + "\n";
        await RunAsync("produce new --compression lz4", compressible);
        await RunAsync("produce new --atomic", "committed\n");
        await RunAsync("queue create jobs --topic new");
        await RunAsync("cluster reassign --topic new --partition 0 --to 1,2 --apply --wait");
        Assert.Equal(compressible + "committed\n", await RunAsync("consume new --follow -n 2"));
    }

    private static string Lines(int first, int count, string format) =>
        string.Concat(Enumerable.Range(first, count).Select(number => string.Format(null, format, number) + "\n"));

    private async Task CheckRecordsAsync(int leader)
    {
        foreach (string partition in (string[])["orders/0", "orders/1", "padded/0", "stock/0", "trimmed/0"])
        {
            await RunAsync($"cluster transfer-leader {partition} --to {leader}");
        }

        Assert.Equal(Lines(1, 50, "order-{0}"), await RunAsync("consume orders --partition 0"));
        Assert.Equal(Lines(51, 50, "order-{0}"), await RunAsync("consume orders --partition 1"));
        Assert.Equal(Lines(1, 3, "{0:D10000}"), await RunAsync("consume padded"));
        Assert.Equal(Lines(4, 6, "{0}"), await RunAsync("consume trimmed"));
        Assert.StartsWith("apples\t3", await RunAsync("table get stock apples"), StringComparison.Ordinal);
        Assert.StartsWith("pears\t2", await RunAsync("table get stock pears"), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(string command, string input = "") =>
        (await CliRun.With([.. command.Split(' '), "-s", _servers], input)).MustSucceed().Output;
}

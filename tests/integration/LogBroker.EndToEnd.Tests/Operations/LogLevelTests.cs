using System.Globalization;
using System.Text.RegularExpressions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Events that need an operator's attention are logged once as warnings, and the rest of the log is short.</summary>
[Collection(DevClusterDefinition.Name)]
public sealed partial class LogLevelTests
{
    private const int Groups = 40;

    [HeavyFact]
    public async Task A_single_node_warns_only_of_its_unclean_stop_and_logs_its_groups_in_one_line()
    {
        await using var cluster = new LocalCluster();
        await cluster.UpAsync(nodes: 1);
        await cluster.RunAsync("topic", "create", "orders", "-p", "1");
        await cluster.RunAsync("produce", "orders");
        await Task.WhenAll(Enumerable.Range(0, Groups).Select(n => cluster.RunAsync("consume", "orders", "-g", $"group-{n}", "-n", "1")));
        Assert.Empty(Warnings(cluster.LogOf(1)));
        Assert.InRange(cluster.LogOf(1).Count, 1, 10);

        await cluster.DevAsync("kill", "1");
        await cluster.UpAsync(nodes: 1);
        await Wait.UntilAsync(() => TakenOver(cluster.LogOf(1)).Sum() == Groups);
        await cluster.DevAsync("down");

        IReadOnlyList<string> log = cluster.LogOf(1);
        Assert.Contains("[3036]", Assert.Single(Warnings(log)), StringComparison.Ordinal);
        Assert.InRange(TakenOver(log).Count(), 1, 3); // a machine that stalls for a second splits the line
        Assert.InRange(log.Count, 1, 25);
    }

    [HeavyFact]
    public async Task Each_peer_warns_once_of_a_killed_node_and_logs_its_return()
    {
        await using var cluster = new LocalCluster();
        await cluster.UpAsync(nodes: 3);
        await cluster.RunAsync("topic", "create", "orders");
        int[] others = [1, 3];
        await Wait.UntilAsync(() => others.All(node => cluster.LogOf(node).Count(line => line.Contains("[1051]")) >= 2));
        Dictionary<int, int> before = others.ToDictionary(node => node, node => cluster.LogOf(node).Count);
        IEnumerable<string> Since(int node) => cluster.LogOf(node).Skip(before[node]);

        await cluster.DevAsync("kill", "2");
        await Wait.UntilAsync(() => others.All(node => Warnings(Since(node)).Length > 0));
        await cluster.RunAsync("produce", "orders");
        await cluster.UpAsync(nodes: 3);
        await Wait.UntilAsync(() => others.All(node => Since(node).Any(line => line.Contains("[1063] Node 2 "))));

        Assert.All(others, node => Assert.Matches(@"\[1055\] Node 2 at .* cannot be reached", Assert.Single(Warnings(Since(node)))));
    }

    private static string[] Warnings(IEnumerable<string> log) => [.. log.Where(line => Warning().IsMatch(line))];

    private static IEnumerable<int> TakenOver(IEnumerable<string> log) => log.Select(line => Takeover().Match(line))
        .Where(match => match.Success)
        .Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));

    [GeneratedRegex("Z (warn|fail|crit): ")]
    private static partial Regex Warning();

    [GeneratedRegex(@"info: .*\[3053\] Took over (\d+) ")]
    private static partial Regex Takeover();
}

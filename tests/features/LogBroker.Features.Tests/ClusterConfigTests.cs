using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary><c>logbroker cluster config</c>.</summary>
public sealed class ClusterConfigTests
{
    [Fact]
    public async Task A_change_shows_its_topics_and_what_it_deletes_and_descriptions_name_its_source()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions
        {
            Nodes = 3,
            Configuration = new Dictionary<string, string> { ["TopicDefaults:RetentionTime"] = "30d" },
        });
        await using LogBrokerClient client = server.CreateClient();
        Task<CliRun> Run(string line, string input = "") => CliRun.With([.. line.Split(' '), "-s", server.Servers], input);
        (await Run("topic create plain -p 1")).MustSucceed();
        (await Run("topic create own -p 1 -c retention.ms=-1")).MustSucceed();
        (await Run("produce plain -i jsonl", """{"value":"old","timestampMs":1000}""")).MustSucceed();
        (await Run("produce plain", "new")).MustSucceed();
        Assert.Matches(@"retention\.ms\t2592000000\tbroker", (await Run("cluster config show")).MustSucceed().Output);

        CliRun dryRun = (await Run("cluster config set retention.ms=1d --dry-run")).MustSucceed();
        Assert.Contains("affects 1 topic: plain", dryRun.Error, StringComparison.Ordinal);
        Assert.Contains("plain: records are kept for 1 day, instead of for 30 days", dryRun.Error, StringComparison.Ordinal);

        // Retention counts from the append, whatever the timestamp is.
        Assert.DoesNotContain("deletes", dryRun.Error, StringComparison.Ordinal);
        Assert.Contains("deletes plain: up to 2 of 2 records", (await Run("cluster config set retention.ms=0 --dry-run")).Error);
        Assert.NotEqual(0, (await Run("cluster config set retention.ms=1d")).ExitCode);
        Assert.Contains("did you mean retention.ms?", (await Run("cluster config set retention.m=1d --yes")).Error);
        Assert.Contains("\"soon\"", (await Run("cluster config set segment.ms=5s retention.ms=soon --yes")).Error);
        Assert.Contains("Archive:Url", (await Run("cluster config set remote.storage.enable=true --yes")).Error);
        Assert.DoesNotContain(await client.Cluster.ListDefaultsAsync(), entry => entry.Origin == ConfigOrigin.Cluster);

        (await Run("cluster config set retention.ms=-1 num.partitions=5 --yes")).MustSucceed();
        TopicDescription later = await client.Topics.CreateAsync("later");
        Assert.Equal(5, later.Partitions.Count);
        Assert.Contains(later.Config, entry => entry is { Key: "retention.ms", Value: "-1", Origin: ConfigOrigin.Cluster });

        (await Run("cluster config unset retention.ms --yes")).MustSucceed();
        Assert.Contains(
            await client.Cluster.ListDefaultsAsync(),
            entry => entry is { Key: "retention.ms", Value: "2592000000", Origin: ConfigOrigin.Broker });
    }
}

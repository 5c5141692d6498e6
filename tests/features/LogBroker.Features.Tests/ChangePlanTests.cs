using LogBroker.Client;
using LogBroker.Inspection;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Features.Tests;

/// <summary>The plans that the CLI shows before a change. The console shows the same ones.</summary>
public sealed class ChangePlanTests
{
    [Theory]
    [InlineData("topic create t -c retention.ms=1M")]
    [InlineData("topic alter t --set retention.ms=1h30M --yes")]
    [InlineData("cluster config set retention.ms=1M --yes")]
    [InlineData("topic trim t --before @-1M --yes")]
    [InlineData("consume t --from @-1M:end")]
    [InlineData("group reset g t --to @-1M --apply")]
    [InlineData("queue alter q --ttl 1M --yes")]
    [InlineData("queue alter q --set queue.ttl.ms=1M --yes")]
    [InlineData("produce t --delay 1M")]
    [InlineData("cluster apply - --yes")]
    public async Task A_capital_M_in_a_duration_is_refused(string line)
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions());
        CliRun run = await RunAsync(server, line, "topics: {t: {config: {retention.ms: 1M}}}");
        Assert.Contains("could mean minutes or months", run.Error, StringComparison.Ordinal);
        Assert.Equal(2, run.ExitCode);
    }

    [Fact]
    public async Task A_setting_that_lowers_the_safety_of_records_is_warned_of()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions());
        await using LogBrokerClient client = server.CreateClient();
        (await RunAsync(server, "topic create jobs -p 1 -c min.insync.replicas=3")).MustSucceed();
        (await RunAsync(server, "topic create table -p 1 -c cleanup.policy=compact")).MustSucceed();
        (await RunAsync(server, "produce jobs", "a\nb\n")).MustSucceed();
        await client.Queues.CreateAsync("mail", ["jobs"]);
        (string Change, string Plan)[] cases =
        [
            ("jobs -c retention.ms=1m", "warning: jobs: records are kept for 1 minute, instead of for 7 days"),
            ("jobs -c retention.ms=60000", "warning: jobs: records are kept for 1 minute"),
            ("jobs -c retention.ms=0", "- deletes jobs: up to 2 of 2 records"),
            ("jobs -c retention.bytes=1M", "warning: jobs: each partition keeps 1.0 MiB, instead of any size"),
            ("jobs -c retention.ms=30d", "jobs that queue mail has not finished, because it has a time limit of its own"),
            ("jobs -c retention.queues=ignore", "jobs that queue mail has not finished, because it has retention.queues=ignore"),
            ("jobs -c cleanup.policy=compact", "queue mail may miss a job whose key is written again"),
            ("jobs -c durability=memory", "a power cut may lose them"),
            ("jobs --unset min.insync.replicas", "acknowledged with fewer than 3 replicas"),
            ("table -c cleanup.policy=delete", "warning: table: retention now applies, and deletes even the newest record of a key"),
            ("table -c delete.retention.ms=1h", "tombstones are kept for only 1 hour"),
            ("table -c table.ttl.ms=1h", "no longer find records that are older than 1 hour"),
        ];
        foreach ((string change, string plan) in cases)
        {
            CliRun run = (await RunAsync(server, $"topic alter {change} --dry-run")).MustSucceed();
            Assert.Contains(plan, run.Error, StringComparison.Ordinal);
        }

        foreach (string harmless in (string[])["jobs -c retention.ms=-1", "jobs -c segment.bytes=1M", "table -c retention.ms=1s"])
        {
            Assert.DoesNotMatch("warning|deletes", (await RunAsync(server, $"topic alter {harmless} --dry-run")).MustSucceed().Error);
        }

        Assert.Contains("queue mail reads topic jobs, and loses 2 unfinished jobs", (await RunAsync(server, "topic delete jobs -y")).Error);
    }

    [Fact]
    public async Task A_plan_names_fewer_replicas_and_the_nodes_that_are_down_or_drained()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = server.CreateClient();
        await client.Topics.CreateAsync("wide", topic => topic.Partitions = 2);
        await client.Topics.CreateAsync("cut", topic => topic.Partitions = 1);
        TopicDescription alone = await client.Topics.CreateAsync("alone", topic => (topic.Partitions, topic.ReplicationFactor) = (3, 1));
        int onThird = alone.Partitions.Single(partition => partition.ReplicaNodeIds is [3]).Partition;
        CliRun cut = (await RunAsync(server, "cluster reassign -t cut --to 1 --apply --wait")).MustSucceed();
        Assert.Contains("warning: this cuts 1 partition from 3 replicas to 1", cut.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("warning", cut.Output, StringComparison.Ordinal);

        await client.Cluster.SetDrainingAsync(2, isDraining: true);
        await server.Nodes[2].KillAsync();
        foreach (LogBrokerTestNode node in server.Nodes.Take(2))
        {
            await Wait.UntilAsync(async () =>
                (await client.Cluster.ListNodesAsync(node.Server)).Nodes is [_, { IsDraining: true }, { State: NodeState.Silent }]);
        }

        (string Line, string Plan)[] cases =
        [
            ("cluster reassign -t wide --to 1,2", "node 3 is down, so its copies of 2 partitions are deleted only when it is back"),
            ("cluster reassign -t wide --to 1,2", "node 2 is drained, and has replicas of 2 partitions"),
            ("cluster reassign -t wide --to 1,3", "moving 2 partitions waits until a majority of the old replicas is up, and a majority"),
            ($"cluster reassign -t alone -p {onThird} --to 1", "moving 1 partition waits"),
            ("topic alter wide -c min.insync.replicas=3 --dry-run", "node 3 is down, so writes with acks=all to 2 partitions"),
            ("topic alter alone -c retention.ms=1h --dry-run", "- deletes alone: an unknown number of records"),
            ("topic delete alone --dry-run", "an unknown number of records"),
            ("topic delete wide --dry-run", "node 3 is down, so the deletion in its replicas of 2 partitions waits"),
            ("topic add-partitions wide 3 --dry-run", "node 3 is down; a new replica on it is created only when it is back"),
        ];
        foreach ((string line, string plan) in cases)
        {
            CliRun run = await CliRun.With([.. line.Split(' '), "-s", server.Nodes[0].Server], nodeTimeout: TimeSpan.FromSeconds(10));
            Assert.Contains(plan, run.MustSucceed().Error, StringComparison.Ordinal);
        }
    }

    /// <summary>A node without a replica still names a frozen node as the leader, and knows no offsets.</summary>
    [Fact]
    public void A_partition_whose_leader_does_not_respond_is_not_counted_as_empty()
    {
        var stale = new PartitionDescription(0, 3, 1, [3], 0, 0, 0, PartitionState.Online, "node 3 leads it");
        var topic = new TopicDescription("t", "id", [stale], [], false, 1);
        Assert.Equal(
            "topic t: 1 partition, offline, with an unknown number of records",
            DeletionPlan.ContentsOf(TopicSurvey.Merge(topic, [(3, null)])));
    }

    [Fact]
    public async Task A_lookup_that_takes_too_long_is_unknown_and_stops_nothing()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions());
        var time = new FakeTimeProvider();
        await using var client = new LogBrokerClient(new LogBrokerClientOptions { Servers = server.Servers, TimeProvider = time });
        var lookups = new PlanLookups(client, CancellationToken.None);
        Task<Lookup<string>> endless = lookups.RunAsync(ct => new TaskCompletionSource<string>().Task.WaitAsync(ct));
        time.Advance(PlanLookups.TimeMax);
        Assert.Equal(new Lookup<string>(null, "the lookup took longer than 5 s"), await endless);

        var before = new TopicSettings([new("cleanup.policy", "delete", ConfigOrigin.Default, "")]);
        var change = new SettingsChange("t", before, before.With(new Dictionary<string, string> { ["retention.ms"] = "1" }));
        Assert.Equal(["an unknown number of records (the lookup took longer than 5 s)"], await DueRecords.DescribeAsync(lookups, change));
    }

    private static Task<CliRun> RunAsync(LogBrokerTestServer server, string line, string input = "") =>
        CliRun.With([.. line.Split(' '), "-s", server.Servers], input);
}

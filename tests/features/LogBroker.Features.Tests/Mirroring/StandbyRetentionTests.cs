using LogBroker.Client;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Retention that waits for a queue (Q20 in docs/internals/queues.md), as an operator sees it before and after a switch.</summary>
public sealed class StandbyRetentionTests : StandbyScenario
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Q20_A_default_time_limit_still_waits_in_a_cluster_with_another_default(bool isForced)
    {
        await East.RunAsync("topic create t -p 1");
        await East.RunAsync("queue create work -t t");
        await East.RunAsync("cluster config set retention.ms=1 --yes");
        await East.ProduceAsync("t", "job");
        await CopyAsync();
        await CopyAsync();
        await SwitchAsync(isForced);
        Assert.Equal("1", await SettingAsync(West, "t", "retention.ms"));
        Assert.Equal("-1", await SettingAsync(West, "t.dead", "retention.ms"));
        Assert.Equal("fsync", await SettingAsync(West, "t.dead", "durability"));

        await UntilRetentionHasRunAsync(West);
        Assert.Equal("job", await West.WorkAsync("work", "t"));
    }

    [Fact]
    public async Task Q20_The_mark_of_an_inherited_time_limit_follows_the_source()
    {
        await East.RunAsync("topic create t -p 1");
        await East.RunAsync("cluster config set retention.ms=3d --yes");
        await CopyAsync();
        Assert.Equal("true", await SettingAsync(West, "t", "retention.ms.inherited"));

        await East.RunAsync("topic alter t --set retention.ms=3d --yes");
        await CopyAsync();
        Assert.Equal("false", await SettingAsync(West, "t", "retention.ms.inherited"));

        await East.RunAsync("topic alter t --unset retention.ms --yes");
        await CopyAsync();
        Assert.Equal("true", await SettingAsync(West, "t", "retention.ms.inherited"));
    }

    [Fact]
    public async Task Health_names_an_abandoned_queue_and_its_oldest_job_and_lets_a_rolling_restart_continue()
    {
        await East.RunAsync("topic create t -p 1");
        await East.RunAsync("queue create work -t t");
        await East.ProduceAsync("t", "job");
        await East.RunAsync("cluster health");

        East.Server.AdvanceQueueClock(TimeSpan.FromDays(8));
        await Wait.UntilAsync(async () => (await East.TryAsync("cluster health")).ExitCode == 10);
        string line = await East.RunAsync("cluster health --wait-healthy");
        Assert.Contains("retention waits for queue \"work\", whose oldest job, offset 0 of t/0, is 8", line);

        await East.WorkAsync("work", "t");
        await Wait.UntilAsync(async () => (await East.TryAsync("cluster health")).ExitCode == 0);
    }

    [Theory]
    [InlineData("", "", null)]
    [InlineData("", " -c errors.deadletterqueue.topic.name=", "queue work has no dead-letter topic")]
    [InlineData(" -c retention.ms=3d", "", "a time limit of its own")]
    [InlineData(" -c retention.bytes=1GiB", "", "a size limit")]
    [InlineData(" -c retention.queues=ignore", "", "retention.queues=ignore")]
    [InlineData(" -c retention.ms=-1", " -c errors.deadletterqueue.topic.name=", null)]
    public async Task The_commands_warn_only_where_retention_does_not_wait(string topic, string queue, string? reason)
    {
        await East.RunAsync("topic create t -p 1" + topic);
        string created = (await East.TryAsync("queue create work -t t" + queue)).MustSucceed().Error;
        Assert.Equal(reason is not null, created.Contains("warning", StringComparison.Ordinal));
        Assert.Contains(reason ?? "", created);

        string produced = (await East.TryAsync("produce t --delay 10d", "job\n")).MustSucceed().Error;
        Assert.Equal(reason is not (null or "a size limit"), produced.Contains("before they are due", StringComparison.Ordinal));
    }

    private static async Task<string> SettingAsync(Site site, string topic, string key) =>
        (await site.Client.Topics.GetAsync(topic)).Config.Single(entry => entry.Key == key).Value;

    private static async Task UntilRetentionHasRunAsync(Site site)
    {
        await site.RunAsync("topic create probe -p 1 -c retention.ms=1");
        await site.ProduceAsync("probe", "record");
        await Wait.UntilAsync(async () => (await site.Client.ListOffsetsAsync("probe", Position.Start))[0].Offset == 1);
    }
}

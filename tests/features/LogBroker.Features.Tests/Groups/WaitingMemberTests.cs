using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Groups;

/// <summary>A member without records reports why. It has a broker of its own, so that other tests run while it waits.</summary>
public sealed class WaitingMemberTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    [HeavyFact]
    public async Task A_missing_topic_is_named_and_does_not_hold_up_the_others()
    {
        string topic = await broker.TopicAsync(1, "a0");
        await using var member = new RunningHandler(broker, topic, Succeed, change: c => c with { Topics = [topic, "ordres"] });
        await UntilReportedAsync(member, topic, "topic \"ordres\" does not exist");
        await broker.UntilCommittedAsync(topic, 1);
        await broker.Client.Topics.CreateAsync("ordres");
        await Wait.UntilAsync(async () => await ReasonsAsync(topic) == "");
    }

    [HeavyFact]
    public async Task A_standby_member_is_distinguished_from_one_that_waits_for_a_dead_member()
    {
        string topic = await broker.TopicAsync(1, "a0");
        LogBrokerClient doomed = broker.Server.CreateClient();
        Consumer first = doomed.CreateConsumer(
            new ConsumerOptions { GroupId = topic, Topics = [topic], SessionTimeout = TimeSpan.FromMinutes(5) });
        Assert.True(await first.ConsumeAsync().GetAsyncEnumerator().MoveNextAsync());
        await using var second = new RunningHandler(broker, topic, Succeed);
        await Wait.UntilAsync(async () => (await ReasonsAsync(topic)).StartsWith("other members have all", StringComparison.Ordinal));
        await doomed.DisposeAsync();
        await UntilReportedAsync(second, topic, "is unreachable, and keeps its partitions until its session timeout of 300 s");
        Assert.Contains(first.MemberId!, await ReasonsAsync(topic), StringComparison.Ordinal);
    }

    private async Task UntilReportedAsync(RunningHandler member, string group, string reason)
    {
        await Wait.UntilAsync(() => member.Logged.Any(l => l.Id == 412 && l.Text.Contains(reason, StringComparison.Ordinal)));
        Assert.Contains(reason, (await broker.CliAsync("group", "describe", group, "-o", "table")).Output, StringComparison.Ordinal);
    }

    private async Task<string> ReasonsAsync(string group) =>
        string.Concat((await broker.Client.Groups.DescribeAsync(group)).Members.Select(m => m.WaitReason));
}

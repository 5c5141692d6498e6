using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Groups that nobody has used for a week, under the default settings.</summary>
public sealed class AbandonedGroupTests
{
    private const string Group = "readers";

    [Fact]
    public async Task OffsetsStayButLeaveTheMetricsUntilTheGroupReturns()
    {
        await using TestBroker broker = await Open();
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 5);
        PassDays(broker, 6);
        Assert.Equal([$"{Group} t"], Measured(broker));
        PassDays(broker, 5);
        Assert.Empty(Measured(broker));

        await broker.Restart();
        broker.Pump();
        Assert.Empty(Measured(broker));
        Assert.Equal(5, await broker.Broker.Groups.Committed(Group, "t", 0));
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 6);
        Assert.Equal([$"{Group} t"], Measured(broker));
    }

    [Fact]
    public async Task AnOldOffsetOfAGroupInUseLeavesTheMetrics()
    {
        await using TestBroker broker = await Open();
        await broker.Create("old");
        await broker.Broker.Groups.CommitOk(Group, "old", 0, 0);
        PassDays(broker, 8);
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 5);
        Assert.Equal([$"{Group} t"], Measured(broker));
        Assert.Equal(0, await broker.Broker.Groups.Committed(Group, "old", 0));
    }

    [Fact]
    public async Task AnEmptyGroupGoesUnlessItHasOffsetsOrAFilter()
    {
        await using TestBroker broker = await Open();
        IGroups groups = broker.Broker.Groups;
        foreach ((string group, string filter) in new[] { ("plain", ""), ("filtered", "key = 'a'") })
        {
            var inbox = new MemberInbox();
            groups.Join(new OpenMemberStreamRequest(group, "a", 0) { Topics = ["t"], SessionTimeoutMs = 6_000, Filter = filter }, inbox);
            broker.Pump();
            Assert.Null(await groups.Leave(group, "a", inbox.Last!.Epoch, false, CancellationToken.None));
        }

        PassDays(broker, 6);
        Assert.True((await groups.Describe("plain", CancellationToken.None)).IsOk);
        PassDays(broker, 2);
        Assert.Equal(ErrorCode.UnknownGroup, (await groups.Describe("plain", CancellationToken.None)).Error?.Code);
        Assert.True((await groups.Describe("filtered", CancellationToken.None)).IsOk);
    }

    private static async Task<TestBroker> Open()
    {
        TestBroker broker = await TestBroker.Open(with: s => s with { Groups = new GroupSettings { OffsetsPartitions = 1 } });
        await broker.Create("t", 1, ("retention.ms", "-1"));
        await broker.ProduceOk("t", 0, GroupTester.Records(10));
        await broker.Broker.Groups.Coordinate(Group);
        return broker;
    }

    private static void PassDays(TestBroker broker, int days)
    {
        for (int step = 0; step < days * 4; step++)
        {
            broker.Time.Advance(TimeSpan.FromHours(6));
            broker.Pump();
        }
    }

    private static string[] Measured(TestBroker broker)
    {
        GroupDescriptions descriptions = broker.Broker.Coordinators.Single().Descriptions;
        descriptions.RequestPublish();
        broker.Pump();
        return [.. descriptions.Snapshots.Select(g => $"{g.Group} {string.Join(' ', g.Partitions.Select(p => p.Partition.Topic))}")];
    }
}

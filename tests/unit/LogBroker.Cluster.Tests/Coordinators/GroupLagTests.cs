using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>The metrics of consumer group lag.</summary>
public sealed class GroupLagTests
{
    private const string Group = "readers";

    /// <summary>A group whose handler fails at the first record has committed nothing, and is behind by everything.</summary>
    [Fact]
    public async Task AGroupWithPartitionsAndNoCommitsLagsFromTheLogStart()
    {
        await using TestBroker broker = await TestBroker.Open(with: GroupTester.FewPartitions);
        await broker.Create("t", 2);
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("a", "1"), ("b", "1"), ("c", "1")));
        await broker.ProduceOk("t", 1, Keyed.At(broker.NowMs, ("d", "1")));
        await broker.Broker.Groups.Coordinate(Group);
        TestMember member = new TestMember(broker.Broker.Groups, Group, "m").Join("t");
        Later(broker, member);
        Assert.Equal("t/0 t/1", member.Inbox.Holds);
        Assert.Equal(4, Read(broker, "logbroker_consumer_group_lag"));
        Assert.Equal(3, Read(broker, "logbroker_consumer_group_lag_max"));
        Assert.Equal(2, Read(broker, "logbroker_consumer_group_lag_seconds"));
        Task<Result<Offset>> deleted = broker.DeleteRecords("t", 2);
        broker.Pump();
        Assert.True((await deleted).IsOk);
        Assert.Equal(2, Read(broker, "logbroker_consumer_group_lag"));
        Assert.Null((await member.Commit("t", 0, 3)).Value[0]);
        Assert.Null((await member.Commit("t", 1, 1)).Value[0]);
        Later(broker, member);
        Assert.Equal(0, Read(broker, "logbroker_consumer_group_lag"));
        Assert.Equal(0, Read(broker, "logbroker_consumer_group_lag_seconds"));
    }

    /// <summary>Regression: an unknown lag was reported as 0 while the group's first commit was in flight, so no alert fired.</summary>
    [Fact]
    public async Task AGroupWithoutPartitionsHasNoLag()
    {
        await using TestBroker broker = await TestBroker.Open(with: GroupTester.FewPartitions);
        await broker.Broker.Groups.Coordinate(Group);
        TestMember member = new TestMember(broker.Broker.Groups, Group, "m").Join("missing");
        Later(broker, member);
        Assert.Equal(1, Read(broker, "logbroker_consumer_group_members"));
        Assert.All(
            ["logbroker_consumer_group_lag", "logbroker_consumer_group_lag_max", "logbroker_consumer_group_lag_seconds"],
            name => Assert.Null(broker.Broker.Measure(name, Group)));
    }

    /// <summary>Batches that compaction has emptied have no timestamp, and a delete horizon replaces a batch's timestamp.</summary>
    [Fact]
    public async Task TheAgeIsThatOfTheFirstRecordThatCompactionHasLeft()
    {
        await using TestBroker broker = await TestBroker.Open(with: GroupTester.FewPartitions);
        await broker.Create(
            "t", 1, ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"), ("segment.bytes", "65536"), ("segment.ms", "1000"));
        for (int i = 0; i < 6; i++)
        {
            await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs + i, ("x", $"{i}")));
        }

        long appendedMs = broker.NowMs;
        await broker.ProduceOk("t", 0, Keyed.At(appendedMs + 10_000, ("gone", null), ("y", "1")));
        await broker.Broker.Groups.Coordinate(Group);
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 3);
        for (int i = 0; i < 60; i++)
        {
            await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("x", "last")));
            broker.Time.Advance(TimeSpan.FromSeconds(2));
            broker.Pump();
        }

        Assert.Null(broker.Broker.Hosted.Find(new TopicPartition("t", 0), out HostedPartition partition));
        Assert.True(partition.Replica!.Log.Compactions > 0);
        Assert.Equal((broker.NowMs - appendedMs) / 1000, Read(broker, "logbroker_consumer_group_lag_seconds"));
    }

    /// <summary>Regression: imported history showed a lag of years, and a client whose clock was ahead showed none.</summary>
    [Theory]
    [InlineData(-200_000_000_000)]
    [InlineData(3_000_000)]
    public async Task TheLagAgeUsesTheAppendTimeAndNotTheRecordTimestamp(long aheadMs)
    {
        await using TestBroker broker = await TestBroker.Open(with: GroupTester.FewPartitions);
        await broker.Create("t", 1);
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs + aheadMs, ("a", "1"), ("b", "1")));
        await broker.Broker.Groups.Coordinate(Group);
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 1);
        broker.Time.Advance(TimeSpan.FromSeconds(7));
        broker.Pump();
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        broker.Pump();
        Assert.Equal(8, Read(broker, "logbroker_consumer_group_lag_seconds"));
        var query = new LogQuery(LogQueryKind.Offset, 1) { WithAge = true };
        Result<FoundOffset> found = await broker.Broker.FindOffset(new TopicPartition("t", 0), query, CancellationToken.None);
        Assert.Equal((new Offset(1), 8_000), (found.Value.Offset, found.Value.AgeMs));
    }

    private static void Later(TestBroker broker, TestMember member)
    {
        for (int i = 0; i < 2; i++)
        {
            member.Acknowledge();
            broker.Pump();
            broker.Time.Advance(TimeSpan.FromSeconds(1));
            broker.Pump();
        }
    }

    private static long Read(TestBroker broker, string name) => broker.Broker.Measure(name, Group) ?? -1;
}

using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>A partition that is added to a topic starts at offset 0 for the groups that read the topic.</summary>
public sealed class AddedPartitionTests
{
    private const string Group = "readers";

    public enum Reader
    {
        Offset,
        Member,
        ClassicMember,
    }

    public static MatrixTheoryData<Reader, bool> Readers => new(Enum.GetValues<Reader>(), [false, true]);

    [Theory]
    [MemberData(nameof(Readers))]
    public async Task OnlyTheAddedPartitionsGetAStart(Reader reader, bool isCoordinatorDown)
    {
        bool isReachable = true;
        await using TestBroker broker = await TestBroker.Open(with: s => s with
        {
            Groups = new GroupSettings { OffsetsPartitions = 1, InitialRebalanceDelayMs = 0, IsReachable = () => isReachable },
        });
        await broker.Create("t", 2);
        await broker.Broker.Groups.Coordinate(Group);
        await Read(broker, reader);
        if (isCoordinatorDown)
        {
            isReachable = false;
            await broker.Restart();
        }

        Assert.True((await broker.AddPartitions("t", 4)).IsOk);
        isReachable = true;
        broker.Time.Advance(TimeSpan.FromSeconds(1));
        broker.Pump();
        string expected = reader == Reader.Offset ? "0 -1 0 0" : "-1 -1 0 0";
        Assert.Equal(expected, await Offsets(broker, Group, 4));

        await broker.Restart();
        broker.Pump();
        Assert.Equal(expected, await Offsets(broker, Group, 4));
    }

    [Fact]
    public async Task AGroupThatComesLaterOrReadsAnotherTopicGetsNone()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        await broker.Create("other");
        await broker.Broker.Groups.CommitOk("elsewhere", "other", 0, 0);
        Assert.True((await broker.AddPartitions("t", 5)).IsOk);
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 3);
        await broker.Restart();
        broker.Pump();
        Assert.Equal("3 -1 -1 -1 -1", await Offsets(broker, Group, 5));
        Assert.Equal("-1 -1 -1 -1 -1", await Offsets(broker, "elsewhere", 5));
    }

    [Fact]
    public async Task AnOlderPartitionThatAClassicLeaderLeftUnassignedGetsNone()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, new ClassicClient(broker.Broker.Groups, Group, "a").Join(2)));
        await broker.Restart();
        broker.Pump();
        Assert.Equal("-1 -1 -1 -1", await Offsets(broker, Group, 4));
    }

    [Fact]
    public async Task AStartReplacesNoCommitAndIsNotTheGroupsOwn()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        await broker.Broker.Groups.CommitOk(Group, "t", 0, 3);
        Assert.True((await broker.AddPartitions("t", 5)).IsOk);
        await broker.ProduceOk("t", 4, GroupTester.Records(10));
        await broker.Broker.Groups.CommitOk(Group, "t", 4, 7);
        Assert.True((await broker.AddPartitions("t", 6)).IsOk);
        await broker.Restart();
        broker.Pump();
        Assert.Equal("3 -1 -1 -1 7 0", await Offsets(broker, Group, 6));

        List<(long Offset, byte[] Value)> stored = await broker.ReadAll(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 2));
        Assert.Equal([false, true, false, true], stored.Select(record => OffsetRecord.Read(record.Value)!.IsImported));
    }

    private static async Task Read(TestBroker broker, Reader reader)
    {
        switch (reader)
        {
            case Reader.Offset:
                await broker.Broker.Groups.CommitOk(Group, "t", 0, 0);
                break;
            case Reader.Member:
                new TestMember(broker.Broker.Groups, Group, "a").Join("t");
                break;
            default:
                Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, new ClassicClient(broker.Broker.Groups, Group, "a").Join(2)));
                break;
        }

        broker.Pump();
    }

    private static async Task<string> Offsets(TestBroker broker, string group, int count)
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(index => new TopicPartition("t", index))];
        Result<StoredOffset[]> stored = await broker.Broker.Groups.FetchCommitted(group, partitions, CancellationToken.None);
        Assert.True(stored.IsOk, stored.Error?.ToString());
        return string.Join(' ', stored.Value.Select(offset => offset.Offset));
    }
}

using LogBroker.Protocol;
using static LogBroker.Cluster.Tests.MirrorTester;
using static LogBroker.TestKit.SourceBatches;

namespace LogBroker.Cluster.Tests;

/// <summary>A mirror copies a group's offsets until the group has moved.</summary>
public sealed class MirrorOffsetTests
{
    [Fact]
    public async Task AGroupsOwnCommitIsKeptAlsoAfterARestart()
    {
        await using TestBroker node = await OpenWithRecords();
        Assert.Equal(OffsetImport.Stored, (await Copy(node, 50)).Value);
        await node.Restart();
        Assert.Equal(OffsetImport.Stored, (await Copy(node, 40)).Value);
        StoredOffset stored = Assert.Single((await node.Broker.Groups.FetchCommitted("g", null, CancellationToken.None)).Value);
        Assert.Equal((40, -1, "note"), (stored.Offset, stored.LeaderEpoch, stored.Metadata));

        await node.Broker.Groups.CommitOk("g", "m", 0, 40);
        await node.Restart();
        Assert.Equal(OffsetImport.GroupHasOwnCommits, (await Copy(node, 60)).Value);
        Assert.Equal(40, await node.Broker.Groups.Committed("g", "m", 0));
    }

    [Fact]
    public async Task AGroupWithMembersIsLeftAlone()
    {
        await using TestBroker node = await OpenWithRecords();
        Assert.NotNull((await Copy(node, 101)).Error);
        new TestMember(node.Broker.Groups, "g", "member").Join("m");
        node.Pump();
        Assert.Equal(OffsetImport.GroupHasMembers, (await Copy(node, 50)).Value);
        Assert.Equal(-1, await node.Broker.Groups.Committed("g", "m", 0));
    }

    [Fact]
    public async Task MembersAndCommitsOfAnotherTopicDoNotEndTheCopy()
    {
        await using TestBroker node = await OpenWithRecords();
        await node.Create("other", 1, Key);
        Assert.Equal(OffsetImport.Stored, (await Copy(node, 40)).Value);
        await node.Broker.Groups.CommitOk("g", "other", 0, 0);
        Assert.Equal(OffsetImport.Stored, (await Copy(node, 50)).Value);
        new TestMember(node.Broker.Groups, "g", "member").Join("other");
        node.Pump();
        Assert.Equal(OffsetImport.Stored, (await Copy(node, 60)).Value);
        Assert.Equal(60, await node.Broker.Groups.Committed("g", "m", 0));
    }

    [Fact]
    public async Task APromotionEndsTheCopyAndAFailbackReplacesOldCommits()
    {
        await using TestBroker node = await OpenWithRecords();
        await node.SetSource("");
        Assert.Equal(ErrorCode.NotAMirror, (await Copy(node, 50)).Error?.Code);
        await node.Broker.Groups.CommitOk("g", "m", 0, 10);
        node.Time.Advance(TimeSpan.FromSeconds(1));
        await node.SetSource("back");
        await node.Restart();
        Assert.Equal(OffsetImport.Stored, (await Copy(node, 50)).Value);
    }

    private static async Task<TestBroker> OpenWithRecords()
    {
        TestBroker node = await Open();
        Assert.Null(node.Import(0, 100, At(0, 100)));
        return node;
    }

    private static async Task<Result<OffsetImport>> Copy(TestBroker node, long offset)
    {
        await node.Broker.Groups.Coordinate("g");
        node.Pump();
        return await node.Broker.Mirrors.ImportOffsets("g", [new OffsetToStore(Mirrored, offset, 57, "note")], CancellationToken.None);
    }
}

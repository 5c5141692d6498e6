using LogBroker.Protocol.V1;

namespace LogBroker.EndToEnd.Tests;

/// <summary>logbroker.v1.Groups of a running broker.</summary>
[Collection(ServerDefinition.Name)]
public sealed class GroupsServiceTests(ServerFixture fixture) : IAsyncDisposable
{
    private readonly TestClient _client = new(fixture.Server);

    [Fact]
    public async Task A_member_joins_commits_and_leaves()
    {
        await _client.CreateTopicAsync("joined", 2);
        await _client.ProduceAsync("joined", 0, "a", "b", "c");
        var place = await _client.CallAsync(GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = "g1" });
        Assert.Equal(1, place.NodeId);
        Assert.Equal(fixture.Server.GrpcAddress, place.GrpcAddress);
        using var member = await MemberStream.OpenAsync(_client, MemberStream.Open("g1", "m1", "joined"));
        var assignment = await member.AssignmentAsync();
        var topic = Assert.Single(assignment.Partitions);
        Assert.Equal("joined", topic.Topic);
        Assert.Equal([0, 1], topic.Partitions);
        Assert.True(assignment.HeartbeatIntervalMs > 0);

        Assert.Equal(assignment.MemberEpoch, await member.HoldAsync(assignment));

        var commit = new CommitOffsetsRequest { Group = "g1", MemberId = "m1", MemberEpoch = assignment.MemberEpoch };
        commit.Offsets.Add(new CommittedOffset { Topic = "joined", Partition = 0, Offset = 2, LeaderEpoch = -1, Metadata = "two" });
        commit.Offsets.Add(new CommittedOffset { Topic = "joined", Partition = 0, Offset = 4, LeaderEpoch = -1 });
        var stored = await _client.CallAsync(GroupMethods.CommitOffsets, commit);
        Assert.Null(stored.Offsets[0].Error);
        Assert.Equal("INVALID_ARGUMENT", TestClient.Explain(stored.Offsets[1].Error).Reason);
        commit.MemberEpoch++;
        Assert.Equal("STALE_MEMBER_EPOCH", (await _client.RefusedAsync(GroupMethods.CommitOffsets, commit)).Reason);

        var alter = new AlterOffsetsRequest { Group = "g1" };
        alter.Targets.Add(new AlterOffsetsRequest.Types.OffsetTarget { Topic = "joined", Partition = 0, Offset = 0 });
        var refused = await _client.RefusedAsync(GroupMethods.AlterOffsets, alter);
        Assert.Equal("GROUP_NOT_EMPTY", refused.Reason);
        Assert.Contains("m1", refused.Message, StringComparison.Ordinal);

        var described = await _client.CallAsync(GroupMethods.DescribeGroup, new DescribeGroupRequest { Group = "g1" });
        Assert.Equal(GroupState.Stable, described.State);
        Assert.Equal("m1", Assert.Single(described.Members).MemberId);
        Assert.StartsWith("127.0.0.1:", described.Members[0].Address, StringComparison.Ordinal);
        var first = described.Partitions[0];
        Assert.Equal((2L, 3L, "two"), (first.Committed, first.HighWatermark, first.Metadata));

        await _client.CallAsync(
            GroupMethods.LeaveGroup, new LeaveGroupRequest { Group = "g1", MemberId = "m1", MemberEpoch = assignment.MemberEpoch });
        Assert.Null(await member.NextOrEndAsync());
        var changed = await _client.CallAsync(GroupMethods.AlterOffsets, alter);
        Assert.Equal((2L, 0L), (changed.Changes[0].Before, changed.Changes[0].After));
        await _client.CallAsync(GroupMethods.DeleteGroup, new DeleteGroupRequest { Group = "g1" });
        var gone = new DescribeGroupRequest { Group = "g1" };
        Assert.Equal("UNKNOWN_GROUP", (await _client.RefusedAsync(GroupMethods.DescribeGroup, gone)).Reason);
    }

    [Fact]
    public async Task Bad_requests_are_refused_with_the_reason()
    {
        await _client.CreateTopicAsync("refusing", 1);
        var bad = new FindCoordinatorRequest { Group = new string('g', 1_025) };
        Assert.Equal("INVALID_GROUP_ID", (await _client.RefusedAsync(GroupMethods.FindCoordinator, bad)).Reason);
        await _client.CallAsync(GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = "g2" });
        var leave = new LeaveGroupRequest { Group = "g2", MemberId = "nobody", MemberEpoch = 1 };
        Assert.Equal("UNKNOWN_MEMBER", (await _client.RefusedAsync(GroupMethods.LeaveGroup, leave)).Reason);
        Assert.Equal("INVALID_SUBSCRIPTION", await JoinRefusedAsync(MemberStream.Open("g2", "m", [])));
        Assert.Equal("INVALID_ARGUMENT", await JoinRefusedAsync(MemberStream.Open("g2", "not good", "refusing")));
        Assert.Equal("INVALID_ARGUMENT", await JoinRefusedAsync(new JoinRequest { Heartbeat = new JoinHeartbeat() }));
    }

    [Fact]
    public async Task A_stopping_node_sends_GoAway_to_members()
    {
        await using var server = await ServerProcess.StartAsync();
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("left", 1);
        await client.CallAsync(GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = "g3" });
        using var member = await MemberStream.OpenAsync(client, MemberStream.Open("g3", "m", "left"));
        await member.AssignmentAsync();
        var stopping = server.StopAsync();
        Assert.NotNull((await member.NextAsync()).GoAway);
        Assert.Null(await member.NextOrEndAsync());
        await stopping;
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private async Task<string> JoinRefusedAsync(JoinRequest first)
    {
        using var member = await MemberStream.OpenAsync(_client, first);
        return (await member.RefusedAsync()).Reason;
    }
}

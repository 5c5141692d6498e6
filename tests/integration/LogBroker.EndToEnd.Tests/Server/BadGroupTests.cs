using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Bad input to groups over gRPC.</summary>
[Collection(ServerDefinition.Name)]
[Guarantee("Overload does not stop a broker")]
public sealed class BadGroupTests(ServerFixture fixture) : IAsyncDisposable
{
    private readonly TestClient _client = new(fixture.Server);

    [Fact]
    public async Task Input37_commits_outside_the_log_or_for_unassigned_partitions_are_refused()
    {
        await _client.CreateTopicAsync("row37", 2);
        await _client.CreateTopicAsync("row37-other");
        await _client.ProduceAsync("row37", 0, "a", "b");
        await FindCoordinatorAsync("g37");
        using var first = await MemberStream.OpenAsync(_client, MemberStream.Open("g37", "first", "row37"));
        var assignment = await first.AssignmentAsync();
        int epoch = await first.HoldAsync(assignment);
        var commit = Commit(
            "g37", "first", epoch, ("row37", 0, 3), ("row37", 0, -1), ("row37-other", 0, 0), ("row37", 9, 0), ("nowhere", 0, 0));
        var results = (await _client.CallAsync(GroupMethods.CommitOffsets, commit)).Offsets;
        var (reason, message) = TestClient.Explain(results[0].Error);
        Assert.Equal("INVALID_ARGUMENT", reason);
        Assert.Contains("offset 3", message, StringComparison.Ordinal);
        Assert.Contains("2", message, StringComparison.Ordinal);
        (reason, message) = TestClient.Explain(results[1].Error);
        Assert.Equal("INVALID_ARGUMENT", reason);
        Assert.Contains("offset -1", message, StringComparison.Ordinal);
        Assert.Equal("NOT_ASSIGNED", TestClient.Explain(results[2].Error).Reason);
        Assert.Equal("UNKNOWN_TOPIC_OR_PARTITION", TestClient.Explain(results[3].Error).Reason);
        Assert.Equal("UNKNOWN_TOPIC_OR_PARTITION", TestClient.Explain(results[4].Error).Reason);
        await NothingIsStoredAsync("g37");
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public async Task Input38_old_epochs_and_unknown_members_are_refused()
    {
        await _client.CreateTopicAsync("row38");
        await _client.ProduceAsync("row38", 0, "a");
        await FindCoordinatorAsync("g38");
        using var member = await MemberStream.OpenAsync(_client, MemberStream.Open("g38", "m", "row38"));
        int epoch = await member.HoldAsync(await member.AssignmentAsync());
        foreach (int other in (int[])[epoch - 1, epoch + 1, 0])
        {
            var stale = Commit("g38", "m", other, ("row38", 0, 1));
            Assert.Equal("STALE_MEMBER_EPOCH", (await _client.RefusedAsync(GroupMethods.CommitOffsets, stale)).Reason);
        }

        var stranger = Commit("g38", "stranger", epoch, ("row38", 0, 1));
        Assert.Equal("UNKNOWN_MEMBER", (await _client.RefusedAsync(GroupMethods.CommitOffsets, stranger)).Reason);
        await NothingIsStoredAsync("g38");
    }

    [Fact]
    public async Task Input39_group_ids_are_validated()
    {
        foreach (string id in (string[])["", new string('g', 1025), new string('g', 1 << 20)])
        {
            var (code, reason, message) = await _client.RefusedAsync(
                GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = id });
            Assert.Equal((StatusCode.InvalidArgument, "INVALID_GROUP_ID"), (code, reason));
            Assert.InRange(message.Length, 1, 400);
            Assert.Equal("INVALID_GROUP_ID", (await JoinRefusedAsync(MemberStream.Open(id, "m", "t"))).Reason);
            Assert.Equal("INVALID_GROUP_ID", (await _client.RefusedAsync(GroupMethods.CommitOffsets, Commit(id, "", 0))).Reason);
            Assert.Equal("INVALID_GROUP_ID",
                (await _client.RefusedAsync(GroupMethods.DescribeGroup, new DescribeGroupRequest { Group = id })).Reason);
        }

        await FindCoordinatorAsync(new string('g', 1024));
    }

    [Fact]
    public async Task Input40_session_timeouts_and_metadata_are_validated()
    {
        await _client.CreateTopicAsync("row40");
        await FindCoordinatorAsync("g40");
        foreach (int timeoutMs in (int[])[-1, 5_999, int.MaxValue])
        {
            var open = MemberStream.Open("g40", "m", "row40");
            open.Open.SessionTimeoutMs = timeoutMs;
            var (_, reason, message) = await JoinRefusedAsync(open);
            Assert.Equal("INVALID_SESSION_TIMEOUT", reason);
            Assert.Contains(timeoutMs.ToString(System.Globalization.CultureInfo.InvariantCulture), message, StringComparison.Ordinal);
            Assert.Contains("6000", message.Replace(",", "", StringComparison.Ordinal), StringComparison.Ordinal);
        }

        var long10 = Commit("g40", "", -1, ("row40", 0, 0));
        long10.Offsets[0].Metadata = new string('x', 10 << 20);
        var (why, text) = TestClient.Explain((await _client.CallAsync(GroupMethods.CommitOffsets, long10)).Offsets[0].Error);
        Assert.Equal("OFFSET_METADATA_TOO_LARGE", why);
        Assert.Contains("10485760 bytes", text, StringComparison.Ordinal);
        await NothingIsStoredAsync("g40");
    }

    [Fact]
    public async Task Input40_a_full_group_refuses_new_members()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--groups:maxmembers", "1"]);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("row40");
        await client.CallAsync(GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = "full" });
        using var first = await MemberStream.OpenAsync(client, MemberStream.Open("full", "first", "row40"));
        int epoch = await first.HoldAsync(await first.AssignmentAsync());
        using var second = await MemberStream.OpenAsync(client, MemberStream.Open("full", "second", "row40"));
        var (code, reason, message) = await second.RefusedAsync();
        Assert.Equal((StatusCode.ResourceExhausted, "GROUP_FULL"), (code, reason));
        Assert.Contains("1", message, StringComparison.Ordinal);
        var described = await client.CallAsync(GroupMethods.DescribeGroup, new DescribeGroupRequest { Group = "full" });
        Assert.Equal(("first", epoch), (Assert.Single(described.Members).MemberId, described.Members[0].MemberEpoch));
    }

    [Fact]
    public async Task Input41_a_group_survives_the_deletion_of_a_topic_that_it_reads()
    {
        var topic = await _client.CreateTopicAsync("row41");
        await _client.ProduceAsync("row41", 0, "a");
        await FindCoordinatorAsync("g41");
        using var member = await MemberStream.OpenAsync(_client, MemberStream.Open("g41", "m", "row41"));
        int epoch = await member.HoldAsync(await member.AssignmentAsync());
        await _client.CallAsync(TopicMethods.DeleteTopic, new DeleteTopicRequest { Name = "row41", TopicId = topic.TopicId });
        // The member is notified, and its commits for the topic are refused. The group continues.
        JoinResponse received;
        do
        {
            received = await member.NextAsync();
        }
        while (received.Assignment is null);
        Assert.Empty(received.Assignment.Partitions);
        var late = Commit("g41", "m", received.Assignment.MemberEpoch, ("row41", 0, 1));
        Assert.Equal("UNKNOWN_TOPIC_OR_PARTITION",
            TestClient.Explain((await _client.CallAsync(GroupMethods.CommitOffsets, late)).Offsets[0].Error).Reason);
        Assert.True(received.Assignment.MemberEpoch >= epoch);
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private static CommitOffsetsRequest Commit(
        string group, string member, int epoch, params (string Topic, int Partition, long Offset)[] offsets)
    {
        var commit = new CommitOffsetsRequest { Group = group, MemberId = member, MemberEpoch = epoch };
        foreach (var (topic, partition, offset) in offsets)
        {
            commit.Offsets.Add(new CommittedOffset { Topic = topic, Partition = partition, Offset = offset, LeaderEpoch = -1 });
        }

        return commit;
    }

    private Task FindCoordinatorAsync(string group) =>
        _client.CallAsync(GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = group });

    private async Task<(StatusCode Code, string Reason, string Message)> JoinRefusedAsync(JoinRequest first)
    {
        using var member = await MemberStream.OpenAsync(_client, first);
        return await member.RefusedAsync();
    }

    private async Task NothingIsStoredAsync(string group) =>
        Assert.All(
            (await _client.CallAsync(GroupMethods.FetchCommitted, new FetchCommittedRequest { Group = group })).Offsets,
            offset => Assert.Equal(-1, offset.Offset));
}

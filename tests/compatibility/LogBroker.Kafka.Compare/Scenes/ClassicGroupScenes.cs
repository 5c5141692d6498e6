namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Groups whose members share out the partitions among themselves.</summary>
internal static class ClassicGroupScenes
{
    public static async Task CoordinatorAsync(Scene scene)
    {
        string group = scene.Name("readers");
        await FindAsync(scene, group, "the coordinator of a group");
        await FindAsync(scene, "", "of a group without a name");
        if (scene.VersionOf(KafkaApi.FindCoordinator) > 0)
        {
            await FindAsync(scene, group, "of a kind that does not exist", 9);
        }
    }

    /// <summary>A member comes, works and goes.</summary>
    public static async Task OneMemberAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        string group = scene.Name("readers");
        await FindAsync(scene, group, "the coordinator");
        var member = new ClassicMember(scene, group, "first", topic);
        await member.JoinAsync("a member joins");
        await member.BeatAsync("a heartbeat before the assignment");
        await member.SyncAsync("the assignment", (member, "all"));
        await member.BeatAsync("a heartbeat");
        await DescribeAsync(scene, "the group", group);
        await ListAsync(scene, "all groups");
        int generation = member.Generation;
        member.Generation++;
        await member.BeatAsync("a heartbeat of another generation");
        await member.SyncAsync("the assignment of another generation");
        member.Generation = generation;
        var stranger = new ClassicMember(scene, group, "second", topic) { Id = "stranger", Generation = generation };
        await stranger.BeatAsync("a stranger's heartbeat");
        await DeleteAsync(scene, "the group is deleted while it has a member", group);
        await member.JoinAsync("the member joins again");
        await member.SyncAsync("the assignment", (member, "all again"));
        await member.LeaveAsync("the member leaves");
        await member.LeaveAsync("the member leaves again");
        await DescribeAsync(scene, "the group without members", group);
        await DeleteAsync(scene, "the group is deleted", group);
        await DeleteAsync(scene, "the group is deleted again", group);
        await DescribeAsync(scene, "a group that is not there", group);
    }

    /// <summary>A second member comes, takes its share and goes.</summary>
    public static async Task TwoMembersAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        string group = scene.Name("readers");
        await FindAsync(scene, group, "the coordinator");
        var first = new ClassicMember(scene, group, "first", topic);
        var second = new ClassicMember(scene, group, "second", topic);
        await first.JoinAsync("a member joins");
        await first.SyncAsync("its assignment", (first, "both"));
        var joining = second.JoinAsync("a second member joins");
        await first.BeatAsync("the first is asked to join again", KafkaError.RebalanceInProgress);
        await first.JoinAsync("the first joins again");
        await joining;
        var syncing = second.SyncAsync("the second waits for its assignment");
        await first.SyncAsync("the first shares out", (first, "one"), (second, "the other"));
        await syncing;
        await DescribeAsync(scene, "the group", group);
        await second.LeaveAsync("the second leaves");
        await first.BeatAsync("the first is asked to join again", KafkaError.RebalanceInProgress);
        await first.JoinAsync("the first joins alone");
        await first.SyncAsync("it has everything again", (first, "both"));
        await first.LeaveAsync("the first leaves");
    }

    public static async Task BadJoinsAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        string group = scene.Name("readers");
        await FindAsync(scene, group, "the coordinator");
        await new ClassicMember(scene, "", "first", topic).AskToJoinAsync("no group");
        await new ClassicMember(scene, group, "first", topic) { SessionTimeoutMs = 10 }.AskToJoinAsync("a session that is too short");
        await new ClassicMember(scene, group, "first", topic) { SessionTimeoutMs = 2_000_000 }.AskToJoinAsync("a session that is too long");
        await new ClassicMember(scene, group, "first", topic) { Protocol = "" }.AskToJoinAsync("no protocols");
        await new ClassicMember(scene, group, "first", topic) { ProtocolType = "" }.AskToJoinAsync("no type");
        await new ClassicMember(scene, group, "first", topic) { Id = "stranger" }.AskToJoinAsync("an unknown member");
        var member = new ClassicMember(scene, group, "first", topic);
        await member.JoinAsync("a good one");
        await member.SyncAsync("its assignment", (member, "all"));
        await new ClassicMember(scene, group, "second", topic) { ProtocolType = "connect" }.AskToJoinAsync("another type");
        await new ClassicMember(scene, group, "second", topic) { Protocol = "sticky" }.AskToJoinAsync("no protocol in common");
        await member.LeaveAsync("the good one leaves");
    }

    /// <summary>A member with a lasting name comes back without a rebalance.</summary>
    public static async Task StaticMemberAsync(Scene scene)
    {
        if (scene.VersionOf(KafkaApi.JoinGroup) < 5)
        {
            return;
        }

        string topic = await scene.Stage.TopicAsync("orders");
        string group = scene.Name("readers");
        await FindAsync(scene, group, "the coordinator");
        var member = new ClassicMember(scene, group, "first", topic) { InstanceId = "one" };
        await member.JoinAsync("a static member joins");
        await member.SyncAsync("its assignment", (member, "all"));
        var again = new ClassicMember(scene, group, "second", topic) { InstanceId = "one" };
        await again.JoinAsync("it comes back without its id");
        await again.SyncAsync("its assignment is as before");
        await member.JoinAsync("its former self joins");
        if (scene.VersionOf(KafkaApi.Heartbeat) >= 3)
        {
            await member.BeatAsync("a heartbeat of its former self");
        }

        await DescribeAsync(scene, "the group", group);
        if (scene.VersionOf(KafkaApi.LeaveGroup) >= 3)
        {
            again.Id = "";
            await again.LeaveAsync("it is removed by its lasting name");
            await again.LeaveAsync("it is removed again");
        }
    }

    /// <summary>Asks until the coordinator is there.</summary>
    public static Task FindAsync(Scene scene, string group, string what, sbyte kind = 0) =>
        scene.AskUntilAsync<FindCoordinatorResponse>(
            what,
            new FindCoordinatorRequest { Key = group, CoordinatorKeys = [group], KeyType = kind },
            response => (KafkaError)response.ErrorCode != KafkaError.CoordinatorNotAvailable
                && response.Coordinators.All(c => (KafkaError)c.ErrorCode != KafkaError.CoordinatorNotAvailable));

    public static Task DescribeAsync(Scene scene, string what, string group) => scene.AskAsync<DescribeGroupsResponse>(
        what, new DescribeGroupsRequest { Groups = [group], IncludeAuthorizedOperations = true });

    public static Task DeleteAsync(Scene scene, string what, string group) =>
        scene.AskAsync<DeleteGroupsResponse>(what, new DeleteGroupsRequest { GroupsNames = [group] });

    public static async Task ListAsync(Scene scene, string what, string[]? states = null, string[]? types = null)
    {
        var all = await scene.AskAsync<ListGroupsResponse>(
            what, new ListGroupsRequest { StatesFilter = states ?? [], TypesFilter = types ?? [] });
        all.Groups = [.. all.Groups.Where(g => g.GroupId.EndsWith(scene.Suffix, StringComparison.Ordinal))];
    }
}

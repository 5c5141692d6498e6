namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>The classic group protocol, in which the members assign the partitions.</summary>
internal static class ClassicGroupScenarios
{
    public static async Task CoordinatorAsync(Scenario scenario)
    {
        string group = scenario.Name("readers");
        await FindAsync(scenario, group, "the coordinator of a group");
        await FindAsync(scenario, "", "of a group without a name");
        if (scenario.VersionOf(KafkaApi.FindCoordinator) > 0)
        {
            await FindAsync(scenario, group, "of a kind that does not exist", 9);
        }
    }

    /// <summary>The life cycle of one member, from joining to leaving.</summary>
    public static async Task OneMemberAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        string group = scenario.Name("readers");
        await FindAsync(scenario, group, "the coordinator");
        var member = new ClassicMember(scenario, group, "first", topic);
        await member.JoinAsync("a member joins");
        await member.BeatAsync("a heartbeat before the assignment");
        await member.SyncAsync("the assignment", (member, "all"));
        await member.BeatAsync("a heartbeat");
        await DescribeAsync(scenario, "the group", group);
        await ListAsync(scenario, "all groups");
        int generation = member.Generation;
        member.Generation++;
        await member.BeatAsync("a heartbeat of another generation");
        await member.SyncAsync("the assignment of another generation");
        member.Generation = generation;
        var stranger = new ClassicMember(scenario, group, "second", topic) { Id = "stranger", Generation = generation };
        await stranger.BeatAsync("a stranger's heartbeat");
        await DeleteAsync(scenario, "the group is deleted while it has a member", group);
        await member.JoinAsync("the member joins again");
        await member.SyncAsync("the assignment", (member, "all again"));
        await member.LeaveAsync("the member leaves");
        await member.LeaveAsync("the member leaves again");
        await DescribeAsync(scenario, "the group without members", group);
        await DeleteAsync(scenario, "the group is deleted", group);
        await DeleteAsync(scenario, "the group is deleted again", group);
        await DescribeAsync(scenario, "a group that is not there", group);
    }

    /// <summary>A second member joins, gets its assignment and leaves.</summary>
    public static async Task TwoMembersAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        string group = scenario.Name("readers");
        await FindAsync(scenario, group, "the coordinator");
        var first = new ClassicMember(scenario, group, "first", topic);
        var second = new ClassicMember(scenario, group, "second", topic);
        await first.JoinAsync("a member joins");
        await first.SyncAsync("its assignment", (first, "both"));
        var joining = second.JoinAsync("a second member joins");
        await first.BeatAsync("the first is asked to join again", KafkaError.RebalanceInProgress);
        await first.JoinAsync("the first joins again");
        await joining;
        var syncing = second.SyncAsync("the second waits for its assignment");
        await first.SyncAsync("the first shares out", (first, "one"), (second, "the other"));
        await syncing;
        await DescribeAsync(scenario, "the group", group);
        await second.LeaveAsync("the second leaves");
        await first.BeatAsync("the first is asked to join again", KafkaError.RebalanceInProgress);
        await first.JoinAsync("the first joins alone");
        await first.SyncAsync("it has everything again", (first, "both"));
        await first.LeaveAsync("the first leaves");
    }

    public static async Task BadJoinsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        string group = scenario.Name("readers");
        await FindAsync(scenario, group, "the coordinator");
        await new ClassicMember(scenario, "", "first", topic).JoinOnceAsync("no group");
        await new ClassicMember(scenario, group, "first", topic) { SessionTimeoutMs = 10 }.JoinOnceAsync("a session that is too short");
        await new ClassicMember(scenario, group, "first", topic) { SessionTimeoutMs = 2_000_000 }.JoinOnceAsync(
            "a session that is too long");
        await new ClassicMember(scenario, group, "first", topic) { Protocol = "" }.JoinOnceAsync("no protocols");
        await new ClassicMember(scenario, group, "first", topic) { ProtocolType = "" }.JoinOnceAsync("no type");
        await new ClassicMember(scenario, group, "first", topic) { Id = "stranger" }.JoinOnceAsync("an unknown member");
        var member = new ClassicMember(scenario, group, "first", topic);
        await member.JoinAsync("a good one");
        await member.SyncAsync("its assignment", (member, "all"));
        await new ClassicMember(scenario, group, "second", topic) { ProtocolType = "connect" }.JoinOnceAsync("another type");
        await new ClassicMember(scenario, group, "second", topic) { Protocol = "sticky" }.JoinOnceAsync("no protocol in common");
        await member.LeaveAsync("the good one leaves");
    }

    /// <summary>A static member rejoins without a rebalance.</summary>
    public static async Task StaticMemberAsync(Scenario scenario)
    {
        if (scenario.VersionOf(KafkaApi.JoinGroup) < 5)
        {
            return;
        }

        string topic = await scenario.Stage.TopicAsync("orders");
        string group = scenario.Name("readers");
        await FindAsync(scenario, group, "the coordinator");
        var member = new ClassicMember(scenario, group, "first", topic) { InstanceId = "one" };
        await member.JoinAsync("a static member joins");
        await member.SyncAsync("its assignment", (member, "all"));
        var again = new ClassicMember(scenario, group, "second", topic) { InstanceId = "one" };
        await again.JoinAsync("it comes back without its id");
        await again.SyncAsync("its assignment is as before");
        await member.JoinAsync("its former self joins");
        if (scenario.VersionOf(KafkaApi.Heartbeat) >= 3)
        {
            await member.BeatAsync("a heartbeat of its former self");
        }

        await DescribeAsync(scenario, "the group", group);
        if (scenario.VersionOf(KafkaApi.LeaveGroup) >= 3)
        {
            again.Id = "";
            await again.LeaveAsync("it is removed by its lasting name");
            await again.LeaveAsync("it is removed again");
        }
    }

    /// <summary>Retries until the coordinator is available.</summary>
    public static Task FindAsync(Scenario scenario, string group, string what, sbyte kind = 0) =>
        scenario.PollAsync<FindCoordinatorResponse>(
            what,
            new FindCoordinatorRequest { Key = group, CoordinatorKeys = [group], KeyType = kind },
            response => (KafkaError)response.ErrorCode != KafkaError.CoordinatorNotAvailable
                && response.Coordinators.All(c => (KafkaError)c.ErrorCode != KafkaError.CoordinatorNotAvailable));

    public static Task DescribeAsync(Scenario scenario, string what, string group) => scenario.CallAsync<DescribeGroupsResponse>(
        what, new DescribeGroupsRequest { Groups = [group], IncludeAuthorizedOperations = true });

    public static Task DeleteAsync(Scenario scenario, string what, string group) =>
        scenario.CallAsync<DeleteGroupsResponse>(what, new DeleteGroupsRequest { GroupsNames = [group] });

    public static async Task ListAsync(Scenario scenario, string what, string[]? states = null, string[]? types = null)
    {
        var all = await scenario.CallAsync<ListGroupsResponse>(
            what, new ListGroupsRequest { StatesFilter = states ?? [], TypesFilter = types ?? [] });
        all.Groups = [.. all.Groups.Where(g => g.GroupId.EndsWith(scenario.Suffix, StringComparison.Ordinal))];
    }
}

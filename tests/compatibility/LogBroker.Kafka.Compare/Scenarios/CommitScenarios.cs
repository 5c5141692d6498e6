namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Commits, fetches and deletes the offsets of groups.</summary>
internal static class CommitScenarios
{
    private const int MetadataCharactersMax = 4096;

    /// <summary>A group with offsets but no members, as used by consumers that assign partitions manually.</summary>
    public static async Task WithoutMembersAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        string group = scenario.Name("alone");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        await FetchAsync(scenario, "offsets of a group that is not there", group, topic, 0, 1);
        await CommitAsync(scenario, "an offset", group, topic, 5);
        await CommitAsync(scenario, "one with a remark", group, topic, 7, partition: 1, metadata: "halfway");
        await FetchAsync(scenario, "both offsets", group, topic, 0, 1);
        await FetchAllAsync(scenario, "all offsets", group);
        await FetchAsync(scenario, "of a partition that is not there", group, topic, 8);
        await CommitAsync(scenario, "for a partition that is not there", group, topic, 1, partition: 8);
        await CommitAsync(scenario, "for a topic that is not there", group, scenario.Name("missing"), 1);
        await CommitAsync(scenario, "a remark that is too long", group, topic, 1, metadata: new string('m', MetadataCharactersMax + 1));
        await CommitAsync(scenario, "a negative offset", group, topic, -5);
        await CommitAsync(scenario, "as a member that nobody knows", group, topic, 1, member: "stranger", generation: 3);
        await CommitAsync(scenario, "for no group", "", topic, 1);
        await ClassicGroupScenarios.DescribeAsync(scenario, "the group", group);
        await ClassicGroupScenarios.ListAsync(scenario, "all groups");
        await ClassicGroupScenarios.ListAsync(scenario, "empty groups", ["Empty"]);
        await ClassicGroupScenarios.ListAsync(scenario, "groups in a state that does not exist", ["Asleep"]);
        await ClassicGroupScenarios.ListAsync(scenario, "groups of the new kind", types: ["consumer"]);
        await DeleteOffsetAsync(scenario, "an offset is deleted", group, topic, 0);
        await DeleteOffsetAsync(scenario, "one of a partition that is not there", group, topic, 8);
        await DeleteOffsetAsync(scenario, "one of a group that is not there", scenario.Name("nobody"), topic, 0);
        await FetchAllAsync(scenario, "what is left", group);
        await ClassicGroupScenarios.DeleteAsync(scenario, "the group is deleted", group);
        await FetchAllAsync(scenario, "nothing is left", group);
    }

    /// <summary>A group with a member accepts only commits of its current generation.</summary>
    public static async Task OfMemberAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        string group = scenario.Name("readers");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        var member = new ClassicMember(scenario, group, "first", topic);
        await member.JoinAsync("a member joins");
        await CommitAsync(scenario, "before the assignment", group, topic, 1, member: member.Id, generation: member.Generation);
        await member.SyncAsync("its assignment", (member, "all"));
        await CommitAsync(scenario, "a commit", group, topic, 2, member: member.Id, generation: member.Generation);
        await CommitAsync(
            scenario, "a commit of another generation", group, topic, 3, member: member.Id, generation: member.Generation + 1);
        await CommitAsync(scenario, "a commit of a stranger", group, topic, 4, member: "stranger", generation: member.Generation);
        await CommitAsync(scenario, "a commit of nobody", group, topic, 5);
        await DeleteOffsetAsync(scenario, "an offset of a subscribed topic is deleted", group, topic, 0);
        await FetchAllAsync(scenario, "what was taken", group);
        await member.LeaveAsync("the member leaves");
    }

    public static async Task CommitAsync(
        Scenario scenario,
        string what,
        string group,
        string topic,
        long offset,
        int partition = 0,
        string member = "",
        int generation = -1,
        string metadata = "") => await scenario.CallAsync<OffsetCommitResponse>(what, new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = member,
            GenerationIdOrMemberEpoch = generation,
            Topics =
            [
                new()
                {
                    Name = topic,
                    TopicId = await scenario.Stage.IdOfAsync(topic),
                    Partitions = [new() { PartitionIndex = partition, CommittedOffset = offset, CommittedMetadata = metadata }],
                },
            ],
        });

    public static async Task FetchAsync(Scenario scenario, string what, string group, string topic, params int[] partitions)
    {
        var id = await scenario.Stage.IdOfAsync(topic);
        await scenario.CallAsync<OffsetFetchResponse>(what, new OffsetFetchRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, PartitionIndexes = partitions }],
            Groups = [new() { GroupId = group, Topics = [new() { Name = topic, TopicId = id, PartitionIndexes = partitions }] }],
        });
    }

    public static async Task FetchAllAsync(Scenario scenario, string what, string group)
    {
        if (scenario.VersionOf(KafkaApi.OffsetFetch) >= 2)
        {
            await scenario.CallAsync<OffsetFetchResponse>(
                what, new OffsetFetchRequest { GroupId = group, Topics = null, Groups = [new() { GroupId = group, Topics = null }] });
        }
    }

    private static Task DeleteOffsetAsync(Scenario scenario, string what, string group, string topic, int partition) =>
        scenario.CallAsync<OffsetDeleteResponse>(what, new OffsetDeleteRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition }] }],
        });
}

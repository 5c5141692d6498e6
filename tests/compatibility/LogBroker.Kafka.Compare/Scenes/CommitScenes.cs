namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Offsets of groups are stored, asked for and deleted.</summary>
internal static class CommitScenes
{
    private const int MetadataCharactersMax = 4096;

    /// <summary>A group that is nothing but its offsets, as programs use it that share out partitions by themselves.</summary>
    public static async Task WithoutMembersAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        string group = scene.Name("alone");
        await ClassicGroupScenes.FindAsync(scene, group, "the coordinator");
        await FetchAsync(scene, "offsets of a group that is not there", group, topic, 0, 1);
        await CommitAsync(scene, "an offset", group, topic, 5);
        await CommitAsync(scene, "one with a remark", group, topic, 7, partition: 1, metadata: "halfway");
        await FetchAsync(scene, "both offsets", group, topic, 0, 1);
        await FetchAllAsync(scene, "all offsets", group);
        await FetchAsync(scene, "of a partition that is not there", group, topic, 8);
        await CommitAsync(scene, "for a partition that is not there", group, topic, 1, partition: 8);
        await CommitAsync(scene, "for a topic that is not there", group, scene.Name("missing"), 1);
        await CommitAsync(scene, "a remark that is too long", group, topic, 1, metadata: new string('m', MetadataCharactersMax + 1));
        await CommitAsync(scene, "a negative offset", group, topic, -5);
        await CommitAsync(scene, "as a member that nobody knows", group, topic, 1, member: "stranger", generation: 3);
        await CommitAsync(scene, "for no group", "", topic, 1);
        await ClassicGroupScenes.DescribeAsync(scene, "the group", group);
        await ClassicGroupScenes.ListAsync(scene, "all groups");
        await ClassicGroupScenes.ListAsync(scene, "empty groups", ["Empty"]);
        await ClassicGroupScenes.ListAsync(scene, "groups in a state that does not exist", ["Asleep"]);
        await ClassicGroupScenes.ListAsync(scene, "groups of the new kind", types: ["consumer"]);
        await DeleteOffsetAsync(scene, "an offset is deleted", group, topic, 0);
        await DeleteOffsetAsync(scene, "one of a partition that is not there", group, topic, 8);
        await DeleteOffsetAsync(scene, "one of a group that is not there", scene.Name("nobody"), topic, 0);
        await FetchAllAsync(scene, "what is left", group);
        await ClassicGroupScenes.DeleteAsync(scene, "the group is deleted", group);
        await FetchAllAsync(scene, "nothing is left", group);
    }

    /// <summary>A group with a member takes commits of this generation only.</summary>
    public static async Task OfMemberAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        string group = scene.Name("readers");
        await ClassicGroupScenes.FindAsync(scene, group, "the coordinator");
        var member = new ClassicMember(scene, group, "first", topic);
        await member.JoinAsync("a member joins");
        await CommitAsync(scene, "before the assignment", group, topic, 1, member: member.Id, generation: member.Generation);
        await member.SyncAsync("its assignment", (member, "all"));
        await CommitAsync(scene, "a commit", group, topic, 2, member: member.Id, generation: member.Generation);
        await CommitAsync(scene, "a commit of another generation", group, topic, 3, member: member.Id, generation: member.Generation + 1);
        await CommitAsync(scene, "a commit of a stranger", group, topic, 4, member: "stranger", generation: member.Generation);
        await CommitAsync(scene, "a commit of nobody", group, topic, 5);
        await DeleteOffsetAsync(scene, "an offset of a subscribed topic is deleted", group, topic, 0);
        await FetchAllAsync(scene, "what was taken", group);
        await member.LeaveAsync("the member leaves");
    }

    public static async Task CommitAsync(
        Scene scene,
        string what,
        string group,
        string topic,
        long offset,
        int partition = 0,
        string member = "",
        int generation = -1,
        string metadata = "") => await scene.AskAsync<OffsetCommitResponse>(what, new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = member,
            GenerationIdOrMemberEpoch = generation,
            Topics =
            [
                new()
                {
                    Name = topic,
                    TopicId = await scene.Stage.IdOfAsync(topic),
                    Partitions = [new() { PartitionIndex = partition, CommittedOffset = offset, CommittedMetadata = metadata }],
                },
            ],
        });

    public static async Task FetchAsync(Scene scene, string what, string group, string topic, params int[] partitions)
    {
        var id = await scene.Stage.IdOfAsync(topic);
        await scene.AskAsync<OffsetFetchResponse>(what, new OffsetFetchRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, PartitionIndexes = partitions }],
            Groups = [new() { GroupId = group, Topics = [new() { Name = topic, TopicId = id, PartitionIndexes = partitions }] }],
        });
    }

    public static async Task FetchAllAsync(Scene scene, string what, string group)
    {
        if (scene.VersionOf(KafkaApi.OffsetFetch) >= 2)
        {
            await scene.AskAsync<OffsetFetchResponse>(
                what, new OffsetFetchRequest { GroupId = group, Topics = null, Groups = [new() { GroupId = group, Topics = null }] });
        }
    }

    private static Task DeleteOffsetAsync(Scene scene, string what, string group, string topic, int partition) =>
        scene.AskAsync<OffsetDeleteResponse>(what, new OffsetDeleteRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition }] }],
        });
}

namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Groups in which the broker shares out the partitions.</summary>
internal static class ConsumerGroupScenes
{
    private const string FirstId = "0f5a1b7e-0000-4000-8000-000000000001";
    private const int TimeoutMs = 30_000;
    private const string SecondId = "0f5a1b7e-0000-4000-8000-000000000002";

    /// <summary>Who makes the member's id depends on the version.</summary>
    private static bool IsIdOfClient(Scene scene) => scene.VersionOf(KafkaApi.ConsumerGroupHeartbeat) > 0;

    public static async Task OneMemberAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        string group = scene.Name("readers");
        await ClassicGroupScenes.FindAsync(scene, group, "the coordinator");
        var joined = await AskAsync(scene, "a member joins", Join(scene, group, topic, FirstId));
        string id = joined.MemberId ?? "";
        int epoch = await SettleAsync(scene, topic, Beat(group, id, joined.MemberEpoch));
        var everything = Join(scene, group, topic, id);
        everything.MemberEpoch = epoch;
        everything.TopicPartitions = await HeldAsync(scene, topic);
        await AskAsync(scene, "it says all of itself again", everything);
        await AskAsync(scene, "a heartbeat", Beat(group, id, epoch));
        await AskAsync(scene, "an epoch to come", Beat(group, id, epoch + 4));
        await AskAsync(scene, "an unknown member", Beat(group, "0f5a1b7e-0000-4000-8000-000000000009", epoch));
        await DescribeAsync(scene, "the group", group);
        await ClassicGroupScenes.DescribeAsync(scene, "the group, asked for as a classic one", group);
        await ClassicGroupScenes.ListAsync(scene, "all groups");
        await ClassicGroupScenes.DeleteAsync(scene, "the group is deleted while it has a member", group);
        if (scene.VersionOf(KafkaApi.OffsetCommit) >= 9)
        {
            await CommitScenes.CommitAsync(scene, "a commit", group, topic, 3, member: id, generation: epoch);
            await CommitScenes.CommitAsync(scene, "a commit of an epoch to come", group, topic, 4, member: id, generation: epoch + 4);
        }

        await AskAsync(scene, "the member leaves", Beat(group, id, -1));
        await AskAsync(scene, "the member leaves again", Beat(group, id, -1));
        await DescribeAsync(scene, "the group without members", group);
        await ClassicGroupScenes.DeleteAsync(scene, "the group is deleted", group);
        await DescribeAsync(scene, "a group that is not there", group);
    }

    public static async Task BadHeartbeatsAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        string group = scene.Name("readers");
        await ClassicGroupScenes.FindAsync(scene, group, "the coordinator");
        await AskAsync(scene, "no group", Join(scene, "", topic, FirstId));
        await AskAsync(scene, "no subscription", With(Join(scene, group, topic, FirstId), r => r.SubscribedTopicNames = null));
        await AskAsync(scene, "no timeout", With(Join(scene, group, topic, FirstId), r => r.RebalanceTimeoutMs = -1));
        await AskAsync(scene, "no list of partitions", With(Join(scene, group, topic, FirstId), r => r.TopicPartitions = null));
        await AskAsync(scene, "an unknown assignor", With(Join(scene, group, topic, FirstId), r => r.ServerAssignor = "by-dice"));
        await AskAsync(scene, "an empty instance id", With(Join(scene, group, topic, FirstId), r => r.InstanceId = ""));
        await AskAsync(scene, "an epoch below -2", Beat(group, FirstId, -3));
        await AskAsync(scene, "no member", Beat(group, FirstId, 3));
        if (IsIdOfClient(scene))
        {
            await AskAsync(scene, "no member id", With(Join(scene, group, topic, FirstId), r => r.MemberId = ""));
            await AskAsync(scene, "a bad regular expression", With(Join(scene, group, topic, FirstId), r =>
            {
                r.SubscribedTopicNames = null;
                r.SubscribedTopicRegex = "ord[ers";
            }));
        }
    }

    /// <summary>A member of the classic protocol joins a group of the new one, and the other way round.</summary>
    public static async Task BothProtocolsAsync(Scene scene)
    {
        if (scene.Level == VersionLevel.Lowest)
        {
            return;
        }

        string topic = await scene.Stage.TopicAsync("orders", 2);
        string group = scene.Name("moving");
        await ClassicGroupScenes.FindAsync(scene, group, "the coordinator");
        await AskAsync(scene, "a member joins by the new protocol", Join(scene, group, topic, FirstId));
        var classic = new ClassicMember(scene, group, "second", topic);
        await classic.AskToJoinAsync("one of another type joins");
        await new ClassicMember(scene, group, "second", topic) { ProtocolType = "connect" }.AskToJoinAsync("one of Connect joins");
        await AskAsync(scene, "the member leaves", Beat(group, FirstId, -1));

        string other = scene.Name("opaque");
        var opaque = new ClassicMember(scene, other, "third", topic) { ProtocolType = "connect" };
        await opaque.JoinAsync("a worker of Connect joins a group");
        await opaque.SyncAsync("its assignment", (opaque, "all"));
        await AskAsync(scene, "a member of the new protocol joins it", Join(scene, other, topic, SecondId));
        await opaque.LeaveAsync("the worker leaves");
    }

    public static ConsumerGroupHeartbeatRequest Join(Scene scene, string group, string topic, string id) => new()
    {
        GroupId = group,
        MemberId = IsIdOfClient(scene) ? id : "",
        MemberEpoch = 0,
        RebalanceTimeoutMs = TimeoutMs,
        SubscribedTopicNames = [topic],
        TopicPartitions = [],
    };

    private static ConsumerGroupHeartbeatRequest Beat(
        string group, string id, int epoch, ConsumerGroupHeartbeatRequest.HeldTopic[]? held = null) =>
        new() { GroupId = group, MemberId = id, MemberEpoch = epoch, TopicPartitions = held };

    private static ConsumerGroupHeartbeatRequest With(ConsumerGroupHeartbeatRequest request, Action<ConsumerGroupHeartbeatRequest> change)
    {
        change(request);
        return request;
    }

    private static async Task<ConsumerGroupHeartbeatRequest.HeldTopic[]> HeldAsync(Scene scene, string topic) =>
        [new() { TopicId = await scene.Stage.IdOfAsync(topic), Partitions = [0, 1] }];

    /// <summary>
    /// Sends heartbeats until the member has its partitions, as many as the broker's assignor needs; the epoch since then.
    /// </summary>
    private static async Task<int> SettleAsync(Scene scene, string topic, ConsumerGroupHeartbeatRequest beat)
    {
        short version = scene.VersionOf(KafkaApi.ConsumerGroupHeartbeat);
        beat.SubscribedTopicNames = [topic];
        beat.RebalanceTimeoutMs = TimeoutMs;
        beat.TopicPartitions = [];
        if (!scene.IsOffered(KafkaApi.ConsumerGroupHeartbeat, version))
        {
            return beat.MemberEpoch;
        }

        await SceneStage.TryUntilAsync(async () =>
        {
            var response = await scene.QuietAsync<ConsumerGroupHeartbeatResponse>(beat, version);
            beat.MemberEpoch = response.ErrorCode == 0 ? response.MemberEpoch : beat.MemberEpoch;
            return response.Assignment?.TopicPartitions is [{ Partitions.Length: 2 }];
        });
        return beat.MemberEpoch;
    }

    private static async Task<ConsumerGroupHeartbeatResponse> AskAsync(Scene scene, string what, ConsumerGroupHeartbeatRequest request)
    {
        var response = await scene.AskAsync<ConsumerGroupHeartbeatResponse>(what, request);
        if (request.MemberEpoch == 0)
        {
            // Whether a newcomer has its partitions at once depends on how quick the assignor is.
            response.Assignment = null;
        }

        return response;
    }

    private static Task DescribeAsync(Scene scene, string what, string group) =>
        scene.AskAsync<ConsumerGroupDescribeResponse>(what, new ConsumerGroupDescribeRequest { GroupIds = [group] });
}

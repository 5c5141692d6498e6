namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>The consumer group protocol (KIP-848), in which the broker assigns the partitions.</summary>
internal static class ConsumerGroupScenarios
{
    private const string FirstId = "0f5a1b7e-0000-4000-8000-000000000001";
    private const int TimeoutMs = 30_000;
    private const string SecondId = "0f5a1b7e-0000-4000-8000-000000000002";

    /// <summary>The version decides whether the client or the broker generates the member id.</summary>
    private static bool IsIdOfClient(Scenario scenario) => scenario.VersionOf(KafkaApi.ConsumerGroupHeartbeat) > 0;

    public static async Task OneMemberAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        string group = scenario.Name("readers");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        var joined = await CallAsync(scenario, "a member joins", Join(scenario, group, topic, FirstId));
        string id = joined.MemberId ?? "";
        int epoch = await SettleAsync(scenario, topic, Beat(group, id, joined.MemberEpoch));
        var everything = Join(scenario, group, topic, id);
        everything.MemberEpoch = epoch;
        everything.TopicPartitions = await HeldAsync(scenario, topic);
        await CallAsync(scenario, "it says all of itself again", everything);
        await CallAsync(scenario, "a heartbeat", Beat(group, id, epoch));
        await CallAsync(scenario, "an epoch to come", Beat(group, id, epoch + 4));
        await CallAsync(scenario, "an unknown member", Beat(group, "0f5a1b7e-0000-4000-8000-000000000009", epoch));
        await DescribeAsync(scenario, "the group", group);
        await ClassicGroupScenarios.DescribeAsync(scenario, "the group, asked for as a classic one", group);
        await ClassicGroupScenarios.ListAsync(scenario, "all groups");
        await ClassicGroupScenarios.DeleteAsync(scenario, "the group is deleted while it has a member", group);
        if (scenario.VersionOf(KafkaApi.OffsetCommit) >= 9)
        {
            await CommitScenarios.CommitAsync(scenario, "a commit", group, topic, 3, member: id, generation: epoch);
            await CommitScenarios.CommitAsync(scenario, "a commit of an epoch to come", group, topic, 4, member: id, generation: epoch + 4);
        }

        await CallAsync(scenario, "the member leaves", Beat(group, id, -1));
        await CallAsync(scenario, "the member leaves again", Beat(group, id, -1));
        await DescribeAsync(scenario, "the group without members", group);
        await ClassicGroupScenarios.DeleteAsync(scenario, "the group is deleted", group);
        await DescribeAsync(scenario, "a group that is not there", group);
    }

    public static async Task BadHeartbeatsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        string group = scenario.Name("readers");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        await CallAsync(scenario, "no group", Join(scenario, "", topic, FirstId));
        await CallAsync(scenario, "no subscription", With(Join(scenario, group, topic, FirstId), r => r.SubscribedTopicNames = null));
        await CallAsync(scenario, "no timeout", With(Join(scenario, group, topic, FirstId), r => r.RebalanceTimeoutMs = -1));
        await CallAsync(scenario, "no list of partitions", With(Join(scenario, group, topic, FirstId), r => r.TopicPartitions = null));
        await CallAsync(scenario, "an unknown assignor", With(Join(scenario, group, topic, FirstId), r => r.ServerAssignor = "by-dice"));
        await CallAsync(scenario, "an empty instance id", With(Join(scenario, group, topic, FirstId), r => r.InstanceId = ""));
        await CallAsync(scenario, "an epoch below -2", Beat(group, FirstId, -3));
        await CallAsync(scenario, "no member", Beat(group, FirstId, 3));
        if (IsIdOfClient(scenario))
        {
            await CallAsync(scenario, "no member id", With(Join(scenario, group, topic, FirstId), r => r.MemberId = ""));
            await CallAsync(scenario, "a bad regular expression", With(Join(scenario, group, topic, FirstId), r =>
            {
                r.SubscribedTopicNames = null;
                r.SubscribedTopicRegex = "ord[ers";
            }));
        }
    }

    /// <summary>A member of the classic protocol joins a group of the new one, and the other way round.</summary>
    public static async Task BothProtocolsAsync(Scenario scenario)
    {
        if (scenario.Level == VersionLevel.Lowest)
        {
            return;
        }

        string topic = await scenario.Stage.TopicAsync("orders", 2);
        string group = scenario.Name("moving");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        await CallAsync(scenario, "a member joins by the new protocol", Join(scenario, group, topic, FirstId));
        var classic = new ClassicMember(scenario, group, "second", topic);
        await classic.JoinOnceAsync("one of another type joins");
        await new ClassicMember(scenario, group, "second", topic) { ProtocolType = "connect" }.JoinOnceAsync("one of Connect joins");
        await CallAsync(scenario, "the member leaves", Beat(group, FirstId, -1));

        string other = scenario.Name("opaque");
        var opaque = new ClassicMember(scenario, other, "third", topic) { ProtocolType = "connect" };
        await opaque.JoinAsync("a worker of Connect joins a group");
        await opaque.SyncAsync("its assignment", (opaque, "all"));
        await CallAsync(scenario, "a member of the new protocol joins it", Join(scenario, other, topic, SecondId));
        await opaque.LeaveAsync("the worker leaves");
    }

    public static ConsumerGroupHeartbeatRequest Join(Scenario scenario, string group, string topic, string id) => new()
    {
        GroupId = group,
        MemberId = IsIdOfClient(scenario) ? id : "",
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

    private static async Task<ConsumerGroupHeartbeatRequest.HeldTopic[]> HeldAsync(Scenario scenario, string topic) =>
        [new() { TopicId = await scenario.Stage.IdOfAsync(topic), Partitions = [0, 1] }];

    /// <summary>Sends heartbeats until the member has its partitions, and returns its member epoch.</summary>
    private static async Task<int> SettleAsync(Scenario scenario, string topic, ConsumerGroupHeartbeatRequest beat)
    {
        short version = scenario.VersionOf(KafkaApi.ConsumerGroupHeartbeat);
        beat.SubscribedTopicNames = [topic];
        beat.RebalanceTimeoutMs = TimeoutMs;
        beat.TopicPartitions = [];
        if (!scenario.IsOffered(KafkaApi.ConsumerGroupHeartbeat, version))
        {
            return beat.MemberEpoch;
        }

        await ScenarioStage.TryUntilAsync(async () =>
        {
            var response = await scenario.QuietAsync<ConsumerGroupHeartbeatResponse>(beat, version);
            beat.MemberEpoch = response.ErrorCode == 0 ? response.MemberEpoch : beat.MemberEpoch;
            return response.Assignment?.TopicPartitions is [{ Partitions.Length: 2 }];
        });
        return beat.MemberEpoch;
    }

    private static async Task<ConsumerGroupHeartbeatResponse> CallAsync(
        Scenario scenario, string what, ConsumerGroupHeartbeatRequest request)
    {
        var response = await scenario.CallAsync<ConsumerGroupHeartbeatResponse>(what, request);
        if (request.MemberEpoch == 0)
        {
            // Whether a new member gets its partitions in the first response depends on the assignor's timing.
            response.Assignment = null;
        }

        return response;
    }

    private static Task DescribeAsync(Scenario scenario, string what, string group) =>
        scenario.CallAsync<ConsumerGroupDescribeResponse>(what, new ConsumerGroupDescribeRequest { GroupIds = [group] });
}

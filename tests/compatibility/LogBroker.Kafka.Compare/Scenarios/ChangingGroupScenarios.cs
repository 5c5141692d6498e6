namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Commits while a group's epoch moves on (KIP-1251), and conversions between the two group protocols.</summary>
internal static class ChangingGroupScenarios
{
    private const string Id = "0f5a1b7e-0000-4000-8000-000000000003";

    public static async Task OlderEpochsAsync(Scenario scenario)
    {
        string kept = await scenario.Stage.TopicAsync("kept");
        string added = await scenario.Stage.TopicAsync("added");
        string group = scenario.Name("readers");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        TransactionalProducer producer = await TransactionScenarios.ProducerAsync(scenario);
        ConsumerGroupHeartbeatRequest member = ConsumerGroupScenarios.Join(scenario, group, kept, Id);
        int first = await SubscribeAsync(scenario, member, kept);
        int second = await SubscribeAsync(scenario, member, kept, added);
        await CommitAsync("an older epoch, held since then", kept, first);
        await CommitAsync("an older epoch, assigned later", added, first);
        await CommitAsync("the present epoch", added, second);

        await SubscribeAsync(scenario, member, kept);
        await CommitAsync("an older epoch, released since then", added, second);
        await SubscribeAsync(scenario, member, kept, added);
        await CommitAsync("an older epoch, released and assigned again", added, second);
        await CommitAsync("a much older epoch, held since then", kept, first);
        await producer.EndAsync("the transaction aborts", commits: false);

        async Task CommitAsync(string what, string topic, int epoch)
        {
            await CommitScenarios.CommitAsync(scenario, what, group, topic, 0, member: Id, generation: epoch);
            await producer.CommitOffsetAsync($"{what}, in a transaction", group, topic, 0, Id, epoch);
        }
    }

    public static async Task ConversionsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        await VisitAsync(scenario, topic, "range", userData: null);
        await VisitAsync(scenario, topic, "own", userData: null);
        await VisitAsync(scenario, topic, "stream", userData: [1]);
        await VisitAsync(scenario, topic, "sticky", userData: [1]);
    }

    /// <summary>A member of the new protocol joins a classic group, and leaves it.</summary>
    private static async Task VisitAsync(Scenario scenario, string topic, string protocol, byte[]? userData)
    {
        string group = scenario.Name(protocol);
        await ClassicGroupScenarios.FindAsync(scenario, group, $"{protocol}: the coordinator");
        await ScenarioStage.TryUntilAsync(async () =>
            await scenario.QuietAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [group] }, 0)
                is { Groups: [{ ErrorCode: 0 }] });
        var classic = new ClassicMember(scenario, group, protocol, topic) { Protocol = protocol };
        await classic.JoinAsync($"{protocol}: a classic member joins");
        await classic.TakeAsync($"{protocol}: its assignment", [0, 1], userData);
        var visit = await scenario.CallAsync<ConsumerGroupHeartbeatResponse>(
            $"{protocol}: a visitor joins", ConsumerGroupScenarios.Join(scenario, group, topic, Id));
        (visit.Assignment, visit.HeartbeatIntervalMs) = (null, 0); // they depend on the assignor's timing
        if (userData is not null)
        {
            return;
        }

        await AwaitTypeAsync(scenario, $"{protocol}: the converted group", group, "consumer");
        await scenario.CallAsync<ConsumerGroupHeartbeatResponse>(
            $"{protocol}: the visitor leaves", new ConsumerGroupHeartbeatRequest { GroupId = group, MemberId = Id, MemberEpoch = -1 });
        await AwaitTypeAsync(scenario, $"{protocol}: the group after the visit", group, "classic");
        await classic.BeatAsync($"{protocol}: the classic member must rejoin");
        await classic.JoinAsync($"{protocol}: it leads the group again");
        await classic.TakeAsync($"{protocol}: its own assignment", [1]);
    }

    private static async Task AwaitTypeAsync(Scenario scenario, string what, string group, string type)
    {
        var listed = await scenario.PollAsync<ListGroupsResponse>(
            what, new ListGroupsRequest(), response => response.Groups.Any(g => g.GroupId == group && g.GroupType == type));
        listed.Groups = [.. listed.Groups.Where(g => g.GroupId == group)];
        Array.ForEach(listed.Groups, g => g.GroupState = ""); // it depends on the assignor's timing
    }

    /// <summary>Sends heartbeats until the member owns these topics in a new epoch, and returns that epoch.</summary>
    private static async Task<int> SubscribeAsync(Scenario scenario, ConsumerGroupHeartbeatRequest member, params string[] topics)
    {
        int before = member.MemberEpoch;
        member.SubscribedTopicNames = topics;
        await ScenarioStage.TryUntilAsync(async () =>
        {
            var response = await scenario.QuietAsync<ConsumerGroupHeartbeatResponse>(
                member, scenario.VersionOf(KafkaApi.ConsumerGroupHeartbeat));
            if (response is { ErrorCode: 0, Assignment.TopicPartitions: var assigned })
            {
                member.MemberEpoch = response.MemberEpoch;
                member.TopicPartitions = Array.ConvertAll(
                    assigned, t => new ConsumerGroupHeartbeatRequest.HeldTopic { TopicId = t.TopicId, Partitions = t.Partitions });
            }

            return member.MemberEpoch > before && member.TopicPartitions?.Length == topics.Length;
        });
        return member.MemberEpoch;
    }
}

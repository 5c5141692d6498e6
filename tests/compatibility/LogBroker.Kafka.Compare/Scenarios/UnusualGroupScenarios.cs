namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Edge cases of group names, offsets and subscriptions.</summary>
internal static class UnusualGroupScenarios
{
    public static async Task CommitsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        string group = scenario.Name("alone");
        await ClassicGroupScenarios.FindAsync(scenario, group, "the coordinator");
        await CommitScenarios.CommitAsync(scenario, "earliest", group, topic, -2);
        await CommitScenarios.CommitAsync(scenario, "latest", group, topic, -1, partition: 1, metadata: "skipped");
        await CommitScenarios.FetchAsync(scenario, "both offsets", group, topic, 0, 1);
        await CommitScenarios.FetchAllAsync(scenario, "all offsets", group);
        await CommitScenarios.CommitAsync(scenario, "4,096 characters of two bytes", group, topic, 1, metadata: new string('ä', 4096));
        await CommitScenarios.CommitAsync(scenario, "a long group id", scenario.Name(new string('g', 900)), topic, 1);
        await CommitScenarios.CommitAsync(scenario, "a group id with a line end", scenario.Name("billing\r\n"), topic, 1);
        await CommitScenarios.CommitAsync(scenario, "an empty group id", "", topic, 3);
        await CommitScenarios.FetchAsync(scenario, "the offset of the empty group id", "", topic, 0);
        await CommitScenarios.FetchAsync(scenario, "a negative partition", group, topic, -1);
    }

    public static async Task MembersAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        await ClassicGroupScenarios.FindAsync(scenario, scenario.Name("readers"), "the coordinator");
        int groups = 0;

        async Task JoinAsync(string what, Action<ConsumerGroupHeartbeatRequest> change)
        {
            var request = ConsumerGroupScenarios.Join(scenario, scenario.Name($"readers-{groups++}"), topic, "member");
            change(request);
            var response = await scenario.CallAsync<ConsumerGroupHeartbeatResponse>(what, request);

            // Compares only whether it is accepted, because the rest depends on the assignor's timing.
            (response.Assignment, response.MemberEpoch, response.HeartbeatIntervalMs) = (null, 0, 0);
        }

        await JoinAsync("an illegal topic name", r => r.SubscribedTopicNames = [topic, "no such#topic", ""]);
        await JoinAsync("only an illegal topic name", r => r.SubscribedTopicNames = ["no such#topic"]);
        await JoinAsync("an empty list of topics", r => r.SubscribedTopicNames = []);
        await JoinAsync("an empty regular expression", r => (r.SubscribedTopicNames, r.SubscribedTopicRegex) = (null, ""));
        await JoinAsync("5,000 topics", r => r.SubscribedTopicNames = [.. Enumerable.Range(0, 5000).Select(i => $"topic-{i}")]);
        await JoinAsync("a long regular expression", r =>
            r.SubscribedTopicRegex = string.Join('|', Enumerable.Range(0, 30).Select(i => $"(^tenant-{i}-orders.*)")));
        await JoinAsync("a long instance id and rack", r => r.InstanceId = r.RackId = new string('i', 900));
        await JoinAsync("a rack with a line end", r => r.RackId = "west\n");
        await JoinAsync("an empty rack", r => r.RackId = "");
        await JoinAsync("a rebalance timeout of 0", r => r.RebalanceTimeoutMs = 0);
    }
}

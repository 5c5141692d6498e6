namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Names, offsets and subscriptions at the edge of what a group may have.</summary>
internal static class UnusualGroupScenes
{
    public static async Task CommitsAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        string group = scene.Name("alone");
        await ClassicGroupScenes.FindAsync(scene, group, "the coordinator");
        await CommitScenes.CommitAsync(scene, "earliest", group, topic, -2);
        await CommitScenes.CommitAsync(scene, "latest", group, topic, -1, partition: 1, metadata: "skipped");
        await CommitScenes.FetchAsync(scene, "both offsets", group, topic, 0, 1);
        await CommitScenes.FetchAllAsync(scene, "all offsets", group);
        await CommitScenes.CommitAsync(scene, "4,096 characters of two bytes", group, topic, 1, metadata: new string('ä', 4096));
        await CommitScenes.CommitAsync(scene, "a long group id", scene.Name(new string('g', 900)), topic, 1);
        await CommitScenes.CommitAsync(scene, "a group id with a line end", scene.Name("billing\r\n"), topic, 1);
        await CommitScenes.CommitAsync(scene, "an empty group id", "", topic, 3);
        await CommitScenes.FetchAsync(scene, "the offset of the empty group id", "", topic, 0);
        await CommitScenes.FetchAsync(scene, "a negative partition", group, topic, -1);
    }

    public static async Task MembersAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        await ClassicGroupScenes.FindAsync(scene, scene.Name("readers"), "the coordinator");
        int groups = 0;

        async Task JoinAsync(string what, Action<ConsumerGroupHeartbeatRequest> change)
        {
            var request = ConsumerGroupScenes.Join(scene, scene.Name($"readers-{groups++}"), topic, "member");
            change(request);
            var response = await scene.AskAsync<ConsumerGroupHeartbeatResponse>(what, request);

            // Only whether it is accepted counts: the rest depends on how quick the assignor is.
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

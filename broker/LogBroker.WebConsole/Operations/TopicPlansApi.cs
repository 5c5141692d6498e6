using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>The defaults of a new topic, and more partitions for an existing one.</summary>
internal static class TopicPlansApi
{
    /// <summary>Returns what the controller would give a topic that is created without options. It creates nothing.</summary>
    public static async Task<object> DefaultsAsync(ApiCall call)
    {
        string name = call.Text("topic") ?? $"new-{Guid.NewGuid():N}";
        TopicDescription topic = await call.Client.Topics.CreateAsync(name, null, validateOnly: true, call.Cancellation);
        return new
        {
            Partitions = topic.Partitions.Count,
            Replicas = topic.ReplicationFactor,
            Config = topic.Config.ToDictionary(entry => entry.Key, entry => entry.Value),
        };
    }

    public static Task<object> PlanPartitionsAsync(ApiCall call) => AddPartitionsAsync(call, validateOnly: true);

    public static Task<object> AddPartitionsAsync(ApiCall call) => AddPartitionsAsync(call, validateOnly: false);

    private static async Task<object> AddPartitionsAsync(ApiCall call, bool validateOnly)
    {
        int total = (int)(call.Number("total", int.MaxValue) ?? throw new ArgumentException("the parameter total is missing"));
        TopicDescription before = await call.Client.Topics.GetAsync(call.Topic, call.Cancellation);
        TopicDescription after = await call.Client.Topics.AddPartitionsAsync(call.Topic, total, validateOnly, call.Cancellation);

        // Until its cache expires, the client would refuse to read the new partitions.
        await call.Client.Metadata.RefreshAsync(call.Topic, call.Cancellation);
        return new
        {
            Before = before.Partitions.Count,
            Added = after.Partitions.Skip(before.Partitions.Count).Select(p => new { p.Partition, p.ReplicaNodeIds }),
        };
    }
}

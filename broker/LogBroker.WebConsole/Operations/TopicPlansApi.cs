using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>The defaults of a new topic, and the changes of an existing one that have a plan.</summary>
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

    /// <summary>Says what is lost with a topic. Fails without the permission to delete it.</summary>
    public static async Task<object> PlanDeletionAsync(ApiCall call)
    {
        SurveyedTopic surveyed = await call.Session.Topics.SurveyAsync(call.Topic, call.Cancellation);
        TopicDescription topic = surveyed.Topic;
        await call.Client.Topics.DeleteAsync(topic.Name, topic.TopicId, validateOnly: true, call.Cancellation);
        return new
        {
            topic.TopicId,
            Contents = DeletionPlan.ContentsOf(surveyed),
            Warnings = await DeletionPlan.WarningsAsync(call.Client, [topic], call.Cancellation),
        };
    }

    /// <summary>Says what a new value of one key does to the records. Also returns the settings that this depends on.</summary>
    public static async Task<object> PlanSettingAsync(ApiCall call)
    {
        Setting setting = await call.Exchange.ReadAsync<Setting>();
        TopicDescription before = await call.Client.Topics.GetAsync(call.Topic, call.Cancellation);
        TopicDescription after = await UpdateAsync(call, setting, validateOnly: true);
        return new
        {
            before.TopicId,
            Before = before.Config.ToDictionary(entry => entry.Key, entry => entry.Value),
            After = after.Config.FirstOrDefault(entry => entry.Key == setting.Key)?.Value,
            Effects = await SettingsPlan.OfTopicAsync(call.Client, before, after, call.Cancellation),
        };
    }

    /// <summary>Sets one key, or resets it to its default.</summary>
    public static async Task<object> SetAsync(ApiCall call)
    {
        await UpdateAsync(call, await call.Exchange.ReadAsync<Setting>(), validateOnly: false);
        return new { };
    }

    public static Task<object> PlanPartitionsAsync(ApiCall call) => AddPartitionsAsync(call, validateOnly: true);

    public static Task<object> AddPartitionsAsync(ApiCall call) => AddPartitionsAsync(call, validateOnly: false);

    private static async Task<object> AddPartitionsAsync(ApiCall call, bool validateOnly)
    {
        int total = (int)(call.Number("total", int.MaxValue) ?? throw new ArgumentException("the parameter total is missing"));
        TopicDescription before = await call.Client.Topics.GetAsync(call.Topic, call.Cancellation);
        await call.Client.Topics.AddPartitionsAsync(call.Topic, total, validateOnly, call.Cancellation);

        // Until its cache expires, the client would refuse to read the new partitions.
        await call.Client.Metadata.RefreshAsync(call.Topic, call.Cancellation);
        return new
        {
            Before = before.Partitions.Count,
            Warnings = validateOnly ? await NewPartitionsPlan.WarningsAsync(call.Client, call.Topic, call.Cancellation) : [],
        };
    }

    private static Task<TopicDescription> UpdateAsync(ApiCall call, Setting setting, bool validateOnly)
    {
        Dictionary<string, string> set = setting.Value is null ? [] : new() { [setting.Key] = setting.Value };
        string[] unset = setting.Value is null ? [setting.Key] : [];
        return call.Client.Topics.UpdateAsync(call.Topic, set, unset, validateOnly, call.Cancellation);
    }

    private sealed record Setting(string Key, string? Value);
}

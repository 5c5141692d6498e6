using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary><c>cluster config</c>. A plan fails if the user lacks the permission.</summary>
internal static class DefaultsApi
{
    private const int NamedTopicsMax = 20;

    public static async Task<object> ListAsync(ApiCall call) => await call.Client.Cluster.ListDefaultsAsync(call.Cancellation);

    /// <summary>Says which topics a new value changes, and what it does to their records.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        ClusterDefaultsUpdate update = await UpdateAsync(call, validateOnly: true);
        return new
        {
            update.Changes,
            Topics = update.Topics.Take(NamedTopicsMax).Select(topic => topic.Topic),
            update.TopicsTotal,
            Effects = await SettingsPlan.OfDefaultsAsync(call.Client, update, call.Cancellation),
        };
    }

    public static async Task<object> SetAsync(ApiCall call) => (await UpdateAsync(call, validateOnly: false)).Changes;

    private static async Task<ClusterDefaultsUpdate> UpdateAsync(ApiCall call, bool validateOnly)
    {
        Setting setting = await call.Exchange.ReadAsync<Setting>();
        Dictionary<string, string> set = setting.Value is null ? [] : new() { [setting.Key] = setting.Value };
        string[] unset = setting.Value is null ? [setting.Key] : [];
        return await call.Client.Cluster.UpdateDefaultsAsync(set, unset, validateOnly, call.Cancellation);
    }

    /// <summary>A null value unsets the key.</summary>
    private sealed record Setting(string Key, string? Value);
}

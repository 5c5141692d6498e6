using LogBroker.Protocol.V1;

namespace LogBroker.Client;

public sealed partial class ClusterAdmin
{
    /// <summary>Lists the cluster's defaults for topics, committed offsets and transactional ids, in order of key.</summary>
    public async Task<IReadOnlyList<ClusterDefault>> ListDefaultsAsync(CancellationToken cancellationToken = default)
    {
        (ListDefaultsResponse response, _) = await _calls
            .CallAsync(ClusterMethods.ListDefaults, new ListDefaultsRequest(), ControllerRules(isChange: false), cancellationToken)
            .ConfigureAwait(false);
        return [.. response.Defaults.Select(Describe)];
    }

    /// <summary>Changes defaults, all or none. They apply at once to every topic that has no value of its own. Safe to retry.</summary>
    /// <param name="set">The new values, by key.</param>
    /// <param name="unset">The keys that return to the nodes' configuration, or to the built-in value if no node has the key.</param>
    /// <param name="validateOnly">True to return the effect and change nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public async Task<ClusterDefaultsUpdate> UpdateDefaultsAsync(
        IReadOnlyDictionary<string, string>? set,
        IEnumerable<string>? unset = null,
        bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        var request = new UpdateDefaultsRequest
        {
            Set = { set?.ToDictionary() ?? [] },
            Unset = { unset ?? [] },
            ValidateOnly = validateOnly,
        };
        (UpdateDefaultsResponse response, _) = await _calls
            .CallAsync(ClusterMethods.UpdateDefaults, request, ControllerRules(isChange: !validateOnly), cancellationToken)
            .ConfigureAwait(false);
        return new ClusterDefaultsUpdate(
            [.. response.Changes.Select(change => new ClusterDefaultChange(Describe(change.Before), Describe(change.After)))],
            [.. response.Topics.Select(topic => new TopicConfigChange(topic.Name, topic.Changes))],
            response.TopicsTotal);
    }

    private static ClusterDefault Describe(DefaultEntry entry)
    {
        ConfigOrigin origin = entry.Source switch
        {
            DefaultEntry.Types.Source.BuiltIn => ConfigOrigin.Default,
            DefaultEntry.Types.Source.Configured => ConfigOrigin.Broker,
            DefaultEntry.Types.Source.Set => ConfigOrigin.Cluster,
            _ => ConfigOrigin.Unspecified,
        };
        return new ClusterDefault(entry.Key, entry.Value, origin, entry.Documentation);
    }
}

namespace LogBroker.Client;

/// <summary>One of the cluster's defaults.</summary>
/// <param name="Key">A topic key such as <c>retention.ms</c>, or a key such as <c>offsets.retention.ms</c>.</param>
/// <param name="Value">The value in force.</param>
/// <param name="Origin">The source of the value.</param>
/// <param name="Documentation">Its description.</param>
public sealed record ClusterDefault(string Key, string Value, ConfigOrigin Origin, string Documentation);

/// <summary>The effect of <see cref="ClusterAdmin.UpdateDefaultsAsync"/>. It is empty if a retry found the change already made.</summary>
/// <param name="Changes">The defaults whose value or origin changes.</param>
/// <param name="Topics">The topics whose configuration changes, as far as the caller may describe them.</param>
/// <param name="TopicsTotal">The number of all such topics.</param>
public sealed record ClusterDefaultsUpdate(
    IReadOnlyList<ClusterDefaultChange> Changes, IReadOnlyList<TopicConfigChange> Topics, int TopicsTotal);

/// <summary>A default before and after a change.</summary>
/// <param name="Before">As it was.</param>
/// <param name="After">As it is, or would be.</param>
public sealed record ClusterDefaultChange(ClusterDefault Before, ClusterDefault After);

/// <summary>The values that a topic gets by a change of the defaults.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Values">Its new values, by key.</param>
public sealed record TopicConfigChange(string Topic, IReadOnlyDictionary<string, string> Values);

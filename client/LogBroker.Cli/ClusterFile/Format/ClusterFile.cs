using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The content of a cluster file (docs/operations/cluster-file.md). A section that the file lacks is null.</summary>
internal sealed record ClusterFile
{
    public FileSettings? Defaults { get; init; }

    public IReadOnlyList<FileTopic>? Topics { get; init; }

    public IReadOnlyList<FileQueue>? Queues { get; init; }

    public IReadOnlyList<AccessRule>? Acls { get; init; }

    public IReadOnlyList<FileQuota>? Quotas { get; init; }

    public IReadOnlyList<FileLimits>? Limits { get; init; }
}

/// <summary>Values by key, in the form in which the broker shows them.</summary>
internal sealed record FileSettings(IReadOnlyDictionary<string, string> Values)
{
    /// <summary>The line of each key; empty in an export.</summary>
    public IReadOnlyDictionary<string, int> Lines { get; init; } = new Dictionary<string, int>();

    /// <summary>The line of the first key that a message of the broker names, or null.</summary>
    public int? LineNamedBy(string message) => Lines
        .Where(line => message.Contains(line.Key, StringComparison.Ordinal))
        .OrderBy(line => message.IndexOf(line.Key, StringComparison.Ordinal)).ThenByDescending(line => line.Key.Length)
        .Select(line => (int?)line.Value).FirstOrDefault();
}

/// <summary>A topic. A count that is null is the cluster's default for a new topic, and is not compared.</summary>
internal sealed record FileTopic(string Name, int? Partitions, int? Replicas, FileSettings Config, int Line = 0);

internal sealed record FileQueue(string Name, IReadOnlyList<string> Topics, FileSettings Config, int Line = 0);

internal sealed record FileQuota(QuotaEntity Entity, IReadOnlyDictionary<string, double> Values, int Line = 0);

/// <summary>The limits of a prefix, with the keys and values of <c>limit set</c>.</summary>
internal sealed record FileLimits(string Prefix, FileSettings Limits, int Line = 0);

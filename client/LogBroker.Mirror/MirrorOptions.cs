using LogBroker.Mirror.Source.Registry;

namespace LogBroker.Mirror;

/// <summary>Selects what is mirrored, and how.</summary>
internal sealed record MirrorOptions
{
    public Func<string, bool> IncludesTopic { get; init; } = _ => true;

    public Func<string, bool> IncludesGroup { get; init; } = _ => true;

    /// <summary>Also copies ACLs and quotas.</summary>
    public bool CopiesAccess { get; init; }

    /// <summary>False leaves both schema registries alone.</summary>
    public bool CopiesSchemas { get; init; } = true;

    /// <summary>The source's schema registry; null for the one that is built into a LogBroker.</summary>
    public ISourceRegistry? Registry { get; init; }

    /// <summary>The replication factor of new topics; 0 for the target's default.</summary>
    public int ReplicationFactor { get; init; }

    /// <summary>Continues when the source has deleted records or tombstones before they were copied.</summary>
    public bool AllowsGaps { get; init; }

    /// <summary>Turns ordinary topics of the target into mirror topics, if the source continues their records.</summary>
    public bool ConvertsExisting { get; init; }

    /// <summary>Limits the bytes fetched for copying; null for no limit.</summary>
    public long? BytesPerSecondMax { get; init; }

    /// <summary>The time between two copies of the groups' offsets. The other intervals are derived from it.</summary>
    public TimeSpan SyncInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Receives messages for the operator, from any thread.</summary>
    public Action<string> Notify { get; init; } = _ => { };
}

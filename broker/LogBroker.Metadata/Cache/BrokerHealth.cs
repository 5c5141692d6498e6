using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The health of this node. Immutable.</summary>
public sealed record BrokerHealth
{
    /// <summary>Nothing is wrong.</summary>
    public static BrokerHealth Good { get; } = new();

    /// <summary>Describes a hung disk or a stuck partition loop; else null.</summary>
    public string? Stall { get; init; }

    /// <summary>True when a partition loop has been stuck for so long that the process should be restarted.</summary>
    public bool NeedsRestart { get; init; }

    /// <summary>A retriable error that says why this node's metadata may be out of date; else null.</summary>
    public BrokerError? Outdated { get; init; }

    /// <summary>True when clients should use other nodes; <see cref="Outdated"/> says why.</summary>
    public bool ShouldBeAvoided { get; init; }
}

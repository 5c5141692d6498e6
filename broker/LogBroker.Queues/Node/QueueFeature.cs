using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>The cluster feature that expiry and cancelling need (Q29 in docs/internals/queues.md). Thread-safe.</summary>
internal sealed class QueueFeature(ClusterFeatures features)
{
    public bool IsInUse => features.InUse.Contains(ClusterFeature.ExpiryAndCancelling);

    /// <summary>Null if every node is known to support it.</summary>
    public BrokerError? Refusal => features.Refusal(ClusterFeature.ExpiryAndCancelling);

    /// <summary>Null unless a node is known to lack it.</summary>
    public BrokerError? Unsupported => Refusal is { Code: ErrorCode.UnsupportedVersion } refusal ? refusal : null;

    /// <summary>Await this before a state gets its first expiry time or cancelled record.</summary>
    public ValueTask<BrokerError?> Use() => features.Use(ClusterFeature.ExpiryAndCancelling, CancellationToken.None);
}

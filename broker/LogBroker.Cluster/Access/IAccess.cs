using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Users, access rules and quotas, as the metadata log has them. The doors enforce them. Thread-safe.</summary>
public interface IAccess
{
    /// <summary>What this node has applied; another object after each change. Cheap to ask for.</summary>
    AccessState State { get; }

    /// <summary>
    /// False from the start until the node has caught up with the metadata once. Nobody may be judged before: clients take a refusal
    /// for final, and a right may have been withdrawn while the node was away.
    /// </summary>
    bool IsKnown { get; }

    /// <summary>True when every member has registered with <see cref="ClusterFeature.PeerSecretOverTls"/>.</summary>
    bool PeersProveSecretOverTls => false;

    /// <summary>Makes changes, all or none; durable when it returns. Only the controller can.</summary>
    /// <param name="plan">The changes that follow from the newest state. It may be called more than once.</param>
    /// <param name="cancellation">Nobody waits any more.</param>
    /// <returns>What was changed.</returns>
    Task<Result<AccessChange[]>> Change(Func<AccessState, IEnumerable<AccessChange>> plan, CancellationToken cancellation);
}

using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Users, ACLs and quotas from the metadata log. The listeners enforce them. Thread-safe.</summary>
public interface IAccess
{
    /// <summary>The state that this node has applied. Replaced on each change, and cheap to read.</summary>
    AccessState State { get; }

    /// <summary>
    /// False from startup until the node has first caught up with the metadata. No access decision may be made before that: clients treat
    /// a denial as final, and a permission may have been revoked while the node was down.
    /// </summary>
    bool IsKnown { get; }

    /// <summary>The credential that the user's current one has replaced; null unless this process has applied that change.</summary>
    ScramCredential? PreviousCredentialOf(string user, ScramMechanism mechanism) => null;

    /// <summary>Applies changes atomically; they are durable on return. Works only on the controller.</summary>
    /// <param name="plan">Computes the changes from the newest state. It may be called more than once.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The applied changes.</returns>
    Task<Result<AccessChange[]>> Change(Func<AccessState, IEnumerable<AccessChange>> plan, CancellationToken cancellation);
}

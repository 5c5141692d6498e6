namespace LogBroker.Metadata;

/// <summary>Makes this node's replicas follow the committed metadata. Call it under <see cref="ChangeLock"/>.</summary>
public interface ITopicHosting
{
    /// <summary>True while a full disk has postponed a replica's reassignment; the next <see cref="Reconcile"/> retries.</summary>
    bool HasPostponed { get; }

    /// <summary>Opens, reconfigures and deletes replicas, and publishes them in <see cref="ClusterView"/>.</summary>
    Task Reconcile();

    /// <summary>Removes the files of deleted topics that are not hosted. False if the directories cannot be listed now.</summary>
    bool TryRemoveLeftovers();
}

using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A feature that attaches hooks to a node's replicas. The broker holds a list of them.</summary>
public interface IReplicaPlugin
{
    /// <summary>Called for each opened replica, before its first poll. Any thread.</summary>
    void Attach(PartitionReplica replica);

    /// <summary>Called whenever the hosted topics match the metadata log.</summary>
    void OnTopicsKnown() { }

    /// <summary>Called after a partition's files were deleted from this node.</summary>
    void OnDeleted(PartitionId partition) { }

    /// <summary>Called on the tick thread; must not block.</summary>
    void Tick() { }
}

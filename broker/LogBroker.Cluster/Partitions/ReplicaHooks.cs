using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>A feature that attaches hooks to a node's replicas. The broker holds a list of them.</summary>
internal interface IReplicaPlugin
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

/// <summary>The hooks of one replica. One thread at a time may add; any thread may read.</summary>
internal sealed class ReplicaHooks
{
    private volatile IReplicaHook[] _hooks = [];

    /// <summary>Set before the first poll.</summary>
    public IAppendCheck[] Checks { get; set; } = [];

    /// <summary>The lowest <see cref="IReplicaHook.Applied"/>, or null.</summary>
    public Offset? Applied => _hooks.Min(hook => hook.Applied);

    public void Add(IReplicaHook hook) => _hooks = [.. _hooks, hook];

    /// <summary>The hook of this type, or null. Allocates nothing.</summary>
    public T? Find<T>()
        where T : class, IReplicaHook => (T?)Array.Find(_hooks, static hook => hook is T);

    public void Each(Action<IReplicaHook> call) => Array.ForEach(_hooks, call);
}

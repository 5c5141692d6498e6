using LogBroker.Protocol;

namespace LogBroker.Replication;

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

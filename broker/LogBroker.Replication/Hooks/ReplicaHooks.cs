using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The hooks of one replica. One thread at a time may add; any thread may read.</summary>
public sealed class ReplicaHooks
{
    private volatile IReplicaHook[] _hooks = [];
    private IAppendCheck[] _checks = [];

    internal ReadOnlySpan<IAppendCheck> Checks => _checks;

    /// <summary>Set before the first poll.</summary>
    internal IAppendGate? Gate { get; set; }

    /// <summary>The lowest <see cref="IReplicaHook.Applied"/>, or null.</summary>
    internal Offset? Applied => _hooks.Min(hook => hook.Applied);

    internal bool ReadCommittedRecords => Array.Exists(_hooks, static hook => hook.ReadsCommittedRecords);

    internal bool NeedsProducer(ProducerId producer) => producer.IsTransactional && Gate?.IsInTransaction(producer) == true;

    internal Offset LimitRetention(Offset wanted, Offset bySize) =>
        _hooks.Aggregate(wanted, (start, hook) => hook.LimitRetention(start, Offset.Min(start, bySize)));

    internal bool MayRemoveReplicas(long reassignmentId) => Array.TrueForAll(_hooks, hook => hook.MayRemoveReplicas(reassignmentId));

    public void Add(IReplicaHook hook) => _hooks = [.. _hooks, hook];

    /// <summary>Adds a check; call before the first poll.</summary>
    public void AddCheck(IAppendCheck check) => _checks = [.. _checks, check];

    /// <summary>The hook of this type, or null. Allocates nothing.</summary>
    public T? Find<T>()
        where T : class, IReplicaHook => (T?)Array.Find(_hooks, static hook => hook is T);

    internal void Each(Action<IReplicaHook> call)
    {
        foreach (IReplicaHook hook in _hooks)
        {
            call(hook);
        }
    }

    internal void EachCheck(Action<IAppendCheck> call)
    {
        foreach (IAppendCheck check in _checks)
        {
            call(check);
        }
    }
}

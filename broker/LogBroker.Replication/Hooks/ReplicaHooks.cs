using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The hooks of one replica. One thread at a time may add; any thread may read.</summary>
internal sealed class ReplicaHooks
{
    private volatile IReplicaHook[] _hooks = [];
    private IAppendCheck[] _checks = [];

    public ReadOnlySpan<IAppendCheck> Checks => _checks;

    /// <summary>Set before the first poll.</summary>
    public IAppendGate? Gate { get; set; }

    /// <summary>The lowest <see cref="IReplicaHook.Applied"/>, or null.</summary>
    public Offset? Applied => _hooks.Min(hook => hook.Applied);

    public bool ReadCommittedRecords => Array.Exists(_hooks, static hook => hook.ReadsCommittedRecords);

    public bool NeedsProducer(ProducerId producer) => producer.IsTransactional && Gate?.IsInTransaction(producer) == true;

    public Offset LimitRetention(Offset wanted, Offset bySize) =>
        _hooks.Aggregate(wanted, (start, hook) => hook.LimitRetention(start, Offset.Min(start, bySize)));

    public bool MayRemoveReplicas(long reassignmentId) => Array.TrueForAll(_hooks, hook => hook.MayRemoveReplicas(reassignmentId));

    public void Add(IReplicaHook hook) => _hooks = [.. _hooks, hook];

    /// <summary>Adds a check; call before the first poll.</summary>
    public void AddCheck(IAppendCheck check) => _checks = [.. _checks, check];

    /// <summary>The hook of this type, or null. Allocates nothing.</summary>
    public T? Find<T>()
        where T : class, IReplicaHook => (T?)Array.Find(_hooks, static hook => hook is T);

    public void Each(Action<IReplicaHook> call)
    {
        foreach (IReplicaHook hook in _hooks)
        {
            call(hook);
        }
    }

    public void EachCheck(Action<IAppendCheck> call)
    {
        foreach (IAppendCheck check in _checks)
        {
            call(check);
        }
    }
}

using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>
/// Attaches backups to one replica. While the replica leads, it loads a restored partition, and then keeps a backup. Until the partition is
/// loaded it refuses all other batches. Used only from the partition's loop.
/// </summary>
public sealed class BackedUpPartition(ArchiveNode node, ChainReader reader, NodeLeaders leaders, PartitionReplica replica)
    : IReplicaHook, IAppendCheck
{
    private LeaderWork? _work;

    public Offset? Applied => (_work as BackupLeader)?.KeepsTombstonesFrom;

    /// <summary>True for the topics that a restore needs, and that cannot be archived.</summary>
    internal static bool HasBackups(TopicInfo topic) => topic.IsInternal
        ? topic.Id == MetadataPartition.TopicId || topic.Name is InternalTopics.Offsets or InternalTopics.QueueState
        : topic.Config.IsCompacted;

    public void OnLeaderChanged() => Reconcile();

    public void OnConfigured() => Reconcile();

    public void Maintain() => Reconcile();

    public BrokerError? Validate(in ProduceEntry entry, Offset next) =>
        entry.Import is { IsRestore: true } || next >= BackupLoader.LoadedEnd(replica)
            ? null
            : PartitionErrors.Named(
                replica.Name, ErrorCode.Busy,
                $"partition {replica.Name} is being restored, and takes no records yet; see: logbroker archive status");

    public void Begin()
    {
    }

    public void OnAccepted(in ProduceEntry entry, in PendingAck ack)
    {
    }

    public void Forget()
    {
    }

    private void Reconcile()
    {
        ReplicaView view = replica.View;
        bool loads = view.Serves && !BackupLoader.IsLoaded(replica);
        bool backsUp = view.Serves && !loads && node.Settings.StoresBackups && HasBackups(replica.Topic);
        bool isRight = _work is null ? !loads && !backsUp
            : _work.ServesSince == view.ServesSince && (_work is BackupLoader ? loads : backsUp);
        if (!isRight)
        {
            LeaderWork? ended = _work;
            _work = (loads, backsUp) switch
            {
                (true, _) => new BackupLoader(node, reader, replica),
                (_, true) => new BackupLeader(node, replica),
                _ => null,
            };
            leaders.Replace(ended, _work);
        }
    }
}

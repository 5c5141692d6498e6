using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Begins the consensus of a replica from what its disk holds: the recovered log, and the state store (R20).</summary>
internal static class ReplicaRecovery
{
    /// <summary>
    /// R40: the only voter of a partition that lost its state store has nobody to give it a vote, so it takes it, durably. A log that was
    /// being copied may end at a row of a time when its node was alone: so the metadata must know of no later outcome.
    /// </summary>
    public static ReplicaIdentity IdentityOf(
        ReplicaEnvironment env, PartitionLog log, ReplicaIdentity identity, IReadOnlyList<NodeId> voters, TopicInfo topic)
    {
        VoterLists lists = log.Epochs.LastLists ?? VoterLists.Of(voters);
        if (identity.IsReadmitted || log.Epochs.Last == Epoch.None || !lists.IsOnly(env.Node))
        {
            return identity;
        }

        IStateStore state = env.Logs.State;
        bool isStateLost = HardStateStore.Load(state, log.Id) is null && state.Get(StateKey.Of(log.Id, StateKind.ReplicaIdentity)) is null;
        if (!isStateLost || (topic.Id != MetadataLog.TopicId && topic.OutcomeOf(log.Id.Index).Change > lists.Change))
        {
            return identity;
        }

        identity = identity with { IsReadmitted = true };
        var batch = new StateBatch();
        ReplicaIdentityStore.Put(batch, log.Id, identity);
        env.StoreState(batch, "vote of the only voter of a partition");
        return identity;
    }

    public static RaftCore Start(
        ReplicaEnvironment env, PartitionLog log, ReplicaIdentity identity, IReadOnlyList<NodeId> voters, TopicInfo topic)
    {
        LogBounds bounds = log.Bounds;
        var recovered = new RecoveredReplica(
            StoredState(env, log),
            RowsOf(log),
            bounds.LogStart,
            bounds.End,
            HardStateStore.LoadHighWatermark(env.Logs.State, log.Id))
        {
            ItemStart = log.ItemStartOf(bounds.LogStart),
        };
        var core = new RaftCore(ConfigOf(env, log.Id, identity, voters), recovered);
        core.CountAppended(topic.Config.Durability == TopicDurability.Memory);
        return core;
    }

    /// <summary>The epoch rows of a log as the core wants them: the first one is the row that the files begin with.</summary>
    public static IReadOnlyList<EpochRow> RowsOf(PartitionLog log)
    {
        ImmutableArray<EpochRow> rows = log.Epochs.Rows;
        if (rows.IsEmpty)
        {
            LogPosition start = log.Bounds.Start;
            return [new EpochRow(start.Epoch, start.Offset)];
        }

        return rows[0].Start == Offset.Zero ? [new EpochRow(Epoch.None, Offset.Zero), .. rows] : rows;
    }

    private static RaftConfig ConfigOf(ReplicaEnvironment env, PartitionId id, ReplicaIdentity identity, IReadOnlyList<NodeId> voters)
    {
        var config = new RaftConfig(env.Node, identity.Directory, voters, identity.IsReadmitted) { MadeFor = identity.MadeFor };
        return env.Settings.Cluster is not { } cluster ? config : config with
        {
            ElectionTicksMin = cluster.ElectionTicksMin,
            ElectionTicksMax = cluster.ElectionTicksMax,
            RecoveryEpoch = RecoveryMark.Load(env.Logs.State, RecoveryMark.KeyOf(id)).Epoch,
            RaiseTicks = 60_000 / cluster.TickMs,
            Seed = LedDigest.Of([new LedPartition(id, new Epoch(env.Node.Value))]) ^ cluster.Seed,
        };
    }

    /// <summary>
    /// Null for a node alone whose log shows a later epoch: the state store is older than the log, and the node goes on as if it had
    /// lost it (R30).
    /// </summary>
    private static HardState? StoredState(ReplicaEnvironment env, PartitionLog log)
    {
        HardState? stored = HardStateStore.Load(env.Logs.State, log.Id);
        return env.Settings.Cluster is null && stored?.Epoch < log.Epochs.Last ? null : stored;
    }
}

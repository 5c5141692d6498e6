using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Starts a replica's Raft core from the recovered log and the state store (R20). Rules: docs/internals/replication.md.</summary>
public static class ReplicaRecovery
{
    /// <summary>
    /// R40: a sole voter that lost its state store has no leader to restore its voting rights, so it durably restores them
    /// itself. The log alone does not prove that it is still the sole voter, because a partly copied log may end in an old epoch. So the
    /// rights are restored only if the metadata has no newer assignment.
    /// </summary>
    internal static ReplicaIdentity RestoreSoleVoterRights(
        ReplicaEnvironment env, PartitionLog log, ReplicaIdentity identity, IReadOnlyList<NodeId> voters, TopicInfo topic)
    {
        VoterSets voterSets = log.Epochs.LastVoters ?? VoterSets.Of(voters);
        if (identity.HasVotingRights || log.Epochs.Last == Epoch.None || !voterSets.IsOnly(env.Self.Id))
        {
            return identity;
        }

        IStateStore state = env.Logs.State;
        bool mayRestore = state.Get(StateKey.Of(log.Id, StateKind.ReplicaIdentity)) is null && HardStateStore.Load(state, log.Id) is null;
        if (!mayRestore
            || (topic.Id != MetadataPartition.TopicId && topic.AssignmentOf(log.Id.Index).ReassignmentId > voterSets.ReassignmentId))
        {
            return identity;
        }

        identity = identity with { HasVotingRights = true };
        var batch = new StateBatch();
        ReplicaIdentityStore.Put(batch, log.Id, identity);
        env.Logs.StoreState(batch, "voting rights of a partition's sole voter");
        return identity;
    }

    internal static RaftCore Start(
        ReplicaEnvironment env, PartitionLog log, ReplicaIdentity identity, IReadOnlyList<NodeId> voters, TopicInfo topic)
    {
        LogBounds bounds = log.Bounds;

        // A batch is committed as a whole, also if a trim has deleted only its first records.
        (Offset batchStart, Offset batchEnd) = log.BoundariesAround(bounds.LogStart);
        var highWatermark = Offset.Max(HardStateStore.LoadHighWatermark(env.Logs.State, log.Id), batchEnd);
        var recovered = new RecoveredReplica(StoredState(env, log), MarkersOf(log), bounds.LogStart, bounds.End, highWatermark)
        {
            BatchStart = batchStart,
            EpochInDoubt = StoredDoubt.Load(env.Logs.State, log.Id),
        };
        Epoch recorded = RecordedEpochOf(env.Peers, topic, log.Id.Index);
        var core = new RaftCore(ConfigOf(env, log.Id, identity, voters) with { RecordedEpoch = recorded }, recovered);
        core.CommitBeforeFsync(topic.Config.Durability == TopicDurability.Memory);
        return core;
    }

    /// <summary>See <see cref="RaftConfig.RecordedEpoch"/>.</summary>
    public static Epoch RecordedEpochOf(PeerRouter peers, TopicInfo topic, int index)
    {
        int ofCluster = peers.Nodes?.CurrentMembers?.Recovery.Epoch.Value ?? 0;
        int ofPartition = topic.LastRecoveryOf(index)?.Position.Epoch.Value ?? 0;
        return new Epoch(Math.Max(Math.Max(ofCluster, ofPartition), topic.Archive.RestoredPartition(index)?.Epoch ?? 0));
    }

    /// <summary>The log's epoch markers in the form that the core needs: the first is the one in effect where the files start.</summary>
    public static IReadOnlyList<EpochMarker> MarkersOf(PartitionLog log)
    {
        ImmutableArray<EpochMarker> markers = log.Epochs.Markers;
        if (markers.IsEmpty)
        {
            LogPosition start = log.Bounds.Start;
            return [new EpochMarker(start.Epoch, start.Offset)];
        }

        return markers[0].Start == Offset.Zero ? [new EpochMarker(Epoch.None, Offset.Zero), .. markers] : markers;
    }

    private static RaftConfig ConfigOf(ReplicaEnvironment env, PartitionId id, ReplicaIdentity identity, IReadOnlyList<NodeId> voters)
    {
        var config =
            new RaftConfig(env.Self.Id, identity.Directory, voters, identity.HasVotingRights) { ReassignmentId = identity.ReassignmentId };
        return env.Self.Settings.Cluster is not { } cluster ? config : config with
        {
            ElectionTicksMin = cluster.ElectionTicksMin,
            ElectionTicksMax = cluster.ElectionTicksMax,
            RecoveryEpoch = RecoveryMark.Load(env.Logs.State, RecoveryMark.KeyOf(id)).Epoch,
            EpochBumpTicks = 60_000 / cluster.TickMs,
            // A hash of partition and node.
            Seed = LeadershipsDigest.Of(new PartitionLeadership(id, new Epoch(env.Self.Id.Value))) ^ cluster.Seed,
        };
    }

    /// <summary>The stored hard state, or null. On a single node, one older than the log's last epoch counts as lost (R30).</summary>
    private static HardState? StoredState(ReplicaEnvironment env, PartitionLog log)
    {
        HardState? stored = HardStateStore.Load(env.Logs.State, log.Id);
        return env.Self.Settings.Cluster is null && stored?.Epoch < log.Epochs.Last ? null : stored;
    }
}

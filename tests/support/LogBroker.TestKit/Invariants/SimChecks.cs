using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>
/// Checks the invariants of docs/internals/replication.md against the internal state of all brokers, incrementally after every step. Throws
/// a <see cref="SimViolation"/> with the invariant's name. Not thread-safe.
/// </summary>
internal sealed class SimChecks(SimCluster cluster)
{
    private readonly Dictionary<PartitionId, SimPartition> _partitions = [];
    private readonly Dictionary<(NodeId, PartitionId), SimReplica> _replicas = [];
    private readonly HostedTopics?[] _hosted = new HostedTopics?[cluster.Nodes.Count + 1];
    private readonly List<SimReplica>[] _live = [.. Enumerable.Range(0, cluster.Nodes.Count + 1).Select(_ => new List<SimReplica>())];

    // Replicas that a node has closed and may be about to delete.
    private readonly List<SimReplica>[] _closed = [.. Enumerable.Range(0, cluster.Nodes.Count + 1).Select(_ => new List<SimReplica>())];

    public IEnumerable<SimPartition> Partitions => _partitions.Values;

    public SimMetadataChecks Metadata { get; } = new();

    /// <summary>Topics that the model leaves out, because an operator overrides their majority.</summary>
    public HashSet<string> UncheckedTopics { get; } = [];

    /// <summary>Replicas that were deleted while their topics still existed.</summary>
    public int ReplicasDeleted { get; private set; }

    /// <summary>
    /// Called when a node takes a step of a voter set change: it gained its vote, campaigns for the next epoch, appended or committed an
    /// epoch marker with other voters, or closed a replica. Runs at the end of the step, so it may only schedule events.
    /// </summary>
    public Action<SimNode>? StepOfChange { get; set; }

    public SimPartition? Find(TopicPartition name) => _partitions.Values.LastOrDefault(p => p.Name == name);

    public SimPartition? Find(PartitionId partition) => _partitions.GetValueOrDefault(partition);

    public SimReplica? Find(NodeId node, PartitionId partition) => _replicas.GetValueOrDefault((node, partition));

    /// <summary>True once any node has applied the deletion of the partition's topic, even one without a replica.</summary>
    public bool IsDeletionCommitted(SimPartition partition) => partition.IsDeleted || Metadata.DeletedTopics.Contains(partition.Id.Topic);

    /// <summary>All voters in a partition's last committed epoch marker; null if no node hosts it yet.</summary>
    public IReadOnlyList<NodeId>? VotersOf(PartitionId partition) => _partitions.GetValueOrDefault(partition)?.Voters.InForce.All.ToArray();

    /// <summary>See <see cref="SimElection"/>. Voters that were never changed can always elect the one with the longest log.</summary>
    public void RequireNotStuck(SimPartition partition)
    {
        if (partition.Voters.HasVoterSets)
        {
            SimElection.RequireNotStuck(partition, cluster.Nodes.Select(n => Find(n.Id, partition.Id)).OfType<SimReplica>());
        }
    }

    /// <summary>Checks the invariants after a step of a node.</summary>
    public void Observe(SimNode node, bool isWhole)
    {
        if (node.Running is not { } broker)
        {
            return;
        }

        HostedTopics hosted = broker.Hosted;
        if (!ReferenceEquals(hosted, _hosted[node.Id.Value]))
        {
            _hosted[node.Id.Value] = hosted;
            Take(node, hosted);
        }

        foreach (SimReplica replica in _live[node.Id.Value])
        {
            if (replica.Observe(isWhole))
            {
                RequireCommittedIsDurable(replica.Partition);
            }
        }

        if (isWhole && broker.Cluster.MetadataIfBootstrapped is { } metadata)
        {
            Metadata.Observe(node.Id, metadata);
        }

        if (isWhole && _closed[node.Id.Value] is { Count: > 0 } closed)
        {
            _ = closed.RemoveAll(r => r.Live is not null || r.IsExempt || r.Partition.IsDeleted || TakeDeletion(r, hosted));
        }
    }

    /// <summary>Records that the node's process died. Its disk is checked at its next start.</summary>
    public void Died(SimNode node, bool isInStep)
    {
        _hosted[node.Id.Value] = null;
        foreach (SimReplica replica in _live[node.Id.Value])
        {
            replica.Died(isInStep);
        }

        _closed[node.Id.Value].AddRange(_live[node.Id.Value]);
        _live[node.Id.Value].Clear();
    }

    /// <summary>Exempts a node that lost its disk or its hard state from the checks until it is readmitted.</summary>
    public void Exempt(NodeId node)
    {
        foreach (((NodeId at, _), SimReplica replica) in _replicas)
        {
            if (at == node)
            {
                replica.IsExempt = true;
            }
        }
    }

    /// <summary>Describes a remaining difference between replicas; null when all have the same log end.</summary>
    public string? WhyNotConverged()
    {
        foreach (SimPartition partition in _partitions.Values)
        {
            SimReplica[] replicas = [.. cluster.VotersOf(partition.Id).Select(v => Find(v, partition.Id)).OfType<SimReplica>()];
            SimReplica[] live = [.. replicas.Where(r => r.Live is not null)];
            bool isKnown = cluster.Nodes.Any(n => n.Broker?.Topics.Find(partition.Id.Topic) is not null);
            if (partition.IsDeleted || !isKnown)
            {
                if (live.Length > 0)
                {
                    return $"{partition.Name} was deleted and has {live.Length} replicas";
                }

                continue;
            }

            if (live.Length < cluster.VotersOf(partition.Id).Count)
            {
                return $"{partition.Name} has {live.Length} replicas";
            }

            if (!live.Any(r => r.Live!.Core.Role == RaftRole.Leader && r.Live.View.Serves))
            {
                return $"{partition.Name} has no leader that serves";
            }

            if (live.FirstOrDefault(r => !r.Live!.Core.HasVotingRights) is { } wiped)
            {
                return $"{partition.Name} has a replica without a vote, at {wiped.Position}";
            }

            SimReplica? behind = live.FirstOrDefault(
                r => r.Position != live[0].Position || r.HighWatermark != r.Position.Offset || r.Live!.Log.CloseReason is not null);
            if (behind is not null)
            {
                string places = string.Join(", ", live.Select(r => $"{r.Position} hw {r.HighWatermark} {r.Live!.Log.CloseReason}"));
                return $"{partition.Name} is at {places}";
            }

            if (partition.IsAtRisk)
            {
                return $"{partition.Name} has no leader yet who knows what is left after a power cut";
            }

            if (live.Any(r => r.LogStart != live[0].LogStart))
            {
                return $"{partition.Name} begins at {string.Join(", ", live.Select(r => r.LogStart))}";
            }
        }

        return null;
    }

    private void Take(SimNode node, HostedTopics hosted)
    {
        List<SimReplica> live = _live[node.Id.Value];
        foreach (SimReplica gone in live.Where(r => !hosted.Replicas.Contains(r.Live)).ToArray())
        {
            gone.ObserveLastCommit();
            gone.Died(isInStep: false);
            if (!hosted.Topics.Any(t => t.Info.Id == gone.Partition.Id.Topic))
            {
                gone.Partition.AllowLoss(SimLossRule.Deletion, "its topic is deleted");
                gone.Partition.IsDeleted = true;
            }

            live.Remove(gone);
            _closed[node.Id.Value].Add(gone);
            StepOfChange?.Invoke(node);
        }

        foreach (PartitionReplica replica in hosted.Replicas)
        {
            if (live.Exists(r => r.Live == replica) || UncheckedTopics.Contains(replica.Topic.Name))
            {
                continue;
            }

            if (!_partitions.TryGetValue(replica.Id, out SimPartition? partition))
            {
                bool isDurable = replica.Topic.Config.Durability != TopicDurability.Memory;
                NodeId[] forming = [.. replica.Topic.VotersOf(replica.Index).Select(v => v.Node).DefaultIfEmpty(node.Id)];
                partition = new SimPartition(
                    replica.Id, replica.Name, isDurable, forming, cluster.AllowedLosses, replica.Topic.Config.IsCompacted);
                _partitions.Add(replica.Id, partition);
            }

            if (!_replicas.TryGetValue((node.Id, replica.Id), out SimReplica? known))
            {
                known = new SimReplica(cluster, node, partition);
                _replicas.Add((node.Id, replica.Id), known);
            }

            _ = TakeDeletion(known, hosted);
            known.Started(replica);
            live.Add(known);
            RequireCommittedIsDurable(partition);
        }
    }

    /// <summary>True when a replica was deleted and its topic still exists.</summary>
    private bool TakeDeletion(SimReplica replica, HostedTopics hosted)
    {
        bool isDeleted = hosted.Catalog.Find(replica.Partition.Id.Topic) is not null && replica.TakeDeletion();
        ReplicasDeleted += isDeleted ? 1 : 0;
        return isDeleted;
    }

    /// <summary>The bit mask of the voters whose replicas satisfy a predicate.</summary>
    private uint Those<T>(SimPartition partition, VoterSets voterSets, T fact, Func<SimReplica, T, bool> holds)
    {
        uint those = 0;
        for (int i = 0; i < voterSets.Voters.Count + voterSets.Next.Count; i++)
        {
            NodeId voter = i < voterSets.Voters.Count ? voterSets.Voters[i] : voterSets.Next[i - voterSets.Voters.Count];
            those |= Find(voter, partition.Id) is { } replica && holds(replica, fact) ? 1u << voter.Value : 0;
        }

        return those;
    }

    /// <summary>
    /// Everything committed must be durable on a majority of each voter set of the last committed epoch marker. A replica that lost its
    /// disk and cannot vote yet is exempt.
    /// </summary>
    private void RequireCommittedIsDurable(SimPartition partition)
    {
        if (partition.IsDeleted || partition.Committed.Position == LogPosition.Zero)
        {
            return;
        }

        if (!partition.IsDurable)
        {
            RequireCommittedIsHeld(partition);
        }

        (LogPosition Position, ulong Chain) due = partition.IsDurable ? partition.Committed : partition.Settled;
        VoterSets voterSets = partition.Voters.InForce;
        uint holding = Those(partition, voterSets, due, static (replica, prefix) => replica.HoldsDurably(prefix));
        if (!SimVoters.IsMajority(holding, voterSets))
        {
            string nodes = string.Join(',', voterSets.All.Where(n => (holding & (1u << n.Value)) != 0));
            throw new SimViolation("CommittedIsDurable", $"{partition.Name}: {due.Position} is durable on {{{nodes}}} of {voterSets} only");
        }
    }

    /// <summary>
    /// With durability=memory, a majority must hold everything committed at least in memory, unless a power cut erased it. Records left on
    /// a minority may be lost until a majority holds them again under one leader.
    /// </summary>
    private void RequireCommittedIsHeld(SimPartition partition)
    {
        VoterSets voterSets = partition.Voters.InForce;
        bool IsOfMajority(Func<SimReplica, bool> holds) =>
            SimVoters.IsMajority(Those(partition, voterSets, holds, static (replica, test) => test(replica)), voterSets);
        SimLogModel?[] LogsOf(IReadOnlyList<NodeId> list) =>
            [.. list.Select(v => Find(v, partition.Id)).OfType<SimReplica>().Select(r => r.HasNoVote ? null : r.Log)];
        (LogPosition Position, ulong Chain) due = partition.Demanded;
        if (!IsOfMajority(r => r.HoldsInMemory(due)))
        {
            if (!IsOfMajority(r => r.HoldsInMemory(due) || r.LostWithPower(due)))
            {
                throw new SimViolation(
                    "CommittedIsHeld", $"{partition.Name}: {due.Position} is on a minority, and no power cut took it from the others");
            }

            partition.AllowLoss(SimLossRule.MemoryDurability, "a power cut has left committed records on a minority");
            partition.Risk(voterSets.IsJoint ? [LogsOf(voterSets.Voters), LogsOf(voterSets.Next)] : [LogsOf(voterSets.Voters)]);
            (long was, long left) = (due.Position.Offset.Value, partition.Demanded.Position.Offset.Value);
            cluster.Trace.Note("at risk", 0, was, left, text: partition.Name.Topic);
        }

        Epoch epoch = partition.Committed.Position.Epoch;
        bool HasAll(SimReplica replica) => replica.Epoch == epoch && !replica.HasNoVote && replica.HoldsInMemory(partition.Committed);
        if (partition.IsAtRisk && IsOfMajority(HasAll))
        {
            partition.Regain(epoch);
        }
    }
}

using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Completes reassignments on the controller: commits, in batches, the completions that leaders report (rule R39 in
/// docs/internals/replication.md), and then the changes that follow from them (<see cref="NodeChanges.FollowUp"/>). Everything is either in
/// the metadata or reported again, so a new controller needs no state from the old one, and failed work is dropped. Thread-safe; one task
/// runs at a time.
/// </summary>
public sealed class MoveCompletions(LocalNode self, PeerRouter peers, IBrokerThreads threads, ClusterView cluster, Controller controller)
{
    /// <summary>Few enough to fit the smallest metadata log segment, however long their replica lists are.</summary>
    private const int BatchRecordsMax = 200;

    private readonly Lock _lock = new();
    private Dictionary<PartitionId, ReplicaAssignment> _reported = [];
    private bool _isWorking;

    // The state that the last follow-up saw.
    private long _followedUpTo;
    private long _followedChangeAt = VoterSets.NoReassignment;

    private bool IsFollowUpDue
    {
        get
        {
            var members = cluster.MemberList;
            return members.ChangedAt != Volatile.Read(ref _followedChangeAt)
                || (members.Leaving.Count > 0 && cluster.AppliedOffset.Value != Volatile.Read(ref _followedUpTo));
        }
    }

    /// <summary>Handles completions reported by a leader. Ignored unless this node is the controller.</summary>
    public void OnReported(IReadOnlyList<ReportedVoters> completions)
    {
        if (!cluster.IsController)
        {
            return;
        }

        lock (_lock)
        {
            foreach ((PartitionId partition, SettledVoters settled) in completions)
            {
                if (!_reported.TryGetValue(partition, out ReplicaAssignment? known) || known.ReassignmentId < settled.Voters.ReassignmentId)
                {
                    _reported[partition] = settled.Voters;
                }
            }
        }

        Tick();
    }

    internal void Tick()
    {
        lock (_lock)
        {
            if (_isWorking || !cluster.IsController || (_reported.Count == 0 && !IsFollowUpDue))
            {
                return;
            }

            _isWorking = true;
        }

        threads.Start(Work);
    }

    /// <summary>The record for a reported completion; null unless it matches a pending reassignment.</summary>
    internal static MetadataRecord? RecordOf(MetadataState state, PartitionId id, ReplicaAssignment reported) =>
        state.Find(id)?.Assignments.Pending.FirstOrDefault(w => w.ReassignmentId == reported.ReassignmentId) is { } target
            && target.Nodes.ToHashSet().SetEquals(reported.Nodes)
            ? new MetadataRecord.MoveCompleted(id, target.Nodes, target.ReassignmentId)
            : null;

    private async Task Work()
    {
        try
        {
            _ = await controller.RunReconciled<bool>(
                CancellationToken.None, async () => (await CommitCompleted() ?? await FollowUp()) is { } error ? error : true);
        }
        finally
        {
            lock (_lock)
            {
                _isWorking = false;
            }
        }
    }

    private Task<BrokerError?> CommitCompleted()
    {
        Dictionary<PartitionId, ReplicaAssignment> reported;
        lock (_lock)
        {
            reported = _reported;
            _reported = [];
        }

        return Commit([.. reported.Select(t => RecordOf(cluster.Metadata.State, t.Key, t.Value)).OfType<MetadataRecord>()]);
    }

    private async Task<BrokerError?> FollowUp()
    {
        if (!IsFollowUpDue)
        {
            return null;
        }

        long upTo = cluster.AppliedOffset.Value;
        ClusterMap map = ClusterMap.Of(self, peers, cluster);
        BrokerError? error = await Commit(NodeChanges.FollowUp(map).Records(map));
        if (error is null)
        {
            Volatile.Write(ref _followedUpTo, upTo);
            Volatile.Write(ref _followedChangeAt, map.Members.ChangedAt);
        }

        return error;
    }

    private async Task<BrokerError?> Commit(IReadOnlyList<MetadataRecord> records)
    {
        MetadataRecord[][] batches = [.. records.Chunk(BatchRecordsMax)];
        foreach (MetadataRecord[] batch in batches)
        {
            // Reconciling scans all partitions of a topic, so do it only after the last batch.
            if (await (batch == batches[^1] ? controller.CommitAndHost(batch) : controller.Commit(batch)) is { } error)
            {
                return error;
            }

            MoveLog.Committed(self.Log, cluster.Metadata.State, batch);
        }

        return null;
    }
}

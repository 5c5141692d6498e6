using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Completes reassignments on the controller: commits, in batches, the completions that leaders report (R39), and then their consequences
/// (<see cref="NodeChanges.FollowUp"/>). Everything is either in the metadata or reported again, so a new controller needs no state from
/// the old one, and failed work is dropped. Thread-safe; one task runs at a time.
/// </summary>
internal sealed class MoveEndings(ReplicaEnvironment env, IBrokerThreads threads, ClusterView cluster, Controller controller)
{
    /// <summary>Few enough to fit the smallest metadata log segment, however long their replica lists are.</summary>
    private const int BatchRecordsMax = 200;

    private readonly Lock _lock = new();
    private Dictionary<PartitionId, VoterWish> _told = [];
    private bool _isWorking;

    // The state that the last follow-up saw.
    private long _followedUpTo;
    private long _followedChangeAt = VoterLists.NoChange;

    private bool IsFollowUpDue => cluster.MemberList is var members && (members.ChangedAt != Volatile.Read(ref _followedChangeAt)
        || (members.Leaving.Count > 0 && cluster.HostedUpTo.Value != Volatile.Read(ref _followedUpTo)));

    /// <summary>Handles completions reported by a leader. Ignored unless this node is the controller.</summary>
    public void Take(IReadOnlyList<ToldVoters> outcomes)
    {
        if (!cluster.IsController)
        {
            return;
        }

        lock (_lock)
        {
            foreach ((PartitionId partition, SettledVoters settled) in outcomes)
            {
                if (!_told.TryGetValue(partition, out VoterWish? known) || known.Change < settled.Voters.Change)
                {
                    _told[partition] = settled.Voters;
                }
            }
        }

        Tick();
    }

    public void Tick()
    {
        lock (_lock)
        {
            if (_isWorking || !cluster.IsController || (_told.Count == 0 && !IsFollowUpDue))
            {
                return;
            }

            _isWorking = true;
        }

        threads.Start(Work);
    }

    /// <summary>The record for a reported completion; null unless it matches a pending reassignment.</summary>
    internal static MetadataRecord? RecordOf(MetadataState state, PartitionId id, VoterWish told) =>
        state.Find(id)?.Wishes.Open.FirstOrDefault(w => w.Change == told.Change) is { } wish && wish.Nodes.ToHashSet().SetEquals(told.Nodes)
            ? new MetadataRecord.MoveEnded(id, wish.Nodes, wish.Change)
            : null;

    private async Task Work()
    {
        try
        {
            _ = await controller.RunOnView<bool>(
                CancellationToken.None, async () => (await CommitOutcomes() ?? await FollowUp()) is { } error ? error : true);
        }
        finally
        {
            lock (_lock)
            {
                _isWorking = false;
            }
        }
    }

    private Task<BrokerError?> CommitOutcomes()
    {
        Dictionary<PartitionId, VoterWish> told;
        lock (_lock)
        {
            (told, _told) = (_told, []);
        }

        return Commit([.. told.Select(t => RecordOf(cluster.Metadata.State, t.Key, t.Value)).OfType<MetadataRecord>()]);
    }

    private async Task<BrokerError?> FollowUp()
    {
        if (!IsFollowUpDue)
        {
            return null;
        }

        long upTo = cluster.HostedUpTo.Value;
        ClusterMap map = ClusterMap.Of(env, cluster);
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

            MoveLog.Committed(env.Log, cluster.Metadata.State, batch);
        }

        return null;
    }
}

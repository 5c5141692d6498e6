using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Ends moves, on the controller: commits the outcomes that leaders tell (R39), many in one batch, and then what follows from them
/// (<see cref="NodeChanges.FollowUp"/>). All of it can be read from the metadata or is told again, so a new controller needs nothing of the
/// old one, and what fails is simply dropped. Thread-safe; one piece of work runs at a time.
/// </summary>
internal sealed class MoveEndings(ReplicaEnvironment env, IBrokerThreads threads, ClusterView cluster, Controller controller)
{
    /// <summary>Records in one batch: few enough for the smallest segments of the metadata log, whatever their lists.</summary>
    private const int BatchRecordsMax = 200;

    private readonly Lock _lock = new();
    private Dictionary<PartitionId, VoterWish> _told = [];
    private bool _isWorking;

    // What the last follow-up has seen.
    private long _followedUpTo;
    private long _followedChangeAt = VoterLists.NoChange;

    private bool IsFollowUpDue => cluster.MemberList is var members && (members.ChangedAt != Volatile.Read(ref _followedChangeAt)
        || (members.Leaving.Count > 0 && cluster.HostedUpTo.Value != Volatile.Read(ref _followedUpTo)));

    /// <summary>A leader tells outcomes; on any other node than the controller they count for nothing.</summary>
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

    /// <summary>Begins work when there is some.</summary>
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

    /// <summary>The record of an outcome; null unless it fulfils a wish that is open.</summary>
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
            // Hosting looks at all partitions of a topic: once is enough.
            if (await (batch == batches[^1] ? controller.CommitAndHost(batch) : controller.Commit(batch)) is { } error)
            {
                return error;
            }

            MoveLog.Committed(env.Log, cluster.Metadata.State, batch);
        }

        return null;
    }
}

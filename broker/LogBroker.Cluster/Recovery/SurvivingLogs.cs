using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryReport = LogBroker.Protocol.Peer.V1.RecoveryReport;
using RecoveryRequest = LogBroker.Protocol.Peer.V1.RecoveryRequest;

namespace LogBroker.Cluster;

/// <summary>A recovery from a lost majority cannot continue yet, and will be retried. The message says why.</summary>
internal sealed class RecoveryException(string message) : Exception(message);

/// <summary>Reads and writes a node's logs during a recovery, while no replica is open. Opens a log for each use, then closes it.</summary>
internal sealed class SurvivingLogs
{
    private readonly LocalNode _self;
    private readonly LogEnvironment _logs;
    private readonly DataDirectory _directory;
    private readonly ReplicaLogs _replicaLogs;
    private readonly Dictionary<PartitionId, string> _paths = [];
    private readonly MetadataReplay _replay;

    /// <summary>Reads the node's metadata log up to an offset, committed or not, and finds the partition of each directory.</summary>
    /// <param name="self">The node.</param>
    /// <param name="logs">Its disk and state store.</param>
    /// <param name="directory">Its data directory.</param>
    /// <param name="metadataLimit">That offset.</param>
    /// <param name="decided">The partitions of the decision, if there is one.</param>
    public SurvivingLogs(
        LocalNode self, LogEnvironment logs, DataDirectory directory, Offset metadataLimit, IEnumerable<PartitionId> decided)
    {
        _self = self;
        _logs = logs;
        _directory = directory;
        _replicaLogs = new ReplicaLogs(self, logs, directory);
        _replay = NewReplay();
        ReadMetadata(metadataLimit);

        // The state store may know replicas whose record this metadata log has lost; another survivor may have that record.
        ILookup<(string, int), PartitionId> stored = _logs.State.Scan(StateKey.OfPartitions())
            .Where(entry => StateKey.KindOf(entry.Key) == StateKind.HardState)
            .Select(entry => StateKey.PartitionOf(entry.Key))
            .Union(decided)
            .ToLookup(id => (id.Topic.Short, id.Index));
        var known = Metadata.Partitions.ToDictionary(p => directory.PathOf(p.Topic.Name, p.Topic.Id, p.Index), p => p.Id);
        foreach (PartitionDirectory found in directory.ListPartitions())
        {
            PartitionId[] ids = known.TryGetValue(found.Path, out PartitionId id) ? [id] : [.. stored[(found.ShortTopicId, found.Index)]];
            bool isIdentified = ids.Length == 1 && _paths.TryAdd(ids[0], found.Path);
            Directories.Add((found, isIdentified ? ids[0] : null));
        }
    }

    public MetadataState Metadata => _replay.State;

    /// <summary>All partition directories, each with its partition's id if that is known.</summary>
    public List<(PartitionDirectory Directory, PartitionId? Id)> Directories { get; } = [];

    public static void ThrowIfError(BrokerError? error)
    {
        if (error is not null)
        {
            throw new RecoveryException(error.Message);
        }
    }

    /// <summary>Makes a report name the partitions and the deleted topics of this metadata. Its replicas stay.</summary>
    public static void Describe(RecoveryReport report, MetadataState metadata)
    {
        report.DeletedTopics.Clear();
        report.DeletedTopics.Add(metadata.Deleted.Keys.Select(id => id.Value.ToBytes()));
        HashSet<PartitionId> reported = [.. report.Partitions.Select(entry => entry.Partition())];
        report.Partitions.Add(metadata.Partitions.Select(partition => partition.Id).Where(id => !reported.Contains(id)).Select(EntryOf));
        foreach (RecoveryReport.Types.Partition entry in report.Partitions)
        {
            entry.IsKnown = metadata.Find(entry.Partition()) is not null;
        }
    }

    /// <summary>Begins with the state before the first metadata record.</summary>
    public MetadataReplay NewReplay() => MetadataReplay.Begin(_self.Settings, _directory.Meta.BootstrapVoters);

    public RecoveryReport Report(RecoveryRequest request, Epoch epochMin)
    {
        var report = new RecoveryReport { Request = request, Epoch = epochMin.Value, SupportsStore = true }; // 0.6.0 demands it
        foreach (PartitionId id in Metadata.Partitions.Select(p => p.Id).Union(_paths.Keys))
        {
            RecoveryReport.Types.Partition entry = EntryOf(id);
            if (_paths.ContainsKey(id))
            {
                WithLog(id, (log, identity) => entry.Replica = ReplicaOf(log, identity));
            }

            int greatestEpoch = Math.Max(entry.Replica?.Epoch ?? 0, HardStateStore.Load(_logs.State, id)?.Epoch.Value ?? 0);
            entry.RecoveryEpoch = Metadata.Topic(id.Topic)?.LastRecoveryOf(id.Index)?.Position.Epoch.Value ?? 0;
            report.Epoch = Math.Max(report.Epoch, Math.Max(greatestEpoch, entry.RecoveryEpoch));
            report.Partitions.Add(entry);
        }

        Describe(report, Metadata);
        return report;
    }

    /// <summary>An offset before which a replica's records are known to be committed.</summary>
    public Offset CommittedEndOf(PartitionId id) => HardStateStore.LoadHighWatermark(_logs.State, id);

    /// <summary>Opens a log, or creates an empty one. Anything that <paramref name="use"/> appends is durable on return.</summary>
    public void WithLog(PartitionId id, Action<PartitionLog, ReplicaIdentity> use)
    {
        using PartitionLog log = Open(id, out ReplicaIdentity identity);
        use(log, identity);
        log.Close(syncState: false);
    }

    /// <summary>The same for a use that waits.</summary>
    public async Task WithLog(PartitionId id, Func<PartitionLog, Task> use)
    {
        using PartitionLog log = Open(id, out _);
        await use(log);
        log.Close(syncState: false);
    }

    /// <summary>Moves a partition's files aside, once in each recovery. Returns their new path, or null if none were moved.</summary>
    public string? MoveAside(PartitionId id, Epoch recovery)
    {
        int index = Directories.FindIndex(found => found.Id == id);
        if (index < 0 || _directory.WasMovedAside(Directories[index].Directory, recovery))
        {
            return null;
        }

        string kept = _directory.MoveAside(Directories[index].Directory, id, _logs.State, recovery);
        Directories.RemoveAt(index);
        _paths.Remove(id);
        return kept;
    }

    public TopicPartition NameOf(PartitionId id) => new(Metadata.Topic(id.Topic)?.Name ?? id.Topic.ToString(), id.Index);

    private static RecoveryReport.Types.Partition EntryOf(PartitionId id) => new() { TopicId = id.Topic.Value.ToBytes(), Index = id.Index };

    private static string DamageMessage(CloseReason reason, string path) => reason is not LogDamage
        ? reason.ToString()
        : $"{reason}. This may be the last copy, so it was not changed. Stop the node, repair {path} or move it out of the data "
            + "directory (docs/operations/recovery.md), and start the node again";

    /// <summary>
    /// A log that was reset and has not copied its whole snapshot yet holds no metadata. It is set aside, so that it is not chosen for its
    /// position (R52 in docs/internals/replication.md).
    /// </summary>
    private void ReadMetadata(Offset limit)
    {
        string? withoutSnapshot = null;
        WithLog(MetadataPartition.PartitionId, (log, _) =>
        {
            log.RaiseHighWatermark(log.Bounds.End); // only to make the whole log readable; not stored
            ThrowIfError(_replay.Apply(log, Offset.Min(limit, log.Bounds.End)));
            withoutSnapshot = _replay.Applied < log.Bounds.LogStart ? log.Directory : null;
        });
        if (withoutSnapshot is not null)
        {
            _replicaLogs.Of(MetadataPartition.PartitionId, withoutSnapshot, Metadata.MetadataTopic.Config).SetAside();
        }
    }

    private PartitionLog Open(PartitionId id, out ReplicaIdentity identity)
    {
        TopicInfo? topic = Metadata.Topic(id.Topic);
        string path = _paths.GetValueOrDefault(id)
            ?? _directory.CreatePartition(topic?.Name ?? throw new RecoveryException($"the files of {id} are gone"), id.Topic, id.Index);
        identity = ReplicaIdentityStore.Load(_logs.State, id, _self.Id, _self.ReplicaDirectory, BootstrapVoters(id));
        LogOpening opening = _replicaLogs.OpenLastCopy(id, path, topic?.Config ?? Metadata.Defaults.Values.Topic, ref identity);
        PartitionLog log = opening.Log ?? throw new RecoveryException(DamageMessage(opening.CloseReason!, path));
        log.MayUseHeadroom = true;
        return log;
    }

    private IReadOnlyList<BootstrapVoter> BootstrapVoters(PartitionId id) => Metadata.Topic(id.Topic)?.VotersOf(id.Index) ?? [];

    private RecoveryReport.Types.Replica ReplicaOf(PartitionLog log, ReplicaIdentity identity)
    {
        VoterSets sets = log.Epochs.LastVoters ?? VoterSets.Of([.. BootstrapVoters(log.Id).Select(voter => voter.Node)]);
        return new RecoveryReport.Types.Replica
        {
            Epoch = ReplicaRecovery.MarkersOf(log)[^1].Epoch.Value,
            End = log.Bounds.End.Value,
            DeletedBefore = _replicaLogs.Of(log.Id, log.Directory, log.Config).LoadDeletedBefore().Value,
            KnownEpoch = _replicaLogs.StoredEpochOf(log.Id)?.Value ?? 0,
            Unapplied = StoredChosenLog.Find(_logs.State, log.Id),
            HasVote = _replicaLogs.HasFullVote(log.Id, identity, log.Epochs.Last, sets),
            CommitsBeforeFsync = Metadata.Topic(log.Id.Topic)?.Config.Durability == TopicDurability.Memory,
            Voters = { sets.Voters.Select(voter => voter.Value) },
            NextVoters = { sets.Next.Select(voter => voter.Value) },
        };
    }
}

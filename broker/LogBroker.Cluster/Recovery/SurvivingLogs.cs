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
    private readonly PartitionOpener _opener;
    private readonly Dictionary<PartitionId, string> _paths = [];

    /// <summary>Reads the node's metadata log up to an offset, committed or not, and finds the partition of each directory.</summary>
    public SurvivingLogs(LocalNode self, LogEnvironment logs, DataDirectory directory, PartitionOpener opener, Offset metadataLimit)
    {
        (_self, _logs, _directory, _opener) = (self, logs, directory, opener);
        Metadata = new MetadataState(
            self.Settings.TopicDefaults, MetadataPartition.TopicWith(self.Settings.MetadataSegmentBytes, directory.Meta.FormedWith));
        WithLog(MetadataPartition.PartitionId, (log, _) =>
        {
            log.RaiseHighWatermark(log.Bounds.End); // only to make the whole log readable; not stored
            Offset from = log.Bounds.LogStart;
            ThrowIfError(MetadataReplay.Apply(Metadata, log, ref from, Offset.Min(metadataLimit, log.Bounds.End), ClusterFeatureName.All));
        });

        // The state store may know replicas whose record this metadata log has lost; another survivor may have that record.
        ILookup<(string, int), PartitionId> stored = _logs.State.Scan(StateKey.OfPartitions())
            .Where(entry => StateKey.KindOf(entry.Key) == StateKind.HardState)
            .Select(entry => StateKey.PartitionOf(entry.Key))
            .ToLookup(id => (id.Topic.Short, id.Index));
        var known = Metadata.Partitions.ToDictionary(p => directory.PathOf(p.Topic.Name, p.Topic.Id, p.Index), p => p.Id);
        foreach (PartitionDirectory found in directory.ListPartitions())
        {
            PartitionId[] ids = known.TryGetValue(found.Path, out PartitionId id) ? [id] : [.. stored[(found.ShortTopicId, found.Index)]];
            bool isIdentified = ids.Length == 1 && _paths.TryAdd(ids[0], found.Path);
            Directories.Add((found, isIdentified ? ids[0] : null));
        }
    }

    public MetadataState Metadata { get; }

    /// <summary>All partition directories, each with its partition's id if that is known.</summary>
    public List<(PartitionDirectory Directory, PartitionId? Id)> Directories { get; } = [];

    public static void ThrowIfError(BrokerError? error)
    {
        if (error is not null)
        {
            throw new RecoveryException(error.Message);
        }
    }

    public RecoveryReport Report(RecoveryRequest request, Epoch epochMin)
    {
        var report = new RecoveryReport { Request = request, Epoch = epochMin.Value };
        report.DeletedTopics.Add(Metadata.Deleted.Keys.Select(id => id.Value.ToBytes()));
        foreach (PartitionId id in Metadata.Partitions.Select(p => p.Id).Union(_paths.Keys))
        {
            var entry = new RecoveryReport.Types.Partition
            {
                TopicId = id.Topic.Value.ToBytes(),
                Index = id.Index,
                IsKnown = Metadata.Find(id) is not null,
            };
            if (_paths.ContainsKey(id))
            {
                WithLog(id, (log, identity) => entry.Replica = ReplicaOf(log, identity));
            }

            int greatestEpoch = Math.Max(entry.Replica?.Epoch ?? 0, HardStateStore.Load(_logs.State, id)?.Epoch.Value ?? 0);
            report.Epoch = Math.Max(report.Epoch, greatestEpoch);
            report.Partitions.Add(entry);
        }

        return report;
    }

    /// <summary>Opens a log, or creates an empty one. Anything that <paramref name="use"/> appends is durable on return.</summary>
    public void WithLog(PartitionId id, Action<PartitionLog, ReplicaIdentity> use)
    {
        TopicInfo? topic = Metadata.Topic(id.Topic);
        string path = _paths.GetValueOrDefault(id)
            ?? _directory.CreatePartition(topic?.Name ?? throw new RecoveryException($"the files of {id} are gone"), id.Topic, id.Index);
        ReplicaIdentity identity = ReplicaIdentityStore.Load(_logs.State, id, _self.Id, _self.ReplicaDirectory, BootstrapVoters(id));
        LogOpening opening = _opener.OpenLastCopy(topic?.Config ?? _self.Settings.TopicDefaults, id, path, NameOf(id), ref identity);
        using PartitionLog log = opening.Log ?? throw new RecoveryException(DamageMessage(opening.Damage!, path));
        log.MayUseHeadroom = true;
        use(log, identity);
        log.Close(syncState: false);
    }

    public TopicPartition NameOf(PartitionId id) => new(Metadata.Topic(id.Topic)?.Name ?? id.Topic.ToString(), id.Index);

    private static string DamageMessage(LogDamage damage, string path) => damage.IsTransient
        ? damage.ToString()
        : $"{damage}. This may be the last copy, so it was not changed. Stop the node, repair {path} or move it out of the data "
            + "directory (docs/operations/recovery.md), and start the node again";

    private IReadOnlyList<FormedVoter> BootstrapVoters(PartitionId id) => Metadata.Topic(id.Topic)?.VotersOf(id.Index) ?? [];

    private RecoveryReport.Types.Replica ReplicaOf(PartitionLog log, ReplicaIdentity identity)
    {
        VoterLists sets = log.Epochs.LastVoters ?? VoterLists.Of([.. BootstrapVoters(log.Id).Select(voter => voter.Node)]);
        return new RecoveryReport.Types.Replica
        {
            Epoch = ReplicaRecovery.MarkersOf(log)[^1].Epoch.Value,
            End = log.Bounds.End.Value,
            HasVote = identity.HasVotingRights,
            Voters = { sets.Voters.Select(voter => voter.Value) },
            NextVoters = { sets.Next.Select(voter => voter.Value) },
        };
    }
}

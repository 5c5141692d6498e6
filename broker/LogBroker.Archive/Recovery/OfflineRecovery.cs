using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryRequest = LogBroker.Protocol.Peer.V1.RecoveryRequest;

namespace LogBroker.Archive;

/// <summary>
/// The operator's side of a recovery from a lost majority. It works on the data directory of a stopped surviving node. It needs no state
/// store: it reads the metadata log and the end of every other log, and writes a request that the next start carries out (R45).
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
/// <param name="disk">The file system.</param>
/// <param name="path">The data directory.</param>
public sealed class OfflineRecovery(IDisk disk, string path)
{
    /// <inheritdoc cref="ClusterSettings.SupportedFeatures"/>
    public IReadOnlyList<ClusterFeature> SupportedFeatures { get; init; } = ClusterFeature.All;

    /// <summary>Shows what a recovery would do. Changes nothing.</summary>
    /// <param name="lost">The nodes whose data is gone.</param>
    /// <param name="survivors">The nodes that take part; null for all other members that the directory knows.</param>
    /// <param name="cancellation">Cancels the scan.</param>
    public Result<RecoveryPreview> Preview(IReadOnlyList<NodeId> lost, IReadOnlyList<NodeId>? survivors, CancellationToken cancellation)
    {
        Result<MetaFile> read = ReadMeta();
        if (!read.IsOk)
        {
            return read.Error;
        }

        MetaFile meta = read.Value;
        if (meta.IsSingleNode || !meta.IsBootstrapped)
        {
            return Invalid($"{path} does not belong to a cluster, so it has no majority to lose: start the node as it is");
        }

        Dictionary<TopicPartition, string> files = ListFiles();
        Result<MetadataState> replayed = Replay(meta, files);
        if (!replayed.IsOk)
        {
            return replayed.Error;
        }

        MetadataState metadata = replayed.Value;
        NodeId[] members = [.. (MembersFile.Read(disk, path, meta, out _)?.Members ?? metadata.Members.Members).Select(m => m.Node)];
        NodeId[] staying = [.. (survivors ?? members.Except(lost)).Distinct().OrderBy(node => node.Value)];
        if (ValidateNodes(meta.NodeId, lost, staying, survivors is null ? members : null) is { } refusal)
        {
            return refusal;
        }

        var partitions = new List<PartitionPreview>();
        foreach (PartitionInfo partition in metadata.Partitions)
        {
            cancellation.ThrowIfCancellationRequested();
            LogTail? tail = files.Remove(DirectoryOf(partition), out string? found) ? LogTail.Read(disk, found) : null;
            partitions.Add(PreviewOf(partition, tail, staying));
        }

        foreach ((TopicPartition name, string found) in files)
        {
            LogTail tail = LogTail.Read(disk, found);
            partitions.Add(new PartitionPreview(name, [], tail.End, tail.LastTimestampMs, RecoveryOutlook.Unknown));
        }

        return new RecoveryPreview(meta.NodeId, staying, partitions) { Cluster = meta.ClusterId, Metadata = metadata };
    }

    /// <summary>Stores a recovery request for the next start. An existing request is replaced only if it names other survivors.</summary>
    /// <param name="preview">The plan.</param>
    /// <param name="id">A random id for the request.</param>
    /// <param name="withoutArchive">True to ignore the archive's store, and so not to wait for it.</param>
    public BrokerError? Request(RecoveryPreview preview, Guid id, bool withoutArchive = false)
    {
        using IDisposable? fileLock = DataDirectory.TryLock(disk, path);
        if (fileLock is null)
        {
            return Invalid($"a broker is using {path}: stop node {preview.Node} first");
        }

        if (ReadMeta().Error is { } unreadable)
        {
            return unreadable;
        }

        var files = new RecoveryFiles(disk, path);
        RecoveryRequest? before = files.ReadRequest();
        var request = new RecoveryRequest { Id = id.ToBytes(), Replaced = before?.Replaced + 1 ?? 0 };
        request.Survivors.Add(preview.Survivors.Select(node => node.Value));

        if (before is not null && before.Survivors.Equals(request.Survivors))
        {
            request = before;
        }

        // Always written, because an earlier run may have crashed before its fsync.
        request.WithoutArchive = withoutArchive;
        files.Write(request);
        return null;
    }

    /// <summary>True if these nodes are a majority of each voter set, so that one of them has every committed record.</summary>
    public static bool AreMajority<T>(IReadOnlyCollection<T> nodes, IReadOnlyCollection<T> voters, IReadOnlyCollection<T> nextVoters) =>
        2 * voters.Count(nodes.Contains) > voters.Count
        && (nextVoters.Count == 0 || 2 * nextVoters.Count(nodes.Contains) > nextVoters.Count);

    private static BrokerError? ValidateNodes(NodeId self, IReadOnlyList<NodeId> lost, NodeId[] survivors, NodeId[]? members)
    {
        if (lost.Contains(self) || !survivors.Contains(self))
        {
            return Invalid($"the directory belongs to node {self}, which is not among the survivors: use the directory of a survivor");
        }

        if (lost.Intersect(survivors).ToArray() is [var both, ..])
        {
            return Invalid($"node {both} is in --lost and in --survivors: name it in one of them");
        }

        if (members is not null && lost.Except(members).ToArray() is [var nonMember, ..])
        {
            return Invalid(
                $"--lost: node {nonMember} is not a member; the directory knows nodes {string.Join(',', members)}. If its list is out of "
                + "date, name all surviving nodes with --survivors");
        }

        return null;
    }

    private static PartitionPreview PreviewOf(PartitionInfo partition, LogTail? tail, NodeId[] survivors)
    {
        // Use the log's voters unless the metadata has a later reassignment.
        VoterSets sets = tail?.VoterSets is { } own && own.ReassignmentId >= partition.ReassignmentId ? own : VoterSets.Of(partition.Nodes);
        RecoveryOutlook outlook = RecoveryOutlook.Empty;
        if (AreMajority(survivors, sets.Voters, sets.Next))
        {
            outlook = RecoveryOutlook.Complete;
        }
        else if (tail is not null || survivors.Any(partition.Includes))
        {
            outlook = RecoveryOutlook.TailAtRisk;
        }

        return new PartitionPreview(partition.Name, [.. sets.All], tail?.End, tail?.LastTimestampMs ?? -1, outlook)
        {
            IsArchived = partition.Topic.Config.IsArchived,
        };
    }

    private static TopicPartition DirectoryOf(PartitionInfo partition) =>
        new(DataDirectory.NameOf(partition.Topic.Name, partition.Topic.Id), partition.Index);

    private static BrokerError Invalid(string message) => new(ErrorCode.InvalidArgument, message);

    private Result<MetaFile> ReadMeta() =>
        MetaFile.TryRead(disk, path) ?? Invalid($"{path} is not a data directory: it has no {MetaFile.FileName}");

    private Dictionary<TopicPartition, string> ListFiles() =>
        DataDirectory.ListPartitions(disk, path).ToDictionary(p => new TopicPartition(p.TopicDirectory, p.Index), p => p.Path);

    /// <summary>Applies the metadata log up to a gap or damage that no snapshot follows.</summary>
    private Result<MetadataState> Replay(MetaFile meta, Dictionary<TopicPartition, string> files)
    {
        var replay = MetadataReplay.Begin(
            NodeDefaults.Of(new DefaultValues()), Limits.SegmentBytesDefault, meta.BootstrapVoters, SupportedFeatures);
        string? directory = files.GetValueOrDefault(DirectoryOf(replay.State.Partitions.First()));
        IEnumerable<string> segments = directory is null ? [] : LogTail.SegmentsOf(disk, directory);
        foreach (DumpedBatch dumped in segments.SelectMany(segment => LogVerifier.Dump(disk, segment)))
        {
            if (!dumped.Batch.IsControl && replay.Apply(dumped.Bytes, dumped.Batch.BaseOffset) is { } error)
            {
                return error;
            }
        }

        return replay.State;
    }
}

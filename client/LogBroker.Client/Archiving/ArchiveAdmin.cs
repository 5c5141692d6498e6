using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Inspects and checks the archive, and restores a cluster from it; from <see cref="LogBrokerClient.Archive"/>. Thread-safe. All methods
/// throw <see cref="LogBrokerException"/>. Those that read the store run until they are done or cancelled.
/// </summary>
public sealed class ArchiveAdmin
{
    /// <summary>The topic key that sends a topic's records to the archive.</summary>
    public const string EnableKey = "remote.storage.enable";

    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;
    private readonly ArchiveCalls _archive;

    internal ArchiveAdmin(BrokerCalls calls, MetadataCache metadata, ClusterCalls cluster)
    {
        (_calls, _metadata, _archive) = (calls, metadata, new ArchiveCalls(calls, metadata, cluster));
    }

    /// <summary>Queries all nodes. Fails only if none responds.</summary>
    public Task<ArchiveStatus> GetStatusAsync(CancellationToken cancellationToken = default) => _archive.GetStatusAsync(cancellationToken);

    /// <summary>Lets a partition's leader look for holes and damaged objects.</summary>
    /// <param name="partition">A partition that <see cref="GetStatusAsync"/> lists.</param>
    /// <param name="readRecords">True downloads and checks all records. False checks only the listing and each object's trailer.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    public async Task<ArchiveVerification> VerifyAsync(
        TopicPartition partition, bool readRecords = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(partition.Topic);
        var request = new VerifyArchiveRequest { Topic = partition.Topic, Partition = partition.Partition, ReadRecords = readRecords };
        VerifyArchiveResponse found = await _archive.VerifyAsync(request, cancellationToken).ConfigureAwait(false);
        UnreadableRange[] faults = [.. found.Faults.Select(static f => new UnreadableRange(f.FromOffset, f.UntilOffset, f.Key, f.Problem))];
        return new ArchiveVerification(found.Objects, found.Bytes, faults);
    }

    /// <summary>Lists the objects below the cluster's prefix that belong to none of its partitions.</summary>
    public async Task<UnknownObjects> ListUnknownObjectsAsync(CancellationToken cancellationToken = default)
    {
        ListUnknownObjectsResponse found = await _archive.ListUnknownObjectsAsync(cancellationToken).ConfigureAwait(false);
        return new UnknownObjects([.. found.Keys], found.Count, found.Bytes);
    }

    /// <summary>
    /// Moves the objects that the logs contradict (<see cref="ArchivedPartition.HasOtherHistory"/>) to a new cluster id in the same store,
    /// and lets uploads continue. No record is deleted: <see cref="RestoreAsync"/> brings them into an empty cluster. Safe to repeat; each
    /// run moves what is left to an id of its own.
    /// </summary>
    public async Task<SetAsideHistory> SetAsideHistoryAsync(CancellationToken cancellationToken = default)
    {
        // The metadata comes last, so that a repeated run still finds the backup that describes the other history.
        ArchiveStatus status = await _archive.GetStatusAsync(cancellationToken).ConfigureAwait(false);
        ArchivedPartition[] partitions =
            [.. status.Partitions.Where(static p => p.HasOtherHistory).OrderBy(static p => p.Topic == TopicName.ClusterMetadata)];
        if (partitions.Length == 0)
        {
            return new SetAsideHistory("", [], 0, 0, CanBeRestored: false);
        }

        string id = Guid.NewGuid().ToString("N");
        Task<SetAsideHistoryResponse> SendAsync(ArchivedPartition p, bool copiesMetadata) => _archive.SetAsideAsync(
            new SetAsideHistoryRequest { Topic = p.Topic, Partition = p.Partition, KeptClusterId = id, CopiesMetadata = copiesMetadata },
            p.LeaderNodeId,
            cancellationToken);

        SetAsideHistoryResponse begun = await SendAsync(partitions[0], copiesMetadata: true).ConfigureAwait(false);
        long objects = 0;
        long bytes = 0;
        foreach (ArchivedPartition partition in partitions)
        {
            SetAsideHistoryResponse moved = await SendAsync(partition, copiesMetadata: false).ConfigureAwait(false);
            objects += moved.Objects;
            bytes += moved.Bytes;
        }

        return new SetAsideHistory(
            id, [.. partitions.Select(static p => new TopicPartition(p.Topic, p.Partition))], objects, bytes, begun.HasMetadata);
    }

    /// <summary>
    /// Fills an empty cluster from another cluster's archive, waits until every partition serves its records, and stores the groups'
    /// offsets. Safe to repeat, also after a failure or a cancellation: a partition for which a group has an offset is left alone.
    /// </summary>
    /// <param name="url">The nodes' <c>Archive:Url</c>. If it holds several clusters, append "/" and the id of one.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <param name="cancellationToken">Stops waiting. The cluster continues, but the groups get their offsets only from a repeat.</param>
    public async Task<RestoreReport> RestoreAsync(string url, RestoreOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(url);
        options ??= new RestoreOptions();
        var request = new RestoreClusterRequest { Url = url, TakeOver = options.TakeOver, ValidateOnly = options.ValidateOnly };
        if (options.Gap is { } gap)
        {
            request.Gap = gap;
        }

        RestoreClusterResponse report = await _archive.RestoreAsync(request, cancellationToken).ConfigureAwait(false);
        var completion = new RestoreCompletion(_calls, _metadata, _archive, report);
        GroupRestore[] groups = await completion.RunAsync(options, cancellationToken).ConfigureAwait(false);
        RestoreSource source = report.Source;
        return new RestoreReport(
            source.ClusterId,
            DateTimeOffset.FromUnixTimeMilliseconds(source.MetadataChangedMs),
            [.. report.Topics.Select(static t => new TopicRestore(t.Name, (RestoredRecords)t.Records, [.. t.Partitions.Select(Describe)]))],
            groups,
            [.. source.Losses])
        {
            Subjects = source.Subjects,
            Users = source.Users,
            Acls = source.Acls,
            Quotas = source.Quotas,
            IsTakenOver = source.IsTakenOver,
        };
    }

    private static PartitionRestore Describe(RestoredTopic.Types.Partition p) => new(
        p.Partition_,
        p.StartOffset,
        p.EndOffset,
        p.NextOffset,
        p.LastRecordMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(p.LastRecordMs) : null);
}

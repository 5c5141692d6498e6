using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Cluster;

/// <summary>
/// The metadata changes of a restore, on the controller. Each checks under the controller's lock what is there already, so a restore can be
/// repeated after a failure between any two (A19 in docs/internals/archive.md).
/// </summary>
internal sealed class RestoreCommits(
    ArchiveNode node, Controller controller, TopicCommands topics, SourceCluster source, CancellationToken cancellation)
{
    /// <summary>More than a source of version 0.6.0 can have allocated after its last backup (A20).</summary>
    private const long ProducerIdGap = 1_000_000_000;
    private const int RegistryBytesPerCommit = 256 * 1024;
    private const int AccessChangesPerCommit = 200;

    private MetadataState State => node.Cluster.Metadata.State;

    /// <summary>Returns why this cluster cannot be restored from the source, or null.</summary>
    public Task<BrokerError?> Check() => Change(() => Task.FromResult(Refusal()));

    public Task<BrokerError?> Begin(Guid storeId) => Change(async () =>
    {
        BrokerError? error = Refusal() ?? await node.Features.CommitUnderLock(ClusterFeature.Archive);
        if (source.State.FeaturesInUse.Contains(ClusterFeature.Snapshots))
        {
            error ??= await node.Features.CommitUnderLock(ClusterFeature.Snapshots);
        }

        if (!source.State.Access.MirrorSources.IsEmpty)
        {
            error ??= await node.Features.CommitUnderLock(ClusterFeature.MirroredAcls);
        }

        RestoreProgress progress = State.Archive.Restore?.Clone() ?? new() { SourceClusterId = source.Id };
        progress.StoreId = storeId.ToBytes();
        progress.SourceMetadataEnd = source.MetadataEnd.Value;
        progress.HighestSchemaId = source.State.Schemas.NextId() - 1;
        var producers = new MetadataRecord.ProducerIdBlock(new ProducerId(source.State.NextProducerId.Value + ProducerIdGap), 0);
        return error ?? (progress.IsFinished ? null : await controller.CommitAndHost(producers, RecordOf(progress)));
    });

    /// <summary>Creates a topic with its id, unless it or its name exists, or it was restored and deleted.</summary>
    public Task<BrokerError?> AddTopic(TopicInfo topic, TopicRestored restored) => Change(async () =>
    {
        topic = topic with { ReplicationFactor = Math.Min(topic.ReplicationFactor, node.Cluster.NodeCount), RequestId = "" };
        return State.Deleted.ContainsKey(topic.Id) || TopicChecks.FindExisting(topic, State.Catalog) is not null
            ? null
            : TopicChecks.Capacity(node.Cluster.Hosted.PartitionCount, topic.PartitionCount) ?? await Create(topic, restored);
    });

    /// <summary>Repeats the source's changes, so that schemas keep their ids and versions.</summary>
    public async Task<BrokerError?> AddSchemas()
    {
        BrokerError? error = null;
        while (error is null && node.Catalog.Restore!.RegistryChanges != source.RegistryChanges.Count)
        {
            error = await Change(CopyRegistryChanges);
        }

        return error;
    }

    /// <summary>Adds users, ACLs and quotas. A user that this cluster has already keeps its password, so the caller stays in.</summary>
    public async Task<BrokerError?> AddAccess()
    {
        AccessState own = State.Access;
        AccessState old = source.State.Access;
        IEnumerable<AccessChange[]> users = old.Credentials.Where(entry => !own.MechanismsOf(entry.Key.User).Any())
            .GroupBy(entry => entry.Key.User, entry => new AccessChange.OfUser(entry.Key.User, entry.Key.Mechanism, entry.Value))
            .Select(credentials => credentials.ToArray<AccessChange>());

        // Rules that deny come first, so that no one is allowed too much in between.
        AccessChange[] decoyKey = own.DecoyKey.Length == 0 && old.DecoyKey.Length > 0 ? [new AccessChange.OfDecoyKey(old.DecoyKey)] : [];
        IEnumerable<AccessChange> others =
        [
            .. decoyKey,
            .. old.Rules.All.OrderBy(rule => rule.Permission != AccessPermission.Deny).SelectMany(old.AdditionsOf),
            .. old.Quotas.Select(quota => new AccessChange.OfQuota(quota.Key.Entity, quota.Key.Key, quota.Value)),
        ];
        BrokerError? error = null;
        foreach (AccessChange[][] some in others.Select(change => new[] { change }).Concat(users).Chunk(AccessChangesPerCommit))
        {
            error ??= await Change(() => controller.Commit(new MetadataRecord.AccessChanged([.. some.SelectMany(changes => changes)])));
        }

        return error;
    }

    /// <summary>Adds the limits of prefixes. A prefix that has limits in this cluster keeps them.</summary>
    public Task<BrokerError?> AddLimits() => Change(async () =>
    {
        MetadataRecord[] missing =
        [
            .. source.State.TopicLimits.All.Where(limits => State.TopicLimits.Find(limits.Prefix) is null)
                .Select(limits => new MetadataRecord.LimitsSet(limits)),
        ];
        return missing.Length == 0
            ? null
            : await node.Features.CommitUnderLock(ClusterFeature.PrefixLimits) ?? await controller.CommitAndHost(missing);
    });

    public Task<BrokerError?> Finish(bool takesOver) => Change(async () =>
    {
        RestoreProgress progress = State.Archive.Restore!.Clone();
        progress.IsFinished = true;
        if (takesOver && !State.Archive.HasTakenOver(source.Id))
        {
            progress.TakenOver.Add([source.Id, .. source.State.Archive.Restore?.TakenOver ?? []]);
        }

        return progress.Equals(State.Archive.Restore) ? null : await controller.CommitAndHost(RecordOf(progress));
    });

    private static MetadataRecord.ArchiveChanged RecordOf(RestoreProgress progress) => new(new ArchiveChange { Restore = progress });

    private BrokerError? Refusal() => WhyNotEmpty() is { } problem
        ? new BrokerError(
            ErrorCode.InvalidArgument, $"only an empty cluster can be restored, but {problem}; start nodes with empty data directories")
        : null;

    private string? WhyNotEmpty()
    {
        if (State.Archive.Restore is { } earlier)
        {
            return earlier.SourceClusterId == source.Id ? null : $"it was restored from {ArchiveKeys.Of(earlier.SourceClusterId).Cluster}";
        }

        if (State.Catalog.Topics.FirstOrDefault(topic => !topic.IsInternal) is { } topic)
        {
            return $"it has the topic {ShownValue.Of(topic.Name)}";
        }

        return State.Schemas.LoggedBytes > 0 ? "it has or had schemas" : null;
    }

    /// <summary>A topic must never exist without its offsets. With thousands of partitions, they need a batch of their own.</summary>
    private async Task<BrokerError?> Create(TopicInfo topic, TopicRestored restored)
    {
        var offsets = new MetadataRecord.ArchiveChanged(new ArchiveChange { Topic = restored });
        BrokerError? error = await topics.Add(topic, replicas: null, offsets);
        return error?.Code == ErrorCode.LimitExceeded ? await controller.Commit(offsets) ?? await topics.Add(topic) : error;
    }

    private Task<BrokerError?> CopyRegistryChanges()
    {
        RestoreProgress progress = State.Archive.Restore!.Clone();
        List<MetadataRecord> records = [];
        long bytes = 0;
        foreach (RegistryChange change in source.RegistryChanges.Skip(progress.RegistryChanges))
        {
            bytes += SchemaCatalog.LoggedBytesOf(change);
            if (records.Count > 0 && bytes > RegistryBytesPerCommit)
            {
                break;
            }

            records.Add(new MetadataRecord.RegistryChanged(change));
        }

        // A change is valid only for the registry that it was made in. The source has other changes once its backup begins at a
        // later snapshot.
        long expectedBytes = source.RegistryChanges.Take(progress.RegistryChanges).Sum(SchemaCatalog.LoggedBytesOf);
        progress.RegistryChanges += records.Count;
        return records.Count > 0 && expectedBytes == State.Schemas.LoggedBytes
            ? controller.Commit([.. records, RecordOf(progress)])
            : Task.FromResult<BrokerError?>(new BrokerError(
                ErrorCode.InvalidArgument,
                "a schema was changed during the restore, here or in the source; restore into nodes with empty data directories"));
    }

    private async Task<BrokerError?> Change(Func<Task<BrokerError?>> change) =>
        (await controller.RunReconciled<bool>(cancellation, async () => await change() is { } error ? error : true)).Error;
}

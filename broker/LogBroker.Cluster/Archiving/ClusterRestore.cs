using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Protocol.V1;

namespace LogBroker.Cluster;

/// <summary>
/// One run of a restore, on the controller. It downloads the source's metadata and offsets, but no records. Throws the store's failures.
/// Rules: docs/internals/archive.md.
/// </summary>
internal sealed class ClusterRestore(
    ArchiveNode node, ChainReader reader, Controller controller, TopicCommands topics, QueueSupport queues, RestoreClusterRequest request,
    CancellationToken cancellation)
{
    private const int NamesShown = 10;
    private const int ParallelTopics = 32;

    private readonly List<string> _losses = [];
    private readonly Dictionary<string, (TopicInfo Topic, TopicRestored Restored)> _restored = [];

    private long? Gap => request.HasGap ? request.Gap : null;

    public async Task<Result<RestoreClusterResponse>> Run()
    {
        Result<bool> isController = await controller.Run(cancellation, () => Task.FromResult<Result<bool>>(true));
        if (Gap is < 0 or > Limits.ImportOffsetsMax || !isController.IsOk)
        {
            return isController.Error ?? new BrokerError(ErrorCode.InvalidArgument, $"gap {Gap} is outside 0 to {Limits.ImportOffsetsMax}");
        }

        if (request.GroupsStored)
        {
            return await controller.RunReconciled(cancellation, RecordGroupsStored);
        }

        Result<SourceCluster> found = await new SourceChoice(node, reader).Find(request.Url, cancellation);
        if (!found.IsOk)
        {
            return found.Error;
        }

        SourceCluster source = found.Value;
        var commits = new RestoreCommits(node, controller, topics, source, cancellation);
        if ((await commits.Check() ?? await CheckTakeOver(source)) is { } refusal)
        {
            return refusal;
        }

        var offsets = await source.ReadOffsets();
        bool wasFinished = node.Catalog.Restore?.IsFinished == true;
        await PlanTopics(source, offsets, wasFinished);
        if (!request.ValidateOnly && await Commit(commits, source, wasFinished) is { } error)
        {
            return error;
        }

        NoteLosses(source);
        if (node.Catalog.Restore?.AreGroupsStored == true)
        {
            offsets = [];
        }

        return new RestoreClusterResponse
        {
            Source = Describe(source),
            Topics = { _restored.Values.Select(entry => Describe(entry.Topic, entry.Restored)) },
            Groups =
            {
                offsets.Where(offset => IsRestored(offset.Partition)).GroupBy(offset => offset.Group)
                    .OrderBy(group => group.Key, StringComparer.Ordinal)
                    .Select(group => new RestoredGroup
                    {
                        Group = group.Key,
                        Filter = source.FilterOf(group.Key),
                        Offsets = { group.Select(o => Cut(o.Partition, o.Entry)) },
                    }),
            },
        };
    }

    private static string Names(IEnumerable<string> names)
    {
        string[] all = [.. names];
        string shown = string.Join(", ", all.Take(NamesShown));
        return all.Length > NamesShown ? $"{shown} and {all.Length - NamesShown} more" : shown;
    }

    private static RestoredTopic Describe(TopicInfo topic, TopicRestored restored) => new()
    {
        Name = topic.Name,
        Records = restored switch
        {
            { Origins.Count: > 0 } => RestoredTopic.Types.Records.Archived,
            { BackupClusterId.IsEmpty: true } => RestoredTopic.Types.Records.None,
            _ => RestoredTopic.Types.Records.Loaded,
        },
        Partitions =
        {
            restored.Partitions.Select((partition, index) => new RestoredTopic.Types.Partition
            {
                Partition_ = index,
                StartOffset = Math.Min(partition.Start, partition.End),
                EndOffset = partition.End,
                NextOffset = partition.Next,
                LastRecordMs = partition.LastRecordMs,
            }),
        },
    };

    /// <summary>From now on, a repeated restore must not bring back the groups and offsets that were deleted here (A19).</summary>
    private async Task<Result<RestoreClusterResponse>> RecordGroupsStored()
    {
        if (node.Cluster.Metadata.State.Archive.Restore is not { IsFinished: true } finished)
        {
            return new BrokerError(ErrorCode.InvalidArgument, "groups_stored is set, but no restore has finished; call without it first");
        }

        if (finished.AreGroupsStored || request.ValidateOnly)
        {
            return new RestoreClusterResponse();
        }

        var change = new ArchiveChange { Restore = new(finished) { AreGroupsStored = true } };
        return await controller.CommitAndHost(new MetadataRecord.ArchiveChanged(change)) is { } error
            ? error
            : new RestoreClusterResponse();
    }

    /// <summary>A source that has changed since the restore may be running, and has records that this cluster lacks.</summary>
    private async Task<BrokerError?> CheckTakeOver(SourceCluster source) =>
        request.TakeOver && node.Catalog.Restore is { IsFinished: true } earlier && !node.Catalog.HasTakenOver(earlier.SourceClusterId)
        && (earlier.SourceMetadataEnd < source.MetadataEnd.Value || await HasNewerRecords(source))
            ? new BrokerError(
                ErrorCode.InvalidArgument,
                $"cluster {source.Keys.Cluster} has changed since this one was restored from it, so its objects were not taken over; "
                + "stop it, and restore into nodes with empty data directories")
            : null;

    private async Task<bool> HasNewerRecords(SourceCluster source)
    {
        var planner = new TopicPlanner(node.Store, source, Gap, [], []);
        foreach (TopicInfo[] some in source.Topics.Chunk(ParallelTopics))
        {
            cancellation.ThrowIfCancellationRequested();
            if ((await Waiting.All([.. some.Select(IsLonger)])).Contains(true))
            {
                return true;
            }
        }

        return false;

        async Task<bool> IsLonger(TopicInfo topic) => node.Cluster.Hosted.Catalog.Find(topic.Id)?.Archive.Restored is { } restored
            && (await planner.Plan(topic)).Partitions.Zip(restored.Partitions).Any(pair => pair.First.End > pair.Second.End);
    }

    /// <summary>Gives a topic the settings that it had, whatever this cluster's defaults are. A default time limit still waits.</summary>
    private TopicInfo Configured(SourceCluster source, TopicInfo topic, QueueRestore queueRestore)
    {
        Dictionary<string, string> overrides = TopicConfigKeys.Differences(source.TopicDefaults, node.Self.Defaults.Topic);
        IReadOnlyDictionary<string, string> own = queueRestore.OverridesOf(topic);
        if (overrides.ContainsKey(TopicConfigKeys.RetentionMs) && !own.ContainsKey(TopicConfigKeys.RetentionMs))
        {
            overrides[TopicConfigKeys.InheritedRetention] = "true";
        }

        foreach ((string key, string value) in own)
        {
            overrides[key] = value;
        }

        return topic with { Overrides = overrides };
    }

    /// <summary>A topic that an earlier run has restored keeps its offsets. A finished restore adds no topic.</summary>
    private async Task PlanTopics(
        SourceCluster source, List<(string Group, TopicPartition Partition, CommittedEntry Entry)> offsets, bool wasFinished)
    {
        var committed = offsets.GroupBy(offset => offset.Partition).ToDictionary(all => all.Key, all => all.Max(o => o.Entry.Offset));
        var planner = new TopicPlanner(node.Store, source, Gap, committed, _losses);
        foreach (TopicInfo[] some in source.Topics.Chunk(ParallelTopics))
        {
            cancellation.ThrowIfCancellationRequested();
            TopicRestored?[] plans = await Waiting.All([.. some.Select(Plan)]);
            foreach ((TopicInfo topic, TopicRestored? plan) in some.Zip(plans).Where(pair => pair.Second is not null))
            {
                _restored[topic.Name] = (topic, plan!);
            }
        }

        async Task<TopicRestored?> Plan(TopicInfo topic) =>
            node.Cluster.Hosted.Catalog.Find(topic.Id)?.Archive.Restored ?? (wasFinished ? null : await planner.Plan(topic));
    }

    private async Task<BrokerError?> Commit(RestoreCommits commits, SourceCluster source, bool wasFinished)
    {
        BrokerError? error = null;
        if (!wasFinished)
        {
            var queueRestore = new QueueRestore(node, controller, queues, source, cancellation);
            error = await commits.Begin(await node.Store.Connect()) ?? await queueRestore.Add(_restored.Values);
            foreach ((TopicInfo topic, TopicRestored restored) in _restored.Values)
            {
                error ??= await commits.AddTopic(Configured(source, topic, queueRestore), restored);
            }

            error ??= await queueRestore.RemoveMissingTopics() ?? await commits.AddSchemas() ?? await commits.AddAccess();
            error ??= await commits.AddLimits();
        }

        error ??= await commits.Finish(request.TakeOver);
        if (error is null)
        {
            foreach (TopicInfo skipped in source.Topics.Where(topic => node.Cluster.Hosted.Catalog.Find(topic.Id) is null))
            {
                _restored.Remove(skipped.Name);
            }

            ArchiveLog.ClusterRestored(node.Self.Log, _restored.Count, source.Keys.Cluster.ToString());
        }

        return error;
    }

    private void NoteLosses(SourceCluster source)
    {
        void Note(string what, IEnumerable<string> names) => _losses.AddRange(names.Any() ? [$"{what}: {Names(names)}."] : []);
        IEnumerable<string> TopicsWhere(Func<TopicInfo, bool> holds) =>
            _restored.Values.Select(entry => entry.Topic).Where(holds).Select(topic => topic.Name);

        _losses.AddRange(source.Losses.Order(StringComparer.Ordinal));
        _losses.Add("Records and offset commits after the source's last uploads are lost, so a transaction may be restored in part.");
        Note(
            "These topics were neither archived nor compacted, and are empty",
            TopicsWhere(t => t.Config is { IsArchived: false, IsCompacted: false }));
        Note(
            $"These topics have fewer replicas than before, because the number of nodes is {node.Cluster.NodeCount}",
            TopicsWhere(t => t.ReplicationFactor > node.Cluster.NodeCount));
        Note(
            "These topics were not restored, because they are newer than the restore, were deleted here, or their names are taken",
            source.Topics.Select(topic => topic.Name).Where(name => !_restored.ContainsKey(name)));
        _losses.AddRange(QueueRestore.Losses(source));
        if (source.State.FeaturesInUse.Contains(ClusterFeature.Transactions))
        {
            _losses.Add("Transactional ids are not restored; their producers must start again.");
        }
    }

    private RestoreSource Describe(SourceCluster source) => new()
    {
        ClusterId = source.Keys.Cluster.ToString(),
        MetadataChangedMs = source.ChangedMs,
        Subjects = source.State.Schemas.Subjects.Count(),
        Users = source.State.Access.Users().Count(),
        Acls = source.State.Access.Rules.Count,
        Quotas = source.State.Access.Quotas.Count,
        IsTakenOver = node.Catalog.HasTakenOver(source.Id),
        Losses = { _losses },
    };

    private bool IsRestored(TopicPartition partition) =>
        _restored.TryGetValue(partition.Topic, out var entry) && partition.Partition < entry.Restored.Partitions.Count;

    /// <summary>A group that has read all restored records goes on at the first new one (A20).</summary>
    private RestoredGroup.Types.Offset Cut(TopicPartition partition, CommittedEntry entry)
    {
        TopicRestored.Types.Partition at = _restored[partition.Topic].Restored.Partitions[partition.Partition];
        return new RestoredGroup.Types.Offset
        {
            Topic = partition.Topic,
            Partition = partition.Partition,
            Offset_ = entry.Offset < at.End ? entry.Offset : at.Next,
            Metadata = entry.Metadata,
        };
    }
}

using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Reconciles this node's replicas with the committed metadata: opens new partitions, reconfigures changed ones, closes deleted topics
/// and removes their files. <see cref="MovedReplicas"/> handles reassignments. Runs under <see cref="ChangeLock"/> or during startup.
/// Invariant: files are deleted only after a topic deletion or a completed reassignment is committed, never because metadata is missing.
/// </summary>
public sealed class TopicHosting(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ClusterView cluster,
    ChangeLock changes, PartitionOpener opener, LogScans scans, List<IReplicaPlugin> plugins) : ITopicHosting
{
    private readonly MovedReplicas _moved = new(self, logs, peers, threads, directory, cluster, plugins);

    public bool HasPostponed => _moved.HasPostponed;

    /// <summary>
    /// Opens the partitions in the metadata at startup. Replicas that were reassigned away are left to the first <see cref="Reconcile"/>,
    /// so that startup does not wait for their deletion.
    /// </summary>
    internal async Task Start(IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        _moved.Postpone(await Host(progress, cancellation));
        Publish();
    }

    public async Task Reconcile()
    {
        if (await _moved.ApplyAssignments(await Host(progress: null, CancellationToken.None)))
        {
            await _moved.ApplyAssignments(await Host(progress: null, CancellationToken.None));
        }

        Publish();
    }

    /// <summary>Closes a hosted replica unless it is closed, and opens it again.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="why">What its waiting requests are told.</param>
    /// <param name="known">The reason for which its log has closed, or null.</param>
    internal async Task<HostedPartition> Reopen(PartitionInfo partition, string why, CloseReason? known)
    {
        await scans.End(partition.Id);
        if (cluster.Hosted.Find(partition)!.Replica is { } current)
        {
            peers.Remove(current);
            await threads.Until(current.Retire(why));
        }

        HostedPartition opened = opener.Open(partition.Topic, partition.Index, out _, known);
        if (opened.Replica is { } replica)
        {
            await opener.StartElections([replica]);
            _moved.OnReopened(partition);
        }

        HostedTopic topic = cluster.Hosted.Find(partition.Topic.Name)!;
        HostedPartition[] partitions = [.. topic.Partitions.Select(p => p.Index == partition.Index ? opened : p)];
        cluster.Hosted = cluster.Hosted.With([topic with { Partitions = partitions }]);
        return opened;
    }

    /// <summary>Takes the lock, and does as <see cref="Reopen"/> if the partition is still in a state. Else returns null.</summary>
    internal async Task<HostedPartition?> TryReopen(PartitionId id, HostedPartition state, string why, LogDamage? damage)
    {
        HostedPartition? reopened = null;
        await changes.Run(async () =>
        {
            if (cluster.Hosted.Find(id) == state)
            {
                reopened = await Reopen(new PartitionInfo(cluster.Hosted.Catalog.Find(id.Topic)!, id.Index), why, damage);
            }
        });
        return reopened;
    }

    /// <summary>Applies the reassignments that a replica has missed in quarantine.</summary>
    internal Task ApplyAssignments(PartitionInfo partition) => _moved.ApplyAssignments([partition]);

    private void Publish()
    {
        cluster.Queues = cluster.Metadata.State.Queues;
        cluster.TopicLimits = cluster.Metadata.State.TopicLimits;
        cluster.AppliedOffset = cluster.Metadata.Applied;
        foreach (var plugin in plugins)
        {
            plugin.OnTopicsKnown();
        }
    }

    /// <summary>Hosts the topics of the metadata and no others; returns the partitions for which something has changed.</summary>
    private async Task<PartitionInfo[]> Host(IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        MetadataState state = cluster.Metadata.State;
        TopicCatalog catalog = state.Catalog;
        cluster.Defaults = state.Defaults;
        self.Defaults = state.Defaults.Values;
        cluster.MarkAboutToHost(catalog);
        foreach (HostedTopic gone in cluster.Hosted.Topics.Where(t => !t.Info.IsInternal && catalog.Find(t.Info.Id) is null).ToArray())
        {
            await Unhost(gone);
        }

        cluster.PublishNodes();
        HostedTopics hosted = cluster.Hosted;
        HashSet<PartitionId> postponed = _moved.TakePostponed();
        TopicInfo[] changed = [.. catalog.Topics.Append(state.MetadataTopic).Where(t => postponed.Count > 0 || IsChanged(t, hosted))];
        PartitionInfo[] touched = [.. changed.SelectMany(PartitionInfo.AllOf).Where(p => IsTouched(p, hosted) || postponed.Contains(p.Id))];
        foreach (PartitionInfo recovered in touched.Where(opener.IsRecoveryDue))
        {
            if (hosted.Find(recovered) is { } current and not HostedPartition.Elsewhere)
            {
                await Reopen(recovered, "the partition was recovered", current is HostedPartition.Postponed ? null : current.CloseReason);
            }
        }

        if (changed.Length > 0)
        {
            await Open(changed, touched, progress, cancellation);
        }

        return touched;
    }

    /// <summary>
    /// Opens missing replicas and passes changes to open ones. A reassignment touches only its own partition, not the others of a
    /// possibly large topic.
    /// </summary>
    private async Task Open(
        TopicInfo[] changed, PartitionInfo[] touched, IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        HostedTopics hosted = cluster.Hosted;
        List<PartitionInfo> closed =
            [.. touched.Where(p => !p.IsMetadata && hosted.Find(p) is null or HostedPartition.Elsewhere or HostedPartition.Postponed)];
        Dictionary<PartitionId, HostedPartition> opened = await opener.OpenAll(closed, progress, cancellation);
        await opener.StartElections([.. closed.Select(p => opened[p.Id].Replica).OfType<PartitionReplica>()]);
        var topics = new List<HostedTopic>(changed.Length);
        foreach (TopicInfo topic in changed)
        {
            HostedTopic? current = hosted.Find(topic.Name);
            bool affectsAllPartitions = !ReferenceEquals(current?.Info.Overrides, topic.Overrides)
                || !ReferenceEquals(current?.Info.Config, topic.Config)
                || current?.Info.PartitionCount != topic.PartitionCount;
            foreach (HostedPartition partition in current?.Partitions ?? [])
            {
                bool wasArchived = topic.Archive.Partitions.Contains(partition.Index)
                    && !current!.Info.Archive.Partitions.Contains(partition.Index);
                if (affectsAllPartitions || wasArchived || WasReassigned(current!.Info, topic, partition.Index))
                {
                    partition.Replica?.Configure(topic);
                }
            }

            topics.Add(new HostedTopic(
                topic, [.. PartitionInfo.AllOf(topic).Select(p => opened.GetValueOrDefault(p.Id) ?? current!.Partitions[p.Index])]));
        }

        cluster.Hosted = cluster.Hosted.With(topics);
    }

    private static bool IsChanged(TopicInfo topic, HostedTopics hosted) => hosted.Find(topic.Name) is not { } current
        || !ReferenceEquals(current.Info, topic)
        || current.Partitions.Any(p => p is HostedPartition.Postponed);

    /// <summary>True for a partition that is new here, could not be opened, or has a new target or current assignment.</summary>
    private static bool IsTouched(PartitionInfo partition, HostedTopics hosted) => hosted.Find(partition.Topic.Name) is not { } current
        || partition.Index >= current.Partitions.Length
        || current.Partitions[partition.Index] is HostedPartition.Postponed
        || WasReassigned(current.Info, partition.Topic, partition.Index);

    private static bool WasReassigned(TopicInfo before, TopicInfo after, int index) =>
        !ReferenceEquals(before.Assignments, after.Assignments)
        && !ReferenceEquals(before.Assignments.GetValueOrDefault(index), after.Assignments.GetValueOrDefault(index));

    /// <summary>Removes files of deleted topics that are not hosted. A directory unknown to the metadata is logged and kept.</summary>
    internal void RemoveLeftovers()
    {
        MetadataState state = cluster.Metadata.State;
        var known = state.Catalog.Topics.Select(t => DataDirectory.NameOf(t.Name, t.Id)).ToHashSet(StringComparer.Ordinal);
        known.Add(DataDirectory.NameOf(MetadataPartition.TopicName, MetadataPartition.TopicId));
        var deleted = state.Deleted.ToDictionary(t => DataDirectory.NameOf(t.Value.Name, t.Key), t => t.Key, StringComparer.Ordinal);
        foreach (string name in directory.ListPartitions().Select(p => p.TopicDirectory).Distinct(StringComparer.Ordinal))
        {
            if (known.Contains(name))
            {
                continue;
            }

            if (deleted.TryGetValue(name, out TopicId id))
            {
                DeleteFiles(state.Deleted[id].Name, id);
                HostingLog.LeftoverRemoved(self.Log, state.Deleted[id].Name, id.ToString());
            }
            else if (self.IsStandalone)
            {
                // Only without peers: a cluster member may hold topics whose metadata it has not received yet.
                HostingLog.UnknownDirectory(self.Log, directory.TopicsPath + "/" + name);
            }
        }
    }

    public bool TryRemoveLeftovers()
    {
        try
        {
            RemoveLeftovers();
            return true;
        }
        catch (DiskException e) when (e is DiskBusyException or DiskReadException)
        {
            return false;
        }
    }

    /// <summary>Closes a topic whose deletion is committed, and removes its files.</summary>
    private async Task Unhost(HostedTopic topic)
    {
        cluster.Hosted = cluster.Hosted.Without(topic.Info.Id);
        foreach (PartitionReplica replica in topic.Partitions.Select(p => p.Replica).OfType<PartitionReplica>())
        {
            peers.Remove(replica);
            await threads.Until(replica.Retire());
        }

        foreach (PartitionInfo partition in PartitionInfo.AllOf(topic.Info))
        {
            await scans.End(partition.Id);
        }

        DeleteFiles(topic.Info.Name, topic.Info.Id);
        foreach (PartitionInfo partition in PartitionInfo.AllOf(topic.Info))
        {
            foreach (var plugin in plugins)
            {
                plugin.OnDeleted(partition.Id);
            }
        }

        HostingLog.TopicDeleted(self.Log, topic.Info.Name, topic.Info.Id.ToString());
    }

    private void DeleteFiles(string topic, TopicId id)
    {
        try
        {
            directory.DeleteTopic(topic, id, logs.State, logs.Deletions);
        }
        catch (DiskException e) when (e is not DiskReadException)
        {
            logs.Fatal.Fail($"deletion of topic {topic}", e);
            throw;
        }
    }
}

using System.Collections.Concurrent;
using LogBroker.Kafka;
using LogBroker.Mirror.Access;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Groups;
using LogBroker.Mirror.Queues;
using LogBroker.Mirror.Schemas;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Running;

/// <summary>One <c>mirror run</c>: copies each partition, and repeatedly all that belongs to them. Stores nothing.</summary>
internal sealed class MirrorRun : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly MirrorClusters _clusters;
    private readonly OffsetSync _offsetSync;
    private readonly CopyPipeline _pipeline;
    private readonly ConcurrentDictionary<TopicPartition, PartitionCopy> _partitions = [];
    private readonly CancellationTokenSource _disposed = new();
    private readonly SchemaSync _schemaSync;
    private readonly QueueSync _queueSync;
    private readonly SyncJob _topics;
    private readonly SyncJob _schemas;
    private readonly SyncJob _queues;
    private readonly SyncJob _offsets;
    private readonly SyncJob _access;
    private readonly SyncJob _report;
    private readonly TaskCompletionSource _allPromoted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SyncedGroup[] _groups = [];

    /// <summary>See <see cref="TopicListing.PromotedTopic"/>. It is kept, so that this topic too stays deleted if it is.</summary>
    private volatile string? _promotedTopic;
    private bool _mayConvert;

    public MirrorRun(MirrorClusters clusters)
    {
        _clusters = clusters;
        _offsetSync = new OffsetSync(clusters);
        _schemaSync = new SchemaSync(clusters, _disposed.Token);
        _queueSync = new QueueSync(clusters, _partitions.ContainsKey, EndOf, _disposed.Token);
        _pipeline = new CopyPipeline(
            clusters, (topic, batches) => Task.WhenAll(_schemaSync.RequireAsync(batches), _queueSync.RequireAsync(topic)));
        _mayConvert = clusters.Options.ConvertsExisting;
        _topics = new SyncJob(clusters, "copying topic settings", SyncTopicsAsync);
        _schemas = new SyncJob(clusters, "copying schemas", SyncSchemasAsync);
        _queues = new SyncJob(clusters, "copying queues", async ct => (await _queueSync.CopyAsync().WaitAsync(ct)).Notes);
        _offsets = new SyncJob(clusters, "copying group offsets", SyncOffsetsAsync);
        _access = new SyncJob(clusters, "copying ACLs and quotas", SyncAccessAsync);
        _report = new SyncJob(clusters, "reporting the lag", ReportAsync);
    }

    /// <summary>The current status. Thread-safe.</summary>
    public RunStatus Status => new(
        [.. _partitions.Select(p => p.Value.Progress.Status)],
        _groups,
        [.. _topics.Errors, .. _schemas.Errors, .. _queues.Errors, .. _offsets.Errors, .. _access.Errors],
        _pipeline.Records,
        _pipeline.Bytes);

    /// <summary>True once some selected topics were promoted and no mirror topic is left, which ends the run.</summary>
    public bool IsPromoted => _allPromoted.Task.IsCompleted;

    /// <summary>
    /// Copies until cancelled, until <see cref="IsPromoted"/>, or until each partition has caught up or stopped. Only the first contact is
    /// not retried.
    /// </summary>
    public async Task RunAsync(bool untilCaughtUp, CancellationToken ct)
    {
        TopicListing listing = await TopicListing.ReadAsync(_clusters, ct);
        if (untilCaughtUp)
        {
            listing.RequireTopics();
        }

        await _topics.CompleteAsync(ct);
        if (IsPromoted)
        {
            return;
        }

        await _access.CompleteAsync(ct);
        await _schemas.CompleteAsync(ct);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] tasks =
        [
            _topics.RepeatAsync(5, stop.Token), _offsets.RepeatAsync(1, stop.Token), _access.RepeatAsync(15, stop.Token),
            _schemas.RepeatAsync(_schemaSync.IsCostly ? 150 : 1, stop.Token), _queues.RepeatAsync(1, stop.Token),
            _report.RepeatAsync(1, stop.Token), untilCaughtUp ? WaitUntilCaughtUpAsync(stop.Token) : RefreshLagLoopAsync(stop.Token),
            _allPromoted.Task.WaitAsync(stop.Token),
        ];
        Task first = await Task.WhenAny(tasks);
        await stop.CancelAsync();
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        if (IsPromoted)
        {
            return;
        }

        await _offsets.CompleteAsync(ct);
        await _queues.CompleteAsync(ct);
        await _report.CompleteAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_partitions.Values.Select(p => p.DisposeAsync().AsTask()));
        await _disposed.CancelAsync();
        await _pipeline.DisposeAsync();
    }

    /// <summary>True if the source has not failed since the logs were last compared.</summary>
    private static bool IsFollowing(PartitionStatus status) =>
        status is { Phase: CopyPhase.Copying } or { Problem: PartitionCopy.OtherMirror };

    private async Task WaitUntilCaughtUpAsync(CancellationToken ct)
    {
        while (_partitions.Any(p => p.Value.Progress.Status is { IsDenied: false, Phase: not CopyPhase.Stopped } status
            && !(status.HasCaughtUp && IsFollowing(status))))
        {
            await Task.Delay(PollInterval, _clusters.Time, ct);
        }

        await RefreshLagAsync(ct);
    }

    private async Task<IEnumerable<MirrorNote>> SyncTopicsAsync(CancellationToken ct)
    {
        TopicListing listing = await TopicListing.ReadAsync(_clusters, ct);
        _promotedTopic ??= listing.PromotedTopic;
        listing = listing with { PromotedTopic = _promotedTopic };
        SyncedTopic[] topics = await new TopicSync(_clusters, convertsExisting: _mayConvert).RunAsync(listing, ct);
        _mayConvert = false; // a topic that is promoted from now on stays promoted

        // The partitions of a recreated source topic are included: they stop, and so report the cause.
        var mirrors = topics.Select(t => t.Pair)
            .Where(p => p.SourceId is { } id && MirrorSourceId.ClusterOf(id) == p.SourceClusterId).ToDictionary(p => p.Name);
        foreach ((TopicPartition partition, PartitionCopy copy) in _partitions)
        {
            if (mirrors.TryGetValue(partition.Topic, out TopicPair? pair) && pair.Target!.TopicId == copy.Topic.Target!.TopicId)
            {
                copy.Topic = pair;
                continue;
            }

            await copy.DisposeAsync();
            _partitions.TryRemove(partition, out _);
        }

        foreach (var topic in topics)
        {
            Announce(topic);
        }

        foreach (TopicPair pair in mirrors.Values)
        {
            foreach (TopicPartition partition in pair.Partitions.Take(pair.Target!.Partitions.Count))
            {
                _partitions.GetOrAdd(partition, _ => new PartitionCopy(_pipeline, pair, partition));
            }
        }

        if (listing is { PromotedTopic: not null, HasMirrorTopics: false })
        {
            _allPromoted.TrySetResult();
        }

        return listing.Notes.Concat(topics.Length > 0
            ? topics.SelectMany(t => t.Notes)
            : [new MirrorNote("topics", "none of the source's is selected yet; --topics is a regular expression for the whole name")]);
    }

    private void Announce(SyncedTopic topic)
    {
        string settings = string.Join(", ", topic.Settings.Select(s => $"{s.Key}={s.Value}"));
        if (topic.Action is TopicAction.Create or TopicAction.Convert)
        {
            _clusters.Options.Notify($"{(topic.Action == TopicAction.Create ? "created" : "converted to")} mirror topic {topic.Pair.Name}");
        }
        else if (settings.Length > 0)
        {
            _clusters.Options.Notify($"topic {topic.Pair.Name}: set {settings}, as in the source");
        }
    }

    /// <summary>Null for a partition that may have diverged, because the source's offsets would name other records there.</summary>
    private long? EndOf(TopicPartition partition) =>
        _partitions.GetValueOrDefault(partition)?.Progress.Status is { } status && IsFollowing(status) ? status.End : null;

    private async Task<IEnumerable<MirrorNote>> SyncSchemasAsync(CancellationToken ct)
    {
        // Once all topics are promoted, a forgotten mirror must not change the target's registry.
        if (_partitions.IsEmpty)
        {
            return [];
        }

        return (await _schemaSync.CopyAsync().WaitAsync(ct))?.Notes ?? [];
    }

    private async Task<IEnumerable<MirrorNote>> SyncOffsetsAsync(CancellationToken ct)
    {
        _groups = await _offsetSync.RunAsync(EndOf, ct);
        return _groups.Select(g => g.Note).OfType<MirrorNote>();
    }

    private async Task<IEnumerable<MirrorNote>> SyncAccessAsync(CancellationToken ct)
    {
        // Once all topics are promoted, a forgotten mirror must not bring back ACLs that were deleted in the target.
        if (!_clusters.Options.CopiesAccess || _partitions.IsEmpty)
        {
            return [];
        }

        AccessPlan plan = await AccessPlan.ReadAsync(_clusters, _promotedTopic, ct);
        await plan.ApplyAsync(_clusters.Target, ct);
        if (plan.Acls.Added.Count + plan.Quotas.Count > 0)
        {
            _clusters.Options.Notify($"copied ACLs: {plan.Acls.Added.Count}, quotas: {plan.Quotas.Count}");
        }

        foreach (AccessRule rule in plan.Acls.Removed)
        {
            _clusters.Options.Notify($"removed ACL {rule}, as in the source");
        }

        return plan.Notes;
    }

    private async Task<IEnumerable<MirrorNote>> ReportAsync(CancellationToken ct)
    {
        if (!_partitions.IsEmpty)
        {
            await _clusters.Target.Mirrors.ReportAsync([.. Status.Reports], ct);
        }

        return [];
    }

    private async Task RefreshLagLoopAsync(CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(_clusters.Options.SyncInterval, _clusters.Time, ct);
            await RefreshLagAsync(ct);
        }
    }

    /// <summary>Reads the source's bounds of the partitions that are not being fetched, so that their lag keeps growing.</summary>
    private async Task RefreshLagAsync(CancellationToken ct)
    {
        var idle = _partitions.Where(p => p.Value.Progress.Status.Problem is not null)
            .ToDictionary(p => new SourcePartition(p.Key.Topic, p.Key.Partition), p => p.Value.Progress);
        try
        {
            var starts = await _clusters.Source.ListOffsetsAsync(idle.Keys, SourceOffsetKind.LogStart, ct);
            var ends = await _clusters.Source.ListOffsetsAsync(idle.Keys, SourceOffsetKind.HighWatermark, ct);
            foreach (SourcePartition key in idle.Keys.Where(k => starts[k].Error == KafkaError.None && ends[k].Error == KafkaError.None))
            {
                idle[key].Update(s => s with { SourceStart = starts[key].Offset, SourceEnd = ends[key].Offset });
            }
        }
        catch (SourceException)
        {
            // The partitions report the outage, and their lag in time grows.
        }
    }
}

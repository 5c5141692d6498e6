using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Cluster;

/// <summary>Plugs mirror topics into the broker: attaches their check to replicas, and serves the mirror's calls. Thread-safe.</summary>
internal sealed class BrokerMirrors(LocalNode self, ClusterView cluster, MetadataBarrier barrier, BrokerGroups groups)
    : IMirrors, IReplicaPlugin
{
    private readonly ConcurrentDictionary<TopicId, (MirrorLag Lag, long AtMs, string Source)> _reports = [];

    public void Attach(PartitionReplica replica)
    {
        if (!replica.Topic.IsInternal)
        {
            replica.Hooks.AddCheck(new MirrorCheck(replica, cluster));
        }
    }

    /// <summary>Drops the reports of topics that were deleted or promoted, or have another source.</summary>
    public void OnTopicsKnown()
    {
        foreach ((TopicId topic, (_, _, string source)) in _reports)
        {
            if (cluster.Hosted.Catalog.Find(topic)?.Config.MirrorSource != source)
            {
                _reports.TryRemove(topic, out _);
            }
        }
    }

    public async ValueTask<BrokerError?> CheckSource(string topic, string source, CancellationToken cancellation) =>
        await barrier.Pass().WaitAsync(cancellation) ?? MirrorErrors.CheckSource(cluster, topic, source);

    public async ValueTask<Result<OffsetImport>> ImportOffsets(
        string group, IReadOnlyList<OffsetToStore> offsets, CancellationToken cancellation)
    {
        if (offsets.Count == 0)
        {
            return new BrokerError(ErrorCode.InvalidArgument, "offsets is empty; send at least one");
        }

        BrokerError? error = await barrier.Pass().WaitAsync(cancellation);
        foreach (OffsetToStore offset in offsets)
        {
            error ??= MirrorErrors.CheckSource(cluster, offset.Partition.Topic, source: null);
        }

        return error ?? await groups.Import(group, offsets, cancellation);
    }

    public void Report(MirrorLag lag)
    {
        if (cluster.Hosted.Catalog.Find(lag.Topic) is { Config.IsMirror: true } topic)
        {
            _reports[topic.Id] = (lag, self.MonotonicMs, topic.Config.MirrorSource);
        }
    }

    public (MirrorLag Lag, long AgeMs)? LastReport(TopicId topic) =>
        _reports.TryGetValue(topic, out var report) ? (report.Lag, self.MonotonicMs - report.AtMs) : null;
}

using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// The partition <c>__cluster_metadata</c> and what its records add up to. An ordinary partition: a change is real when its record is
/// committed, and is applied only then.
/// Failure policy: a change that is refused (disk full, busy, stopping) has not happened; there is no other kind of failure that the
/// process survives. A record that cannot be read refuses the start.
/// Ownership: one caller at a time, under <see cref="ChangeLock"/>.
/// </summary>
internal sealed class MetadataLog(PartitionReplica replica, IBrokerThreads threads, BrokerSettings settings)
{
    /// <summary>How long a change waits for a majority; a node alone waits for its disk only.</summary>
    private const int CommitMsMax = 10_000;

    /// <summary>Name of the topic.</summary>
    public const string TopicName = "__cluster_metadata";

    /// <summary>Its id, the same in every cluster.</summary>
    public static TopicId TopicId { get; } = new(new Guid("00000000-0000-0000-0000-00000000006d"));

    /// <summary>Its only partition.</summary>
    public static PartitionId PartitionId => new(TopicId, 0);

    /// <summary>Kept for ever, in small segments, durable; formed with the founders of the cluster.</summary>
    public static TopicInfo TopicWith(int segmentBytesMax, IReadOnlyList<FormedVoter> founders) => new(
        TopicName,
        TopicId,
        1,
        founders.Count,
        new Dictionary<string, string>(),
        new TopicConfig { RetentionMs = -1, SegmentBytesMax = segmentBytesMax, SegmentAgeMsMax = long.MaxValue },
        "")
    {
        Placements = [new PartitionPlacement(founders)],
    };

    private Offset _applied;

    /// <summary>The replica of the log on this node.</summary>
    public PartitionReplica Replica => replica;

    /// <summary>Records in front of this offset are applied.</summary>
    public Offset Applied => _applied;

    /// <summary>What the records applied so far add up to.</summary>
    public MetadataState State { get; private init; } = new(settings.TopicDefaults, replica.Topic);

    /// <summary>The same metadata, read on from another replica of the log.</summary>
    public MetadataLog With(PartitionReplica other) => new(other, threads, settings) { State = State, _applied = _applied };

    /// <summary>Applies all committed records; null, or why one cannot be.</summary>
    public BrokerError? CatchUp()
    {
        LogBounds bounds = replica.Log.Bounds;
        _applied = Offset.Max(_applied, bounds.LogStart);
        return MetadataReplay.Apply(
            State, replica.Log, ref _applied, bounds.HighWatermark, settings.Cluster?.Reads ?? ClusterFeatureName.All);
    }

    /// <summary>Appends records that belong together, waits until they are committed, and applies them.</summary>
    public async Task<BrokerError?> Change(IReadOnlyList<MetadataRecord> records, long nowMs)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        if (Build(builder, records, nowMs, out ReadOnlyMemory<byte> batch) is { } tooLarge)
        {
            return tooLarge;
        }

        var sink = new OneOutcome();
        int timeoutMs = settings.Cluster is null ? int.MaxValue : CommitMsMax;
        var command = new ProduceCommand(replica.Name, 0, RequiredAcks.Quorum, timeoutMs, Epoch.None);
        await replica.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), sink, isInternal: true);
        await threads.Until(sink.Done);
        ProduceOutcome outcome = await sink.Done;
        return outcome.Error ?? CatchUp();
    }

    /// <summary>Null when records fit into one change, else the refusal that <see cref="Change"/> would give.</summary>
    public BrokerError? CheckSize(params IReadOnlyList<MetadataRecord> records)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        return Build(builder, records, 0, out _);
    }

    private BrokerError? Build(BatchBuilder builder, IReadOnlyList<MetadataRecord> records, long nowMs, out ReadOnlyMemory<byte> batch)
    {
        bool hasAll = records.All(record => builder.TryAppend(nowMs, OptionalBytes.Null, record.Write()));
        batch = hasAll ? builder.Finish() : default;
        int bytesMax = Math.Min(Limits.BatchBytesDefault, TopicConfigKeys.BatchBytesMaxOf(replica.Topic.Config));
        return hasAll && batch.Length <= bytesMax
            ? null
            : new BrokerError(
                ErrorCode.LimitExceeded, $"the change of the metadata is larger than {bytesMax} bytes; nothing was changed: split it");
    }

    private sealed class OneOutcome : IProduceSink
    {
        private readonly TaskCompletionSource<ProduceOutcome> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<ProduceOutcome> Done => _done.Task;

        public void Completed(ulong correlationId, in ProduceOutcome outcome) => _done.SetResult(outcome);
    }
}

using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// The partition <c>__cluster_metadata</c> and the state built from it. An ordinary partition: a record is applied only once committed.
/// Failure policy: a rejected change (disk full, busy, stopping) has no effect; any other failure is fatal to the process. An unreadable
/// record prevents startup.
/// Ownership: one caller at a time, under <see cref="ChangeLock"/>.
/// </summary>
public sealed class MetadataLog(PartitionReplica replica, IBrokerThreads threads, NodeSettings settings)
{
    /// <summary>Timeout for a majority to commit a change. A single-node cluster waits only for its disk.</summary>
    private const int CommitMsMax = 10_000;

    /// <summary>The replica of the log on this node.</summary>
    public PartitionReplica Replica => replica;

    /// <summary>Records before this offset are applied.</summary>
    public Offset Applied => Replay.Applied;

    /// <summary>The state built from the records applied so far. Loading a snapshot replaces the object.</summary>
    public MetadataState State => Replay.State;

    internal PreviousCredentials PreviousCredentials => Replay.PreviousCredentials;

    /// <summary>The newest whole snapshot among the applied records, or null. Any thread.</summary>
    internal SnapshotRange? Snapshot => Replay.Snapshot;

    /// <summary>The size of the applied records after <see cref="Snapshot"/>. Any thread.</summary>
    internal long BytesAfterSnapshot => Replay.BytesAfterSnapshot;

    /// <summary>The largest batch that a change may have.</summary>
    internal int BatchBytesMax => Math.Min(Limits.BatchBytesDefault, replica.Topic.Config.AppendBytesMax);

    private MetadataReplay Replay { get; init; } =
        new(new MetadataState(NodeDefaults.Of(settings), replica.Topic), settings.SupportedFeatures);

    /// <summary>The same state, continuing from another replica of the log.</summary>
    public MetadataLog With(PartitionReplica other) => new(other, threads, settings) { Replay = Replay };

    /// <summary>Applies all committed records. Returns an error if one cannot be applied.</summary>
    public BrokerError? CatchUp() => Replay.Apply(replica.Log, replica.Log.Bounds.HighWatermark);

    /// <summary>Appends records as one batch, waits until they are committed, and applies them.</summary>
    public async Task<BrokerError?> Change(IReadOnlyList<MetadataRecord> records, long nowMs) =>
        await WaitForCommit(await Append(records, nowMs, Epoch.None));

    /// <summary>
    /// Like <see cref="Change"/>, but with a batch for each record, and all in flight together. After an error any of them may be in the
    /// log.
    /// </summary>
    internal async Task<BrokerError?> ChangeEach(IEnumerable<MetadataRecord> records, long nowMs)
    {
        Epoch epoch = replica.View.Epoch; // so that no other leader's records come between them
        List<Result<AwaitableProduce>> appends = [];
        foreach (MetadataRecord record in records)
        {
            appends.Add(await Append([record], nowMs, epoch));
        }

        BrokerError? firstError = null;
        foreach (Result<AwaitableProduce> append in appends)
        {
            BrokerError? error = await WaitForCommit(append);
            firstError ??= error;
        }

        return firstError;
    }

    /// <summary>Null if the records fit into one batch; otherwise the error that <see cref="Change"/> would return.</summary>
    public BrokerError? CheckSize(params IReadOnlyList<MetadataRecord> records)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        return Build(builder, records, 0, out _);
    }

    private async Task<Result<AwaitableProduce>> Append(IReadOnlyList<MetadataRecord> records, long nowMs, Epoch epoch)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        if (Build(builder, records, nowMs, out ReadOnlyMemory<byte> batch) is { } tooLarge)
        {
            return tooLarge;
        }

        var callback = new AwaitableProduce();
        int timeoutMs = settings.Cluster is null ? int.MaxValue : CommitMsMax;
        var command = new ProduceCommand(replica.Name, 0, RequiredAcks.Quorum, timeoutMs, epoch);
        await replica.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), callback, isInternal: true);
        return callback;
    }

    private async Task<BrokerError?> WaitForCommit(Result<AwaitableProduce> append)
    {
        if (!append.IsOk)
        {
            return append.Error;
        }

        await threads.Until(append.Value.Done);
        ProduceOutcome outcome = await append.Value.Done;
        return outcome.Error ?? CatchUp();
    }

    private BrokerError? Build(BatchBuilder builder, IReadOnlyList<MetadataRecord> records, long nowMs, out ReadOnlyMemory<byte> batch)
    {
        bool hasAll = records.All(record => builder.TryAppend(nowMs, OptionalBytes.Null, record.Write()));
        batch = hasAll ? builder.Finish() : default;
        return hasAll && batch.Length <= BatchBytesMax
            ? null
            : new BrokerError(
                ErrorCode.LimitExceeded, $"the metadata change is larger than {BatchBytesMax} bytes; nothing was changed: split it");
    }
}

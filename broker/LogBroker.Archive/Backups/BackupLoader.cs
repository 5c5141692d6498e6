using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Loads a restored compacted partition from its backup, on its leader. The records keep their offsets, and are replicated like any others.
/// The log's end is all the progress there is, so any leader can go on. Rules: docs/internals/archive.md.
/// </summary>
public sealed class BackupLoader(ArchiveNode node, ChainReader reader, PartitionReplica replica) : LeaderWork(node, replica)
{
    private const int ImportTimeoutMs = 30_000;

    private readonly TopicRestored.Types.Partition _restored = replica.Topic.Archive.RestoredPartition(replica.Index)!;
    private ObjectChain? _chain;

    /// <summary>The end that the log of a restored partition must reach before it takes other records; 0 for other partitions.</summary>
    internal static Offset LoadedEnd(PartitionReplica replica) => new(
        replica.Topic.Archive.Restored is { BackupClusterId.IsEmpty: false }
            ? replica.Topic.Archive.RestoredPartition(replica.Index)?.Next ?? 0
            : 0);

    public static bool IsLoaded(PartitionReplica replica)
    {
        Offset end = LoadedEnd(replica);
        if (end == Offset.Zero)
        {
            return true;
        }

        LogBounds bounds = replica.Log.Bounds;
        return bounds.HighWatermark >= end && bounds.LogStart.Value >= replica.Topic.Archive.RestoredPartition(replica.Index)!.Start;
    }

    /// <summary>The cluster that has the backup of a restored partition.</summary>
    public static ByteString ClusterOf(TopicRestored topic, TopicRestored.Types.Partition partition) =>
        partition.BackupClusterId.IsEmpty ? topic.BackupClusterId : partition.BackupClusterId;

    public override PartitionArchive Status()
    {
        PartitionArchive status = base.Status();
        status.Kind = PartitionArchive.Types.Kind.Restoring;
        status.IsListed = true;
        status.ArchivedEndOffset = _restored.Next;
        return status;
    }

    public override async Task<ObjectChain> ListAgain()
    {
        string prefix = ArchiveKeys.Of(ClusterOf(Replica.Topic.Archive.Restored!, _restored)).Backup(Replica.Id, _restored.Backup);
        IReadOnlyList<StoredObject> objects = await Node.Store.List(prefix);
        return objects.Count == 0 && _restored.Start < _restored.End
            ? throw new ArchiveException(
                $"the backup below {prefix} is gone, probably replaced by its running cluster; restore into nodes with empty directories")
            : ObjectChain.Of(Replica.Id, prefix, objects).UpTo(new(_restored.End)).From(new(_restored.Start));
    }

    protected override bool IsDue() => true;

    protected override async Task<bool> Step()
    {
        LogBounds bounds = Replica.Log.Bounds;
        if (bounds.HighWatermark < bounds.End)
        {
            return false; // an import with an unknown outcome
        }

        if (bounds.LogStart.Value < _restored.Start && bounds.End.Value >= _restored.Start)
        {
            Require((await Replica.LogStart.DeleteRecords(new Offset(_restored.Start), validateOnly: false)).Error);
        }
        else if (bounds.End.Value < _restored.End)
        {
            await LoadRecords(bounds.End);
        }
        else if (bounds.End.Value < _restored.Next)
        {
            await Import([], bounds.End, new Offset(_restored.Next));
        }
        else
        {
            Replica.Maintain(); // ends this work
            return false;
        }

        return true;
    }

    protected override void OnPaused(Exception? failure)
    {
        if (failure is not null)
        {
            _chain = null;
        }
    }

    private static void Require(BrokerError? error)
    {
        if (error is not null)
        {
            throw new ArchiveException($"the backup cannot be loaded: {error.Message}");
        }
    }

    private async Task LoadRecords(Offset end)
    {
        _chain ??= await ListAgain();
        Offset from = Offset.Max(end, _chain.Start);
        if (from.Value >= _restored.End || from - end > Limits.ImportOffsetsMax / 2)
        {
            await Import([], end, Offset.Min(new Offset(_restored.End), end + (Limits.ImportOffsetsMax / 2)));
            return;
        }

        using LogSlice slice = await reader.Read(_chain, from, new(_restored.End), Node.Settings.DownloadBytesMax, skipsAborted: true);
        Task imported;
        using (SliceMemory batches = slice.Open())
        {
            imported = Import(batches.Bytes.Span, end, slice.NextOffset);
        }

        await imported;
    }

    /// <summary>Appends batches as a mirror does: without their producers, and with empty batches for all other offsets.</summary>
    private Task Import(ReadOnlySpan<byte> batches, Offset from, Offset end)
    {
        end = Offset.Min(end, from + Limits.ImportOffsetsMax);
        Result<BatchImport> import = BatchImport.Check(batches, from, end);
        Require(import.Error);
        var converted = BatchBuffer.Rent(import.Value.Bytes);
        import.Value.Write(batches, converted.Span);
        var command = new ProduceCommand(Replica.Name, 0, Replication.RequiredAcks.Quorum, ImportTimeoutMs, Epoch.None)
        {
            ExpectedOffset = from.Value,
            Import = new ImportedRange("", end) { IsRestore = true },
        };
        var callback = new AwaitableProduce();
        Replica.Import(command, converted, int.CreateSaturating(import.Value.Records), callback);
        return Acknowledged();

        async Task Acknowledged() => Require((await callback.Done).Error);
    }
}

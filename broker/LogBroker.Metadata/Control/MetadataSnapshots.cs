using System.Collections.Concurrent;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Keeps the metadata log short. The controller appends a snapshot when the log has grown, and a little later moves the log start to it.
/// Each step follows from the log alone, so any controller continues after a crash. Rules R51 to R54 in docs/internals/replication.md.
/// Ticks run on the tick thread, and at most one round runs at a time.
/// </summary>
public sealed class MetadataSnapshots(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, ChangeLock changes, ClusterView cluster,
    Controller controller, ITopicHosting hosting, ClusterFeatures features, TickWatches watches) : IReplicaPlugin
{
    /// <summary>The pause between rounds. Live followers copy a snapshot meanwhile, so that the trim does not reset them.</summary>
    private const int PauseMs = 1_000;
    private const int ResponseWaitMs = 1_000;

    /// <summary>More than a batch and its record add to the bytes of a part.</summary>
    private const int PartOverheadBytes = 256;

    /// <summary>All changes wait for a snapshot, so its parts share their round trips and syncs.</summary>
    private const int PartsInFlightMax = 4;

    /// <summary>What each node has reported in this round.</summary>
    private readonly ConcurrentDictionary<NodeId, long> _applied = new();

    private long _nextRoundMs;

    /// <summary>Whatever another replica reports, the metadata log never starts after its newest whole snapshot (R51).</summary>
    public void Attach(PartitionReplica replica)
    {
        if (replica.Context.IsMetadata)
        {
            replica.LogStart.AdoptedStartMax = () => DurableSnapshotStart(replica.Log);
        }
    }

    public void Tick()
    {
        if (cluster.IsController && self.MonotonicMs >= Volatile.Read(ref _nextRoundMs) && (StartToTrimTo() is not null || IsSnapshotDue()))
        {
            Volatile.Write(ref _nextRoundMs, long.MaxValue);
            threads.Start(RunRound);
        }
    }

    public void Receive(NodeId from, MetadataAppliedFrame frame)
    {
        if (frame.HasApplied)
        {
            _applied[from] = frame.Applied;
        }
        else
        {
            threads.Start(() => Respond(from));
        }
    }

    /// <summary>The start of the newest snapshot, if all of it is on this node's disk and the log begins earlier.</summary>
    private Offset? StartToTrimTo()
    {
        PartitionLog log = cluster.Metadata.Replica.Log;
        Offset start = DurableSnapshotStart(log);
        return start > log.Bounds.LogStart ? start : null;
    }

    private Offset DurableSnapshotStart(PartitionLog log) =>
        cluster.MetadataIfBootstrapped?.Snapshot is { } snapshot && snapshot.End <= log.Bounds.Flushed ? snapshot.Start : Offset.Zero;

    /// <summary>A large state waits for as many bytes of changes, so snapshots are at most about half of what is written.</summary>
    private bool IsSnapshotDue()
    {
        MetadataLog metadata = cluster.Metadata;
        return metadata.BytesAfterSnapshot >= Math.Max(self.Settings.MetadataSnapshotBytes, metadata.Snapshot?.Bytes ?? 0)
            && metadata.Replica.Log.SizeBytes >= self.Settings.MetadataSnapshotBytes // the size that an operator can check
            && !logs.Space.IsFull;
    }

    private async Task RunRound()
    {
        try
        {
            if (StartToTrimTo() is { } start)
            {
                await threads.Until(cluster.Metadata.Replica.LogStart.DeleteRecords(start, validateOnly: false));
            }

            if (IsSnapshotDue() && await features.Commit(ClusterFeature.Snapshots, CancellationToken.None) is null)
            {
                await AskNodes();
                _ = await controller.RunReconciled<bool>(CancellationToken.None, async () => await Write() is { } error ? error : true);
            }
        }
        finally
        {
            Volatile.Write(ref _nextRoundMs, self.MonotonicMs + PauseMs);
        }
    }

    private async Task AskNodes()
    {
        _applied.Clear();
        NodeId[] others = [.. cluster.Members.Select(member => member.Node).Where(node => node != self.Id)];
        foreach (NodeId node in others)
        {
            peers.Send(node, new MetadataAppliedMessage(new MetadataAppliedFrame()));
        }

        await watches.Until(() => others.All(node => _applied.ContainsKey(node) || !peers.IsReachable(node)), ResponseWaitMs);
    }

    private Task Respond(NodeId to) => changes.Run(async () =>
    {
        if (cluster.MetadataIfBootstrapped is not { } metadata || metadata.CatchUp() is not null)
        {
            return;
        }

        await hosting.Reconcile();
        if (hosting.TryRemoveLeftovers())
        {
            peers.Send(to, new MetadataAppliedMessage(new MetadataAppliedFrame { Applied = metadata.Applied.Value }));
        }
    });

    /// <summary>Runs under the controller's lock, so that the parts follow each other and the state that they have.</summary>
    private async Task<BrokerError?> Write()
    {
        MetadataLog metadata = cluster.Metadata;
        long forgettableBefore = hosting.TryRemoveLeftovers() ? ForgettableBefore(metadata) : 0;
        if (await controller.Commit(new MetadataRecord.DeletionsForgotten(forgettableBefore)) is { } refused)
        {
            return refused;
        }

        Offset start = metadata.Applied;
        byte[] snapshot = metadata.State.WriteSnapshot();
        int partBytes = Math.Min(self.Settings.MetadataSnapshotPartBytes, metadata.BatchBytesMax - PartOverheadBytes);
        foreach (MetadataRecord.SnapshotPart[] parts in Split(snapshot, start, partBytes).Chunk(PartsInFlightMax))
        {
            if (metadata.Applied != start + parts[0].Index || changes.IsStopRequested)
            {
                break;
            }

            if (await metadata.ChangeEach(parts, self.WallClockMs) is { } error)
            {
                return error;
            }
        }

        if (metadata.Snapshot?.Start == start)
        {
            ControlLog.SnapshotWritten(self.Log, start.Value, snapshot.Length, metadata.State.Deleted.Count);
        }

        await hosting.Reconcile();
        return null;
    }

    private static IEnumerable<MetadataRecord.SnapshotPart> Split(byte[] snapshot, Offset start, int partBytes)
    {
        int count = (snapshot.Length + partBytes - 1) / partBytes;
        for (int index = 0; index < count; index++)
        {
            int from = index * partBytes;
            ByteString bytes = UnsafeByteOperations.UnsafeWrap(snapshot.AsMemory(from, Math.Min(partBytes, snapshot.Length - from)));
            yield return new MetadataRecord.SnapshotPart(start, index, count, bytes);
        }
    }

    /// <summary>The offset before which deletions are older than the last snapshot, and every member has applied them (R53).</summary>
    private long ForgettableBefore(MetadataLog metadata)
    {
        if (metadata.State.Archive.Restore is { IsFinished: false })
        {
            return 0; // a repeated restore must not bring back a topic that was deleted meanwhile
        }

        return metadata.State.Members.Members
            .Where(member => member.Node != self.Id)
            .Select(member => _applied.GetValueOrDefault(member.Node))
            .Append(metadata.Snapshot?.Start.Value ?? 0)
            .Min();
    }
}

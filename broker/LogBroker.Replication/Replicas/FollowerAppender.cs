using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Applies the leader's log to a follower: appends entries (R16), and removes what the leader lacks by truncation (R17) or by a reset,
/// which discards the log and restarts it at the leader's log start (R26). Propagates each change to producer state, delayed fetches and
/// the hooks. Used only from the partition's loop. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class FollowerAppender(
    ReplicaContext replica,
    ReplicaProducers producers,
    ProducerSnapshotTransfer snapshotTransfer,
    ReplicaReads reads,
    ReplicaConsistency consistency,
    FollowerLag lag,
    ReplicaLogStart logStart,
    PeerFaults faults,
    FetchPace pace)
{
    private static readonly EpochMarker[] NoMarkers = [];

    private readonly bool _wasStale = StaleLogs.Contains(replica.Env.Logs.State, replica.Id);

    /// <summary>
    /// Handles a fetch response. Returns false if the core rejected it for appending; the caller must then apply the core's decision
    /// (truncation or reset) before the next message.
    /// </summary>
    public bool TryApplyResponse(in RaftSender sender, FetchResult result, PartitionMessage message)
    {
        snapshotTransfer.Receive(result, message.Received);
        if (!replica.Core.Receive(sender, result))
        {
            return false;
        }

        logStart.OnLeaderLogStart(result.LogStart);
        if (message.Received is not { Length: > 0 } entries || ProducerSnapshotTransfer.CarriesSnapshot(result))
        {
            replica.Core.EntriesAppended(result, NoMarkers, replica.Core.End, isRefused: false);
            lag.OnResponse(result.HighWatermark);
            consistency.OnEntries([]);
            return true;
        }

        if (_wasStale && !replica.Core.IsGrantedVotingRights && ReplicaConsistency.HasCompactedBatch(entries.Span))
        {
            // C7: this log may have keys whose tombstones are gone. It is a prefix of the leader's, so no record is lost.
            replica.Core.EntriesAppended(result, NoMarkers, replica.Core.End, isRefused: true);
            ReplicationLog.StaleLogDiscarded(replica.Self.Log, replica.Name.ToString(), replica.Core.End.Value);
            replica.Log.Abandon(isWhole: true);
            return true;
        }

        Append(sender.Node, result, entries, message);
        return true;
    }

    /// <summary>Truncates entries that the leader does not have (R17).</summary>
    public void Truncate(LogPosition at)
    {
        LogPosition before = replica.Log.Bounds.Appended;
        Offset end = replica.Core.Epochs.TruncationPoint(at.Epoch, at.Offset, before.Offset).Offset;
        if (replica.Core.CommitsBeforeFsync && !TryPrepareTruncatingCommitted(end))
        {
            ReopenAfterDataLoss(isWhole: true);
            return;
        }

        ReplicaHooks? hooks = replica.Core.CommitsBeforeFsync ? replica.Hooks : null; // only durability=memory loses committed records
        hooks?.Each(hook => hook.BeforeTruncate(end));
        if (!replica.Log.Truncate(at.Epoch, at.Offset))
        {
            return; // the log is damaged, and will be copied from the leader again
        }

        replica.Hooks.Gate?.OnTruncated(end);
        hooks?.Each(hook => hook.AfterTruncate(end));
        LogBounds bounds = replica.Log.Bounds;
        ReplicationLog.Truncated(replica.Self.Log, replica.Name.ToString(), before.ToString(), bounds.Appended.ToString());
        producers.Truncate(bounds.End);
        reads.Truncate(bounds.End);
        replica.Core.Truncated(bounds.Appended, bounds.Durable);
    }

    /// <summary>Empties the log and restarts it at the leader's log start (R26), with the voter sets of that epoch (R31).</summary>
    public void Reset(LogPosition start, VoterSets? voterSets)
    {
        ReplicationLog.Reset(replica.Self.Log, replica.Name.ToString(), replica.Log.Bounds.Appended.ToString(), start.ToString());
        if (snapshotTransfer.TakeReceived(start.Offset) is { } sent)
        {
            producers.Store(sent, ProducerSnapshot.UpToOf(sent)); // durable with the reset
        }

        lag.Forget();
        replica.Hooks.Each(static hook => hook.BeforeTruncate(Offset.None));
        replica.Log.Reset(start, voterSets);
        producers.Forget(start.Offset);
        replica.Core.ResetDone(start);
        replica.Hooks.Each(static hook => hook.AfterTruncate(Offset.None));
    }

    /// <summary>
    /// Called when other replicas have lost records that were committed but not fsynced. This replica reopens without its high watermark
    /// hint, so a normal truncation removes those records and it keeps its voting rights. If that would leave the log incomplete, it
    /// discards the log and copies the leader's.
    /// </summary>
    public void ReopenAfterDataLoss(bool isWhole)
    {
        ReplicationLog.GivenUp(replica.Self.Log, replica.Name.ToString(), replica.Log.Bounds.Appended.ToString());
        replica.Log.Abandon(isWhole);
    }

    private void Append(NodeId leader, FetchResult result, BatchBuffer entries, PartitionMessage message)
    {
        ImmutableArray<EpochMarker> before = replica.Log.Epochs.Markers;
        Offset from = replica.Log.Bounds.End;
        if (replica.Hooks.Gate?.TryBeginReplicating(entries.Span) == false)
        {
            replica.Core.EntriesAppended(result, NoMarkers, from, isRefused: true);
            return;
        }

        // By this node's own clock, a copy would restart retention.
        AppendTime appendedBy = message.AppendedByMs > 0 ? message.AppendedByMs : replica.Self.AppendTime;
        ReplicationOutcome outcome = replica.Log.AppendReplicated(
            entries.Memory, replica.Core.Epoch, appendedBy, message.AppendedMs > 0 ? message.AppendedMs : null, result.HighWatermark);
        ImmutableArray<EpochMarker> markers = replica.Log.Epochs.Markers;
        if (outcome.Error is { } error)
        {
            faults.OnEntriesRefused(leader, error);
        }

        // The leader may defer high watermark updates unless this follower has readers: consumers, or hooks.
        replica.Core.AcceptsDeferredWatermark = !reads.HasServedAsFollower && !replica.Hooks.ReadCommittedRecords;
        Offset end = outcome.Position.Offset;
        bool hasMarker = markers.Length > before.Length;

        // After more bytes the next fetch does not wait for their flush, so that network and disk work at the same time.
        bool isTiny = entries.Length <= LogEnvironment.TinyAppendBytesMax;
        replica.Core.EntriesAppended(
            result, hasMarker ? [.. markers.Skip(before.Length)] : NoMarkers, end, isRefused: outcome.Error is not null, isTiny);
        lag.OnResponse(result.HighWatermark);
        consistency.OnEntries(entries.Span);
        replica.Env.Metrics.ReplicatedBytes.Add(entries.Length);
        pace.OnReceived(entries.Length, result.HighWatermark);
        if (end > from)
        {
            reads.OnAppended(end, producers.OnReplicated(entries.Span, end));
        }

        if (hasMarker || (end > from && replica.NeedsFlush))
        {
            replica.RequestFlush(); // an epoch marker must be durable regardless of the topic's durability (R11)
        }
    }

    /// <summary>
    /// Prepares to truncate records that may have been committed before a power loss. Returns false if the remaining log would be
    /// incomplete: compaction has removed records that the truncated ones superseded, or the only producer snapshot for the deleted
    /// records extends past the truncation point.
    /// </summary>
    private bool TryPrepareTruncatingCommitted(Offset end) =>
        end >= replica.Log.SupersededUpto && producers.TryPrepareTruncatingCommitted(end);
}

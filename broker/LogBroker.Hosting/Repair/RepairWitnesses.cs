using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>Decides whose word counts as <see cref="RepairEvidence"/> for one attempt. Does no I/O.</summary>
/// <param name="env">The node.</param>
/// <param name="partition">The partition.</param>
/// <param name="others">What the reachable nodes have just reported of their replicas.</param>
/// <param name="storedEpoch">The stored epoch of the quarantined replica.</param>
/// <param name="epochs">Its epoch markers.</param>
internal sealed class RepairWitnesses(
    ReplicaEnvironment env, PartitionInfo partition, ReportedReplica[] others, Epoch? storedEpoch, LogEpochs epochs)
{
    public ReportedReplica? ConfirmedLeader =>
        Array.Find(others, other => other.State.IsConfirmedLeader && IsOfSameRecovery(other.State.Epoch));

    /// <summary>The response of the voter with the greatest log start after the batch, or null.</summary>
    public CopiesResponse? VoterThatDeleted(CopySearch search) => search.Refusals.Values
        .Where(response => response.HasVote && response.Start > search.Wanted.Offset.Value && IsOfSameRecovery(response.Epoch))
        .MaxBy(response => response.Start);

    /// <summary>The response of the confirmed leader, if that still led the same epoch when it responded.</summary>
    public CopiesResponse? LeadersRefusal(CopySearch search) =>
        ConfirmedLeader is { } leader && search.Refusals.GetValueOrDefault(leader.Node) is { IsLeader: true } response
            && response.Epoch == leader.State.Epoch ? response : null;

    public bool HasCommittedAnother(CopySearch search) => search.Refusals.Values.Any(
        other => other.LacksBatch && other.HighWatermark > search.Wanted.Offset.Value && IsOfSameRecovery(other.Epoch));

    /// <summary>False if the voters have changed since the batch, because earlier ones may have committed it.</summary>
    public bool AllOtherVotersLack(CopySearch search)
    {
        EpochMarker[] markers = [.. epochs.Markers.Where(marker => marker.Epoch >= search.Wanted.Epoch)];
        VoterSets sets = partition.VoterSetsOf(markers.FirstOrDefault().VoterSets);
        bool Lacks(NodeId node) =>
            search.Refusals.GetValueOrDefault(node) is { HasVote: true, LacksBatch: true } response && IsOfSameRecovery(response.Epoch);

        return markers.All(marker => marker.VoterSets == markers[0].VoterSets)
            && !sets.IsOnly(env.Self.Id)
            && sets.All.Where(node => node != env.Self.Id).All(Lacks);
    }

    /// <summary>False for a replica from before the last recovery, or from one that this node does not know yet (R59).</summary>
    private bool IsOfSameRecovery(int epoch)
    {
        int own = storedEpoch?.Value ?? 0;
        int known = Math.Max(own, ReplicaRecovery.RecordedEpochOf(env.Peers, partition.Topic, partition.Index).Value);
        int recovered = partition.Topic.LastRecoveryOf(partition.Index)?.Position.Epoch.Value ?? 0;
        return epoch >= recovered && epoch - known <= RaftCore.EpochJumpMax;
    }
}

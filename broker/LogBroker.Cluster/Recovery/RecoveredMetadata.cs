using LogBroker.Protocol;
using LogBroker.Raft;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;

namespace LogBroker.Cluster;

/// <summary>Builds the records that a recovery from a lost majority appends to the metadata log (R48). Deterministic.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
internal static class RecoveredMetadata
{
    /// <summary>More producer ids than a lost log tail can have allocated.</summary>
    public const int ProducerIdGap = 1_000_000_000;

    private const int ClusterRecordCount = 3;

    /// <summary>
    /// The offset up to which a node must apply the metadata log to know the recovery's result; only reassignments follow.
    /// </summary>
    public static long EndOf(RecoveryDecision decision) =>
        decision.Change() + ClusterRecordCount + decision.Survivors.Count + decision.Partitions.Count;

    public static List<MetadataRecord> RecordsOf(RecoveryDecision decision, MetadataState before) =>
    [
        new MetadataRecord.FeatureUsed(ClusterFeature.Recovery),
        new MetadataRecord.FeatureUsed(ClusterFeature.Membership),
        new MetadataRecord.ProducerIdBlock(before.NextProducerId, ProducerIdGap),
        .. decision.Survivors.Select(s => new MetadataRecord.NodeAdmitted(new NodeId(s.NodeId), s.PeerAddress)),
        .. decision.Partitions.Select(p => new MetadataRecord.PartitionRecovered(
            p.Partition(), p.VoterIds(), decision.Change(), new LogPosition(new Epoch(decision.Epoch), new Offset(p.End)))),
        .. from p in decision.Partitions
           let target = before.Find(p.Partition())!.Value.FinalNodes
           where !VoterSets.AreSame(target, p.VoterIds())
           select new MetadataRecord.TargetAssigned(p.Partition(), target),
    ];
}

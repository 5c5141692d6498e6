using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>Builds the records that a recovery from a lost majority appends to the metadata log (R48). Deterministic.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md and docs/internals/archive.md.</remarks>
internal static class RecoveredMetadata
{
    /// <summary>More producer ids than version 0.6.0 can have allocated in a lost log tail.</summary>
    public const int ProducerIdGap = 1_000_000_000;

    private const int ClusterRecordCount = 3;

    /// <summary>
    /// The offset up to which a node must apply the metadata log to know the recovery's result; only reassignments follow.
    /// </summary>
    public static long EndOf(RecoveryDecision decision)
    {
        int archived = ContinuedAfterArchive(decision).Count();
        int archiveRecords = archived > 0 ? archived + 1 : 0;
        return decision.Change() + ClusterRecordCount + archiveRecords + decision.Survivors.Count + decision.Partitions.Count;
    }

    public static List<MetadataRecord> RecordsOf(RecoveryDecision decision, MetadataState before) =>
    [
        new MetadataRecord.FeatureUsed(ClusterFeature.Recovery),
        new MetadataRecord.FeatureUsed(ClusterFeature.Membership),
        new MetadataRecord.ProducerIdBlock(before.NextProducerId, ProducerIdGap),
        .. ArchiveRecordsOf(decision, before),
        .. decision.Survivors.Select(s => new MetadataRecord.NodeAdmitted(new NodeId(s.NodeId), s.PeerAddress)),
        .. decision.Partitions.Select(p => new MetadataRecord.PartitionRecovered(
            p.Partition(), p.VoterIds(), decision.Change(), new LogPosition(new Epoch(decision.Epoch), new Offset(p.End)))),
        .. from p in decision.Partitions
           let target = before.Find(p.Partition())!.Value.FinalNodes
           where !VoterSetRules.AreSame(target, p.VoterIds())
           select new MetadataRecord.TargetAssigned(p.Partition(), target),
    ];

    /// <summary>The archived partitions whose local log begins at the end of their objects.</summary>
    private static IEnumerable<RecoveryDecision.Types.Partition> ContinuedAfterArchive(RecoveryDecision decision) =>
        decision.Partitions.Where(partition => partition.Stored is { BackupId: 0 });

    /// <summary>Without its record, a leader would take the objects before its local start for deleted (A6).</summary>
    private static List<MetadataRecord> ArchiveRecordsOf(RecoveryDecision decision, MetadataState before)
    {
        List<MetadataRecord> records = [];
        foreach (RecoveryDecision.Types.Partition partition in ContinuedAfterArchive(decision))
        {
            var topic = new PartitionsArchived.Types.Topic
            {
                TopicId = partition.TopicId,
                Generation = before.Topic(partition.Partition().Topic)!.Archive.Generation,
                Partitions = { partition.Index },
            };
            records.Add(new MetadataRecord.ArchiveChanged(
                new ArchiveChange { Archived = new PartitionsArchived { StoreId = decision.StoreId, Topics = { topic } } }));
        }

        return records.Count > 0 ? [new MetadataRecord.FeatureUsed(ClusterFeature.Archive), .. records] : [];
    }
}

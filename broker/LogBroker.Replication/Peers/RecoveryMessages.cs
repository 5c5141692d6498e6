using Google.Protobuf;
using LogBroker.Protocol;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;
using RecoveryReport = LogBroker.Protocol.Peer.V1.RecoveryReport;

namespace LogBroker.Replication;

/// <summary>In a recovery from a lost majority, a survivor's report of its logs; resent until it has the decision (R45).</summary>
public sealed record RecoveryReported(RecoveryReport Report) : PeerMessage;

/// <summary>The response to a report, from any survivor that has stored the decision.</summary>
public sealed record RecoveryDecided(RecoveryDecision Decision) : PeerMessage;

/// <summary>Checks the messages of <c>recovery.proto</c>, and reads their ids. Pure. Rules: docs/internals/replication.md.</summary>
public static class RecoveryMessages
{
    private const int IdBytes = 16;

    /// <summary>True for a report with well-formed ids and a replica of the metadata log.</summary>
    public static bool IsValid(RecoveryReport report) => report.Request?.Id.Length == IdBytes
        && report.Partitions.All(p => p.TopicId.Length == IdBytes)
        && report.Partitions.Any(p => p.Partition() == MetadataPartition.PartitionId && p is { IsKnown: true, Replica: not null });

    /// <summary>True for a decision with well-formed ids and voters, which begins with the metadata partition.</summary>
    public static bool IsValid(RecoveryDecision decision) => decision.Id.Length == IdBytes
        && decision.Partitions.All(p => p.TopicId.Length == IdBytes && p.Voters.Contains(p.Source))
        && decision.Partitions.FirstOrDefault()?.Partition() == MetadataPartition.PartitionId;

    public static PartitionId Partition(this RecoveryReport.Types.Partition entry) => new(new TopicId(entry.TopicId.ToId()), entry.Index);

    public static PartitionId Partition(this Protocol.Peer.V1.ReplicaState state) =>
        new(new TopicId(state.TopicId.ToIdOrEmpty()), state.Index);

    public static PartitionId Partition(this RecoveryDecision.Types.Partition entry) =>
        new(new TopicId(entry.TopicId.ToId()), entry.Index);

    public static NodeId[] VoterIds(this RecoveryDecision.Types.Partition entry) => [.. entry.Voters.Select(v => new NodeId(v))];

    /// <summary>The reassignment id of the recovered voter sets: the offset at which the metadata log is continued.</summary>
    public static long Change(this RecoveryDecision decision) => decision.Partitions[0].End;

    public static bool IsFor(this RecoveryDecision decision, ByteString request) => decision.Survivors.Any(s => s.RequestId == request);
}

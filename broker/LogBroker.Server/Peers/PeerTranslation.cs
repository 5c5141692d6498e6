using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>
/// Converts the peer messages that are not on the hot path to and from protobuf, and validates what it reads. The wire names are released
/// and differ from the broker's: "Asked" is a request, "Told" and "Answered" a response, "Forming" is cluster bootstrap, "Roster" the
/// member list, and "Door" a forwarded Kafka request. <c>LedAsked</c> carries three requests:
/// which partitions the receiver leads (no fields), end offsets for consumer lag (<c>Places</c>), and a forwarded Kafka request.
/// See protos/logbroker/peer/v1/peer.proto. Pure.
/// </summary>
internal static class PeerTranslation
{
    private const int IdBytes = 16;
    private const int VotersMax = 2 * VoterLists.NodesMax;

    /// <summary>Converts a message to a frame.</summary>
    public static PeerFrame ToFrame(PeerMessage message) => message switch
    {
        PartitionMessage replica => new PeerFrame(PeerFrameKind.Replica, message, ToWire(replica)),
        LedPartitions led => new PeerFrame(PeerFrameKind.Led, message, ToWire(led)),
        LedPartitionsQuery => new PeerFrame(PeerFrameKind.LedAsked, message, new Wire.LedAsked()),
        PartitionEndsQuery request => new PeerFrame(PeerFrameKind.LedAsked, message, ToWire(request)),
        PartitionEndsReport report => new PeerFrame(PeerFrameKind.EndsTold, message, ToWire(report)),
        ForwardedRequest request => new PeerFrame(PeerFrameKind.LedAsked, message, new Wire.LedAsked
        {
            DoorId = ToWire(request.Id),
            DoorQuestion = ByteString.CopyFrom(request.Payload.Span),
        }),
        ForwardedResponse reply => new PeerFrame(PeerFrameKind.DoorAnswered, message, new Wire.DoorAnswered
        {
            Id = ToWire(reply.Id),
            Answer = ByteString.CopyFrom(reply.Payload.Span),
        }),
        BootstrapQuery => new PeerFrame(PeerFrameKind.FormingAsked, message, new Wire.FormingAsked()),
        OffsetsTopicRequest => new PeerFrame(PeerFrameKind.OffsetsTopicAsked, message, new Wire.OffsetsTopicAsked()),
        FeatureRequest request => new PeerFrame(
            PeerFrameKind.FeatureAsked, message, new Wire.FeatureAsked { Feature = request.Feature.Name }),
        BootstrapReport reply => new PeerFrame(PeerFrameKind.FormingAnswered, message, new Wire.FormingAnswered
        {
            Empty = reply.IsEmpty,
            ClusterId = reply.Cluster is { } cluster ? ToWire(cluster.Value) : ByteString.Empty,
        }),
        ClusterOffered offered => new PeerFrame(PeerFrameKind.ClusterOffered, message, ToWire(offered)),
        NodeRegistration registration =>
            new PeerFrame(PeerFrameKind.Registration, message, ToWire(registration.Node, registration.Defaults)),
        MemberListUpdate report => new PeerFrame(PeerFrameKind.Roster, message, MemberListTranslation.ToWire(report.Members)),
        VotersReport report => new PeerFrame(PeerFrameKind.VotersTold, message, MoveTranslation.ToWire(report)),
        LoadsQuery request => new PeerFrame(
            PeerFrameKind.LoadsAsked, message, new Wire.LoadsAsked { Round = request.Round, OnlyMoving = request.OnlyMoving }),
        RecoveryReported reported => new PeerFrame(PeerFrameKind.RecoveryReport, message, reported.Report),
        RecoveryDecided decided => new PeerFrame(PeerFrameKind.RecoveryDecision, message, decided.Decision),
        LoadsReport report => new PeerFrame(PeerFrameKind.LoadsTold, message, MoveTranslation.ToWire(report)),
        TransactionMessage transaction => new PeerFrame(PeerFrameKind.Transaction, message, TransactionTranslation.ToWire(transaction)),
        TransactionsTopicRequest => new PeerFrame(PeerFrameKind.TransactionsTopic, message, new Wire.TransactionsTopicFrame()),
        CompactionMessage compaction => new PeerFrame(PeerFrameKind.Compaction, message, TransactionTranslation.ToWire(compaction)),
        QueueMessage queue => new PeerFrame(PeerFrameKind.Queue, message, queue.Frame),
        MetadataAppliedMessage applied => new PeerFrame(PeerFrameKind.MetadataApplied, message, applied.Frame),
        ReplicaStatesMessage states => new PeerFrame(PeerFrameKind.ReplicaStates, message, states.Frame),
        CopiesRequestMessage request => new PeerFrame(PeerFrameKind.CopiesRequest, message, request.Frame),
        CopiesResponseMessage response => new PeerFrame(PeerFrameKind.CopiesResponse, message, response.Frame),
        MetadataEndMessage end => new PeerFrame(PeerFrameKind.MetadataEnd, message, end.Frame),
        RegistryMessage registry => new PeerFrame(PeerFrameKind.Registry, message, registry.Frame),
        ArchiveMessage archive => new PeerFrame(PeerFrameKind.Archive, message, archive.Frame),
        _ => throw new ArgumentException($"{message.GetType()} has no form on the wire", nameof(message)),
    };

    /// <summary>Converts the body of a frame to a message.</summary>
    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static PeerMessage ToMessage(IMessage body) => body switch
    {
        Wire.Replica replica => new PartitionMessage(
            Partition(replica.TopicId, replica.Partition), new DirectoryId(Id(replica.DirectoryId, "directory_id")), ToMessage(replica)),
        Wire.Led led => new LedPartitions(
        [
            .. led.Partitions.Select(p => new LedPartition(Partition(p.TopicId, p.Partition), PeerChecks.Epoch(p.Epoch))
            {
                Lagging = [.. p.LaggingNodes.Select(PeerChecks.RequiredNode)],
            }),
        ]),
        Wire.LedAsked { Places.Count: > 0 } request => ToMessage(request),
        Wire.LedAsked { DoorQuestion.Length: > 0 } request =>
            new ForwardedRequest(Id(request.DoorId, "door_id"), request.DoorQuestion.Memory),
        Wire.LedAsked => new LedPartitionsQuery(),
        Wire.EndsTold told => ToMessage(told),
        Wire.DoorAnswered reply => new ForwardedResponse(Id(reply.Id, "id"), reply.Answer.Memory),
        Wire.FormingAsked => new BootstrapQuery(),
        Wire.OffsetsTopicAsked => new OffsetsTopicRequest(),
        Wire.FeatureAsked requested => ClusterFeature.All.Contains(new ClusterFeature(requested.Feature))
            ? new FeatureRequest(new ClusterFeature(requested.Feature))
            : throw PeerViolation.Create($"the feature {PeerChecks.Text(requested.Feature, "feature")}"),
        Wire.FormingAnswered reply => new BootstrapReport(reply.Empty, OptionalCluster(reply.ClusterId)),
        Wire.ClusterOffered offered => ToMessage(offered),
        Wire.Registration registration => new NodeRegistration(ToMessage(registration)) { Defaults = ToDefaults(registration.Defaults) },
        Wire.Roster members => new MemberListUpdate(MemberListTranslation.ToMemberList(members)),
        Wire.VotersTold told => MoveTranslation.ToMessage(told),
        Wire.LoadsAsked request => new LoadsQuery(request.Round, request.OnlyMoving),
        Wire.RecoveryReport report when RecoveryMessages.IsValid(report) => new RecoveryReported(report),
        Wire.RecoveryDecision decision when RecoveryMessages.IsValid(decision) => new RecoveryDecided(decision),
        Wire.LoadsTold told => MoveTranslation.ToMessage(told),
        Wire.TransactionFrame transaction => TransactionTranslation.ToMessage(transaction),
        Wire.TransactionsTopicFrame => new TransactionsTopicRequest(),
        Wire.CompactionFrame compaction => TransactionTranslation.ToMessage(compaction),
        Wire.QueueFrame queue => new QueueMessage(queue),
        Wire.MetadataAppliedFrame applied => new MetadataAppliedMessage(applied),
        Wire.ReplicaStatesFrame states => new ReplicaStatesMessage(states),
        Wire.CopiesRequest request => new CopiesRequestMessage(request),
        Wire.CopiesResponse response => new CopiesResponseMessage(response),
        Wire.MetadataEndFrame end => new MetadataEndMessage(end),
        Wire.RegistryFrame registry => new RegistryMessage(registry),
        Wire.PartitionsArchived archived => new ArchiveMessage(archived),
        _ => throw PeerViolation.Create($"a {body.Descriptor.Name}, which is not a valid peer message"),
    };

    /// <summary>An id as bytes.</summary>
    public static ByteString ToWire(Guid id)
    {
        Span<byte> bytes = stackalloc byte[IdBytes];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        return ByteString.CopyFrom(bytes);
    }

    /// <summary>Reads a required id.</summary>
    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static Guid Id(ByteString bytes, string field) => bytes.Length == IdBytes
        ? new Guid(bytes.Span, bigEndian: true)
        : throw PeerViolation.Create($"{field} of {bytes.Length} bytes");

    /// <summary>A cluster id, or null when there is none.</summary>
    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static ClusterId? OptionalCluster(ByteString bytes) =>
        bytes.IsEmpty ? null : new ClusterId(Id(bytes, "cluster_id"));

    /// <summary>A partition by id.</summary>
    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static PartitionId Partition(ByteString topic, int index) =>
        PeerChecks.Partition(new PartitionId(new TopicId(Id(topic, "topic_id")), index));

    private static Wire.Replica ToWire(PartitionMessage message)
    {
        var replica = new Wire.Replica
        {
            TopicId = ToWire(message.Partition.Topic.Value),
            Partition = message.Partition.Index,
            DirectoryId = ToWire(message.Directory.Value),
        };
        switch (message.Message)
        {
            case VoteRequest vote:
                replica.Vote = new Wire.Vote
                {
                    Epoch = vote.Epoch.Value,
                    AppendedEpoch = vote.Appended.Epoch.Value,
                    AppendedOffset = vote.Appended.Offset.Value,
                    PreVote = vote.IsPreVote,
                    Readmitted = vote.HasVotingRights,
                };
                break;
            case VoteResult result:
                replica.VoteAnswer = new Wire.VoteAnswer
                {
                    Epoch = result.Epoch.Value,
                    AskedEpoch = result.RequestedEpoch.Value,
                    Granted = result.IsGranted && !result.IsInDoubt,
                    GrantedInDoubt = result.IsInDoubt,
                    PreVote = result.IsPreVote,
                    Leader = result.Leader.Value,
                    CandidateDirectoryId = ToWire(result.CandidateDirectory.Value),
                };
                break;
            case BeginEpoch begin:
                replica.BeginEpoch = new Wire.BeginEpoch { Epoch = begin.Epoch.Value };
                break;
            case EndEpoch end:
                replica.EndEpoch = new Wire.EndEpoch
                {
                    Epoch = end.Epoch.Value,
                    Successors = { end.Successors.Select(s => s.Value) },
                    HighWatermark = end.HighWatermark.Value,
                };
                break;
            default:
                throw new ArgumentException($"{message.Message.GetType()} has no form on the wire", nameof(message));
        }

        return replica;
    }

    private static RaftMessage ToMessage(Wire.Replica replica) => replica.MessageCase switch
    {
        Wire.Replica.MessageOneofCase.Vote => new VoteRequest(
            PeerChecks.Epoch(replica.Vote.Epoch),
            PeerChecks.Position(replica.Vote.AppendedEpoch, replica.Vote.AppendedOffset),
            replica.Vote.PreVote,
            replica.Vote.Readmitted),
        Wire.Replica.MessageOneofCase.VoteAnswer => new VoteResult(
            PeerChecks.Epoch(replica.VoteAnswer.Epoch),
            PeerChecks.Epoch(replica.VoteAnswer.AskedEpoch),
            replica.VoteAnswer.Granted || replica.VoteAnswer.GrantedInDoubt,
            replica.VoteAnswer.PreVote,
            PeerChecks.Node(replica.VoteAnswer.Leader),
            new DirectoryId(Id(replica.VoteAnswer.CandidateDirectoryId, "candidate_directory_id")))
        {
            IsInDoubt = replica.VoteAnswer.GrantedInDoubt,
        },
        Wire.Replica.MessageOneofCase.BeginEpoch => new BeginEpoch(PeerChecks.Epoch(replica.BeginEpoch.Epoch)),
        Wire.Replica.MessageOneofCase.EndEpoch => new EndEpoch(
            PeerChecks.Epoch(replica.EndEpoch.Epoch),
            [.. PeerChecks.AtMost(replica.EndEpoch.Successors, "successors", VotersMax).Select(PeerChecks.Node)])
        {
            HighWatermark = PeerChecks.Offset(new Offset(replica.EndEpoch.HighWatermark)),
        },
        _ => throw PeerViolation.Create("a Replica frame without a message"),
    };

    private static Wire.Led ToWire(LedPartitions led)
    {
        var wire = new Wire.Led();
        foreach (var one in led.Partitions)
        {
            wire.Partitions.Add(new Wire.Led.Types.Entry
            {
                TopicId = ToWire(one.Partition.Topic.Value),
                Partition = one.Partition.Index,
                Epoch = one.Epoch.Value,
                LaggingNodes = { one.Lagging.Select(n => n.Value) },
            });
        }

        return wire;
    }

    private static Wire.LedAsked ToWire(PartitionEndsQuery request) => new()
    {
        Round = request.Round,
        Places =
        {
            request.Positions.Select(p => new Wire.LedAsked.Types.Place
            {
                TopicId = ToWire(p.Partition.Topic.Value),
                Partition = p.Partition.Index,
                Next = p.Next.Value,
            }),
        },
    };

    private static PartitionEndsQuery ToMessage(Wire.LedAsked request) => new(
        PeerChecks.NonNegative(request.Round, "round"),
        [
            .. PeerChecks.AtMost(request.Places, "places", PartitionEndsQuery.PositionsMax).Select(p => new LagPosition(
                Partition(p.TopicId, p.Partition), PeerChecks.Offset(new Offset(p.Next)))),
        ]);

    private static Wire.EndsTold ToWire(PartitionEndsReport report) => new()
    {
        Round = report.Round,
        Ends =
        {
            report.Ends.Select(e => new Wire.EndsTold.Types.End
            {
                LogStart = e.LogStart.Value,
                HighWatermark = e.HighWatermark.Value,
                FirstMs = e.FirstMs,
                Unstable = e.Unstable is { } held ? new() { FromOffset = held.From.Value, UntilOffset = held.Until.Value } : null,
            }),
        },
    };

    private static PartitionEndsReport ToMessage(Wire.EndsTold report) => new(
        PeerChecks.NonNegative(report.Round, "round"),
        [
            .. PeerChecks.AtMost(report.Ends, "ends", PartitionEndsQuery.PositionsMax).Select(e => new PartitionEnd(
                PeerChecks.Offset(new Offset(e.LogStart)),
                PeerChecks.Offset(new Offset(e.HighWatermark)),
                Math.Max(0, e.FirstMs))
            {
                Unstable = e.Unstable is { } held ? ToMessage(held) : null,
            }),
        ]);

    private static UnstableOffsets ToMessage(Wire.EndsTold.Types.Unstable held) =>
        new(PeerChecks.Offset(new Offset(held.FromOffset)), PeerChecks.Offset(new Offset(held.UntilOffset)));

    private static Wire.ClusterOffered ToWire(ClusterOffered offered) => new()
    {
        ClusterId = ToWire(offered.Cluster.Value),
        FormedWith = { offered.FormedWith.Select(v => MemberListTranslation.ToWire(v.Node, v.Directory)) },
    };

    private static ClusterOffered ToMessage(Wire.ClusterOffered offered) => new(
        new ClusterId(Id(offered.ClusterId, "cluster_id")), MemberListTranslation.ToVoters(offered.FormedWith));

    private static Wire.Registration ToWire(NodeRecord node, IDictionary<string, string>? defaults) => new()
    {
        NodeId = node.Node.Value,
        DirectoryId = ToWire(node.Directory.Value),
        ClientAddress = node.ClientAddress,
        PeerAddress = node.PeerAddress,
        Rack = node.Rack,
        Version = node.About,
        Defaults = defaults is null ? null : new() { Values = { defaults } },
    };

    private static ImmutableSortedDictionary<string, string>? ToDefaults(Wire.Registration.Types.Defaults? defaults)
    {
        const int DefaultsMax = 100;
        if (defaults?.Values.Count > DefaultsMax)
        {
            throw PeerViolation.Create($"{defaults.Values.Count} > {DefaultsMax} defaults");
        }

        return defaults?.Values.ToImmutableSortedDictionary(
            pair => PeerChecks.Text(pair.Key, "defaults"), pair => PeerChecks.Text(pair.Value, "defaults"), StringComparer.Ordinal);
    }

    private static NodeRecord ToMessage(Wire.Registration node) => new(
        PeerChecks.Node(node.NodeId),
        new DirectoryId(Id(node.DirectoryId, "directory_id")),
        PeerChecks.Text(node.ClientAddress, "client_address"),
        PeerChecks.Text(node.PeerAddress, "peer_address"),
        PeerChecks.Text(node.Rack, "rack"),
        PeerChecks.Text(node.Version, "version", PeerChecks.AboutCharsMax));
}

using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>
/// Converts the peer messages that are not on the hot path to and from protobuf, and validates what it reads.
/// protos/logbroker/peer/v1/peer.proto describes them. Pure.
/// </summary>
internal static class PeerTranslation
{
    private const int IdBytes = 16;
    private const int VotersMax = 2 * VoterSets.NodesMax;

    /// <summary>Converts a message to a frame.</summary>
    public static PeerFrame ToFrame(PeerMessage message) => message switch
    {
        PartitionMessage replica => new PeerFrame(PeerFrameKind.Replica, message, ToWire(replica)),
        LeadershipsReport report => new PeerFrame(PeerFrameKind.Leaderships, message, ToWire(report)),
        LeadershipsQuery => new PeerFrame(PeerFrameKind.LeadershipsRequest, message, new Wire.LeadershipsRequest()),
        PartitionOffsetsQuery request => new PeerFrame(PeerFrameKind.LeadershipsRequest, message, ToWire(request)),
        PartitionOffsetsReport report => new PeerFrame(PeerFrameKind.PartitionOffsetsResponse, message, ToWire(report)),
        ForwardedRequest request => new PeerFrame(PeerFrameKind.LeadershipsRequest, message, new Wire.LeadershipsRequest
        {
            ForwardedId = ToWire(request.Id),
            ForwardedPayload = ByteString.CopyFrom(request.Payload.Span),
        }),
        ForwardedResponse reply => new PeerFrame(PeerFrameKind.ForwardedResponse, message, new Wire.ForwardedResponse
        {
            Id = ToWire(reply.Id),
            Payload = ByteString.CopyFrom(reply.Payload.Span),
        }),
        BootstrapQuery => new PeerFrame(PeerFrameKind.BootstrapRequest, message, new Wire.BootstrapRequest()),
        OffsetsTopicRequest => new PeerFrame(PeerFrameKind.OffsetsTopicRequest, message, new Wire.OffsetsTopicRequest()),
        FeatureRequest request => new PeerFrame(
            PeerFrameKind.FeatureRequest, message, new Wire.FeatureRequest { Feature = request.Feature.Name }),
        BootstrapReport reply => new PeerFrame(PeerFrameKind.BootstrapResponse, message, new Wire.BootstrapResponse
        {
            Empty = reply.IsEmpty,
            ClusterId = reply.Cluster is { } cluster ? ToWire(cluster.Value) : ByteString.Empty,
        }),
        ClusterOffered offered => new PeerFrame(PeerFrameKind.ClusterOffered, message, ToWire(offered)),
        NodeRegistration registration =>
            new PeerFrame(PeerFrameKind.Registration, message, ToWire(registration.Node, registration.Defaults)),
        MemberListUpdate report => new PeerFrame(PeerFrameKind.MemberList, message, MemberListTranslation.ToWire(report.Members)),
        VotersReport report => new PeerFrame(PeerFrameKind.VotersReport, message, MoveTranslation.ToWire(report)),
        LoadsQuery request => new PeerFrame(
            PeerFrameKind.LoadsRequest, message, new Wire.LoadsRequest { Round = request.Round, OnlyMoving = request.OnlyMoving }),
        RecoveryReported reported => new PeerFrame(PeerFrameKind.RecoveryReport, message, reported.Report),
        RecoveryDecided decided => new PeerFrame(PeerFrameKind.RecoveryDecision, message, decided.Decision),
        LoadsReport report => new PeerFrame(PeerFrameKind.LoadsResponse, message, MoveTranslation.ToWire(report)),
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
        Wire.Leaderships report => new LeadershipsReport(
        [
            .. report.Partitions.Select(p => new PartitionLeadership(Partition(p.TopicId, p.Partition), PeerChecks.Epoch(p.Epoch))
            {
                Lagging = [.. p.LaggingNodes.Select(PeerChecks.RequiredNode)],
            }),
        ]),
        Wire.LeadershipsRequest { Positions.Count: > 0 } request => ToMessage(request),
        Wire.LeadershipsRequest { ForwardedPayload.Length: > 0 } request =>
            new ForwardedRequest(Id(request.ForwardedId, "forwarded_id"), request.ForwardedPayload.Memory),
        Wire.LeadershipsRequest => new LeadershipsQuery(),
        Wire.PartitionOffsetsResponse response => ToMessage(response),
        Wire.ForwardedResponse reply => new ForwardedResponse(Id(reply.Id, "id"), reply.Payload.Memory),
        Wire.BootstrapRequest => new BootstrapQuery(),
        Wire.OffsetsTopicRequest => new OffsetsTopicRequest(),
        Wire.FeatureRequest requested => ClusterFeature.All.Contains(new ClusterFeature(requested.Feature))
            ? new FeatureRequest(new ClusterFeature(requested.Feature))
            : throw PeerViolation.Create($"the feature {PeerChecks.Text(requested.Feature, "feature")}"),
        Wire.BootstrapResponse reply => new BootstrapReport(reply.Empty, OptionalCluster(reply.ClusterId)),
        Wire.ClusterOffered offered => ToMessage(offered),
        Wire.Registration registration => new NodeRegistration(ToMessage(registration)) { Defaults = ToDefaults(registration.Defaults) },
        Wire.MemberList members => new MemberListUpdate(MemberListTranslation.ToMemberList(members)),
        Wire.VotersReport response => MoveTranslation.ToMessage(response),
        Wire.LoadsRequest request => new LoadsQuery(request.Round, request.OnlyMoving),
        Wire.RecoveryReport report when RecoveryMessages.IsValid(report) => new RecoveryReported(report),
        Wire.RecoveryDecision decision when RecoveryMessages.IsValid(decision) => new RecoveryDecided(decision),
        Wire.LoadsResponse response => MoveTranslation.ToMessage(response),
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
                    HasVotingRights = vote.HasVotingRights,
                };
                break;
            case VoteResult result:
                replica.VoteResponse = new Wire.VoteResponse
                {
                    Epoch = result.Epoch.Value,
                    RequestedEpoch = result.RequestedEpoch.Value,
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
            replica.Vote.HasVotingRights),
        Wire.Replica.MessageOneofCase.VoteResponse => new VoteResult(
            PeerChecks.Epoch(replica.VoteResponse.Epoch),
            PeerChecks.Epoch(replica.VoteResponse.RequestedEpoch),
            replica.VoteResponse.Granted || replica.VoteResponse.GrantedInDoubt,
            replica.VoteResponse.PreVote,
            PeerChecks.Node(replica.VoteResponse.Leader),
            new DirectoryId(Id(replica.VoteResponse.CandidateDirectoryId, "candidate_directory_id")))
        {
            IsInDoubt = replica.VoteResponse.GrantedInDoubt,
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

    private static Wire.Leaderships ToWire(LeadershipsReport report)
    {
        var wire = new Wire.Leaderships();
        foreach (var one in report.Partitions)
        {
            wire.Partitions.Add(new Wire.Leaderships.Types.Entry
            {
                TopicId = ToWire(one.Partition.Topic.Value),
                Partition = one.Partition.Index,
                Epoch = one.Epoch.Value,
                LaggingNodes = { one.Lagging.Select(n => n.Value) },
            });
        }

        return wire;
    }

    private static Wire.LeadershipsRequest ToWire(PartitionOffsetsQuery request) => new()
    {
        Round = request.Round,
        Positions =
        {
            request.Positions.Select(p => new Wire.LeadershipsRequest.Types.Position
            {
                TopicId = ToWire(p.Partition.Topic.Value),
                Partition = p.Partition.Index,
                Next = p.Next.Value,
            }),
        },
    };

    private static PartitionOffsetsQuery ToMessage(Wire.LeadershipsRequest request) => new(
        PeerChecks.NonNegative(request.Round, "round"),
        [
            .. PeerChecks.AtMost(request.Positions, "positions", PartitionOffsetsQuery.PositionsMax).Select(p => new LagPosition(
                Partition(p.TopicId, p.Partition), PeerChecks.Offset(new Offset(p.Next)))),
        ]);

    private static Wire.PartitionOffsetsResponse ToWire(PartitionOffsetsReport report) => new()
    {
        Round = report.Round,
        Offsets =
        {
            report.Offsets.Select(e => new Wire.PartitionOffsetsResponse.Types.Offsets
            {
                LogStart = e.LogStart.Value,
                HighWatermark = e.HighWatermark.Value,
                FirstMs = e.FirstMs,
                Unstable = e.Unstable is { } held ? new() { FromOffset = held.From.Value, UntilOffset = held.Until.Value } : null,
            }),
        },
    };

    private static PartitionOffsetsReport ToMessage(Wire.PartitionOffsetsResponse report) => new(
        PeerChecks.NonNegative(report.Round, "round"),
        [
            .. PeerChecks.AtMost(report.Offsets, "offsets", PartitionOffsetsQuery.PositionsMax).Select(e => new PartitionOffsets(
                PeerChecks.Offset(new Offset(e.LogStart)),
                PeerChecks.Offset(new Offset(e.HighWatermark)),
                Math.Max(0, e.FirstMs))
            {
                Unstable = e.Unstable is { } held ? ToMessage(held) : null,
            }),
        ]);

    private static UnstableOffsets ToMessage(Wire.PartitionOffsetsResponse.Types.Unstable held) =>
        new(PeerChecks.Offset(new Offset(held.FromOffset)), PeerChecks.Offset(new Offset(held.UntilOffset)));

    private static Wire.ClusterOffered ToWire(ClusterOffered offered) => new()
    {
        ClusterId = ToWire(offered.Cluster.Value),
        BootstrapVoters = { offered.BootstrapVoters.Select(v => MemberListTranslation.ToWire(v.Node, v.Directory)) },
    };

    private static ClusterOffered ToMessage(Wire.ClusterOffered offered) => new(
        new ClusterId(Id(offered.ClusterId, "cluster_id")), MemberListTranslation.ToVoters(offered.BootstrapVoters));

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

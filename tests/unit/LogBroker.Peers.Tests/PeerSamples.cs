using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;
using LogBroker.Storage;

namespace LogBroker.Peers.Tests;

/// <summary>One of each message.</summary>
internal static class PeerSamples
{
    public static readonly PartitionId Partition = new(new TopicId(Guid.Parse("11112222-3333-4444-5555-666677778888")), 3);
    public static readonly DirectoryId Directory = new(Guid.Parse("aaaabbbb-cccc-dddd-eeee-ffff00001111"));

    private static readonly Epoch Seven = new(7);

    private static readonly MoveProgress Copying = new(MoveState.Copying, "node 4 copies", 1200, 1L << 40, 500, -1);

    public static ClusterMembers MemberList { get; } = new(
        new ClusterId(Guid.NewGuid()),
        [new BootstrapVoter(new NodeId(1), Directory), new BootstrapVoter(new NodeId(3), Directory)],
        [new ClusterNode(new NodeId(1), "one:7071"), new ClusterNode(new NodeId(2), "[::1]:7071")],
        [new RemovedDirectory(new NodeId(3), Directory), new RemovedDirectory(new NodeId(9), default)],
        812)
    {
        Restores = 2,
        Recovery = new RecoveryMark(new Epoch(10_007), Guid.NewGuid()),
    };

    public static PartitionMessage Fetch { get; } = Of(new FetchRequest(
        Seven, new LogPosition(Seven, new Offset(300)), new LogPosition(new Epoch(6), new Offset(290)), new Offset(280), 12,
        HasVotingRights: true, WantsEntries: true, LogStart: new Offset(40)));

    public static PartitionMessage Vote { get; } =
        Of(new VoteRequest(Seven, new LogPosition(Seven, new Offset(300)), IsPreVote: true, HasVotingRights: true));

    public static PartitionMessage VoteResult { get; } =
        Of(new VoteResult(Seven, new Epoch(8), IsGranted: true, IsPreVote: true, new NodeId(2), Directory));

    public static IEnumerable<PeerMessage> Requests { get; } =
    [
        Fetch,
        Of(new FetchRequest(Epoch.None, default, default, Offset.Zero, 0, false, false)),
        Fetch with { Message = (FetchRequest)Fetch.Message with { ReassignmentId = 0 } },
        Fetch with { Message = (FetchRequest)Fetch.Message with { ReassignmentId = 812 } },
        Fetch with { Message = (FetchRequest)Fetch.Message with { AcceptsDeferredWatermark = true } },
        Fetch with { Message = (FetchRequest)Fetch.Message with { Repetition = 300 } },
        Vote,
        Of(new BeginEpoch(Seven)),
        Of(new EndEpoch(Seven, [new NodeId(3), new NodeId(1)]) { HighWatermark = new Offset(41) }),
        new Heartbeat(5, new BootId(Guid.NewGuid()), 4, ulong.MaxValue, 9, true)
        {
            Disk = new DiskGeneration(new DirectoryId(Guid.NewGuid()), 7),
            EchoDisk = new StoredGeneration(new DiskGeneration(new DirectoryId(Guid.NewGuid()), 8), true),
            LaggingDigest = ulong.MaxValue,
            Clocks = new ClockReport(1_800_000_000_000, 1_700_000_000_000, 1_600_000_000_000),
            IsWaitingToStop = true,
        },
        new Heartbeat(1, default, 0, 0, 0, false),
        new LeadershipsReport(
            [
                new PartitionLeadership(Partition, Seven) { Lagging = Ids(1, 70) },
                new PartitionLeadership(Partition with { Index = 0 }, new Epoch(1)),
            ]),
        new LeadershipsReport([]),
        new LeadershipsQuery(),
        new BootstrapQuery(),
        new OffsetsTopicRequest(),
        new FeatureRequest(ClusterFeature.Transactions),
        new PartitionOffsetsQuery(
            5, [new LagPosition(Partition, new Offset(7)), new LagPosition(Partition with { Index = 0 }, Offset.None)]),
        new PartitionOffsetsReport(
            5,
            [
                new PartitionOffsets(new Offset(3), new Offset(9), 1_700_000_000_000) { Unstable = new(new Offset(9), new Offset(12)) },
                PartitionOffsets.Unknown,
            ]),
        new ForwardedRequest(Guid.NewGuid(), new byte[] { 0, 19, 0, 7 }),
        new BootstrapReport(true, null),
        new BootstrapReport(false, new ClusterId(Guid.NewGuid())),
        new ClusterOffered(
            new ClusterId(Guid.NewGuid()), [new BootstrapVoter(new NodeId(1), Directory), new BootstrapVoter(new NodeId(2), Directory)]),
        new NodeRegistration(new NodeRecord(new NodeId(2), Directory, "host:7070", "host:7071", "räck", "1.2")),
        new NodeRegistration(new NodeRecord(new NodeId(2), Directory, "host:7070", "host:7071", "", "1.2"))
        {
            Defaults = NodeDefaults.Of(new DefaultValues { Partitions = 7 }).Explicit,
        },
        new MemberListUpdate(MemberList),
        new VotersReport([new ReportedVoters(Partition, new SettledVoters(Seven, new ReplicaAssignment(Ids(4, 2, 9), 812)))]),
        new MetadataAppliedMessage(new()),
        new MetadataAppliedMessage(new() { Applied = 812 }),
        new ReplicaStatesMessage(
            new() { IsResponse = true, Replicas = { new Protocol.Peer.V1.ReplicaState { End = 7, Damage = "a gap" } } }),
        new CopiesRequestMessage(new() { Index = 2, Epoch = 7, Offset = 812 }),
        new LoadsQuery(3, OnlyMoving: true),
        new LoadsReport(3, [new PartitionLoad(Partition, 9, true, null), new PartitionLoad(Partition, 0, false, Copying)], IsLast: true),
        new LoadsReport(4, [], IsLast: true) { SpareBytes = 1L << 40 },
    ];

    public static IEnumerable<PeerMessage> Responses { get; } =
    [
        VoteResult,
        Of((VoteResult)VoteResult.Message with { IsInDoubt = true }),
        new CopiesResponseMessage(new() { HasReplica = true, LacksBatch = true, HighWatermark = 812 }),
        new ForwardedResponse(Guid.NewGuid(), new byte[] { 1, 2, 3 }),
        new ForwardedResponse(Guid.NewGuid(), ReadOnlyMemory<byte>.Empty),
        FetchResponse(null),
        Of(new FetchResult(Seven, FetchOutcome.Diverging, default, Directory, new LogPosition(Seven, new Offset(9)), 1, Offset.Zero,
            new Offset(4), GrantsVotingRights: true, new NodeId(2))),
        Of(new FetchResult(Seven, FetchOutcome.Reset, default, Directory, new LogPosition(Seven, new Offset(9)), 1, Offset.Zero,
            new Offset(4), GrantsVotingRights: false, new NodeId(2))),
        Of(new FetchResult(Seven, FetchOutcome.Reset, default, Directory, new LogPosition(Seven, new Offset(9)), 1, Offset.Zero,
            new Offset(4), GrantsVotingRights: false, new NodeId(2))
        {
            TargetVoters = new VoterSets(Ids(1, 2, 3), Ids(4, 5, 6), 812),
        }),
        Of((FetchResult)FetchResponse(null).Message with { ConfirmedRepetition = 300 }),
        Of(new FetchResult(Seven, FetchOutcome.NotLeader, default, Directory, default, 0, Offset.Zero, Offset.Zero, false, NodeId.None)),
    ];

    public static PartitionMessage FetchResponse(LogSlice? entries) => Of(new FetchResult(
        Seven, FetchOutcome.Entries, new LogPosition(Seven, new Offset(300)), Directory, default, 12, new Offset(299), new Offset(4), false,
        new NodeId(2))) with
    { Entries = entries };

    /// <summary>Asserts that two messages are equal, comparing lists by their contents.</summary>
    public static void Same(PeerMessage expected, PeerMessage actual)
    {
        switch (expected)
        {
            case LeadershipsReport led:
                static (PartitionId, Epoch, string) Flat(PartitionLeadership p) => (p.Partition, p.Epoch, string.Join(',', p.Lagging));
                Assert.Equal(led.Partitions.Select(Flat), Assert.IsType<LeadershipsReport>(actual).Partitions.Select(Flat));
                break;
            case VotersReport report:
                static string Text(ReportedVoters o) =>
                    $"{o.Partition} {o.Settled.Epoch} {VoterSets.Of(o.Settled.Voters.Nodes)} {o.Settled.Voters.ReassignmentId}";
                Assert.Equal(report.Outcomes.Select(Text), Assert.IsType<VotersReport>(actual).Outcomes.Select(Text));
                break;
            case MemberListUpdate { Members: var sent }:
                ClusterMembers got = Assert.IsType<MemberListUpdate>(actual).Members;
                Assert.Equal(sent, got with { BootstrapVoters = sent.BootstrapVoters, Members = sent.Members, Removed = sent.Removed });
                Assert.Equal(sent.BootstrapVoters, got.BootstrapVoters);
                Assert.Equal(sent.Members, got.Members);
                Assert.Equal(sent.Removed, got.Removed);
                break;
            case NodeRegistration registration:
                Assert.Equal(registration.Node, Assert.IsType<NodeRegistration>(actual).Node);
                Assert.Equal(registration.Defaults, ((NodeRegistration)actual).Defaults);
                break;
            case LoadsReport:
                Assert.IsType(expected.GetType(), actual);
                Assert.Equivalent(expected, actual, strict: true);
                break;
            case PartitionOffsetsQuery request:
                Assert.Equal(request.Round, Assert.IsType<PartitionOffsetsQuery>(actual).Round);
                Assert.Equal(request.Positions, ((PartitionOffsetsQuery)actual).Positions);
                break;
            case PartitionOffsetsReport report:
                Assert.Equal(report.Round, Assert.IsType<PartitionOffsetsReport>(actual).Round);
                Assert.Equal(report.Offsets, ((PartitionOffsetsReport)actual).Offsets);
                break;
            case ForwardedRequest request:
                Assert.Equal(request.Id, Assert.IsType<ForwardedRequest>(actual).Id);
                Assert.Equal(request.Payload.ToArray(), ((ForwardedRequest)actual).Payload.ToArray());
                break;
            case ForwardedResponse response:
                Assert.Equal(response.Id, Assert.IsType<ForwardedResponse>(actual).Id);
                Assert.Equal(response.Payload.ToArray(), ((ForwardedResponse)actual).Payload.ToArray());
                break;
            case ClusterOffered offered:
                Assert.Equal(offered.Cluster, Assert.IsType<ClusterOffered>(actual).Cluster);
                Assert.Equal(offered.BootstrapVoters, ((ClusterOffered)actual).BootstrapVoters);
                break;
            case PartitionMessage { Message: EndEpoch end } partition:
                var other = Assert.IsType<EndEpoch>(Assert.IsType<PartitionMessage>(actual).Message);
                Assert.Equal((partition.Partition, end.Epoch), (((PartitionMessage)actual).Partition, other.Epoch));
                Assert.Equal(end.Successors, other.Successors);
                Assert.Equal(end.HighWatermark, other.HighWatermark);
                break;
            default:
                Assert.Equal(expected, actual);
                break;
        }
    }

    private static NodeId[] Ids(params int[] ids) => [.. ids.Select(id => new NodeId(id))];

    private static PartitionMessage Of(RaftMessage message) => new(Partition, Directory, message);
}

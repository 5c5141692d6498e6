using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Replication;
using Wire = LogBroker.Protocol.Peer.V1;
using WireVoter = LogBroker.Protocol.Peer.V1.ClusterOffered.Types.Voter;

namespace LogBroker.Server.Peers;

/// <summary>
/// Converts member lists and handshake data, which is a node's address and its member list, to and from protobuf, and validates what it
/// reads. Pure.
/// </summary>
internal static class MemberListTranslation
{
    public static Wire.HandshakeData ToWire(HandshakeData data) => new()
    {
        Address = data.Address,
        MemberList = data.Members is { } members ? ToWire(members) : null,
        RecoveryRequest = data.RecoveryRequest is { } request ? PeerTranslation.ToWire(request) : ByteString.Empty,
    };

    public static Wire.MemberList ToWire(ClusterMembers members) => new()
    {
        ClusterId = PeerTranslation.ToWire(members.Cluster.Value),
        BootstrapVoters = { members.BootstrapVoters.Select(v => ToWire(v.Node, v.Directory)) },
        Members = { members.Members.Select(m => new Wire.MemberList.Types.Member { NodeId = m.Node.Value, Address = m.PeerAddress }) },
        Removed = { members.Removed.Select(r => ToWire(r.Node, r.Directory)) },
        Version = members.Version,
        History = members.Restores + 1 ?? 0,
        RecoveryEpoch = members.Recovery.Epoch.Value,
        RecoveryId = members.Recovery == default ? ByteString.Empty : PeerTranslation.ToWire(members.Recovery.Id),
    };

    public static WireVoter ToWire(NodeId node, DirectoryId directory) =>
        new() { NodeId = node.Value, DirectoryId = PeerTranslation.ToWire(directory.Value) };

    /// <summary>Reads a peer's handshake data and checks it against the cluster id that the peer reported, if any.</summary>
    public static HandshakeData ToHandshakeData(Wire.HandshakeData data, ClusterId? cluster)
    {
        ClusterMembers? members = data.MemberList is null ? null : ToMemberList(data.MemberList);
        Guid? request = data.RecoveryRequest.IsEmpty ? null : PeerTranslation.Id(data.RecoveryRequest, "recovery_request");
        return members is null || cluster is null || members.Cluster == cluster
            ? new HandshakeData(PeerChecks.Text(data.Address, "address"), members) { RecoveryRequest = request }
            : throw PeerViolation.Create($"the member list of cluster {members.Cluster} as a node of cluster {cluster}");
    }

    public static ClusterMembers ToMemberList(Wire.MemberList wire)
    {
        var list = new ClusterMembers(
            new ClusterId(PeerTranslation.Id(wire.ClusterId, "cluster_id")),
            ToVoters(wire.BootstrapVoters),
            [
                .. PeerChecks.AtMost(wire.Members, "members", ClusterMembers.NodesMax)
                    .Select(m => new ClusterNode(PeerChecks.RequiredNode(m.NodeId), PeerChecks.Text(m.Address, "address"))),
            ],
            [
                .. PeerChecks.AtMost(wire.Removed, "removed", ClusterMembers.NodesMax)
                    .Select(r => new RemovedDirectory(PeerChecks.RequiredNode(r.NodeId), DirectoryOf(r))),
            ],
            PeerChecks.NonNegative(wire.Version, "version"))
        {
            Restores = PeerChecks.NonNegative(wire.History, "history") == 0 ? null : wire.History - 1,
            Recovery = PeerChecks.NonNegative(wire.RecoveryEpoch, "recovery_epoch") == 0
                ? default
                : new RecoveryMark(new Epoch(wire.RecoveryEpoch), PeerTranslation.Id(wire.RecoveryId, "recovery_id")),
        };

        // Validate fully: a joining node stores this member list.
        bool isComplete = list.Cluster != default && (list.Members.Count == 0 || list.BootstrapVoters.Count > 0);
        return isComplete && list.Members.DistinctBy(m => m.Node).Count() == list.Members.Count
            ? list
            : throw PeerViolation.Create("a member list without a cluster id or initial voters, or with a node twice");
    }

    public static BootstrapVoter[] ToVoters(IReadOnlyCollection<WireVoter> voters) =>
    [
        .. PeerChecks.AtMost(voters, "bootstrap_voters", VoterSets.NodesMax)
            .Select(v => new BootstrapVoter(PeerChecks.RequiredNode(v.NodeId), DirectoryOf(v))),
    ];

    private static DirectoryId DirectoryOf(WireVoter voter) => new(PeerTranslation.Id(voter.DirectoryId, "directory_id"));
}

using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Replication;
using Wire = LogBroker.Protocol.Peer.V1;
using WireVoter = LogBroker.Protocol.Peer.V1.ClusterOffered.Types.Voter;

namespace LogBroker.Server.Peers;

/// <summary>
/// Converts member lists (<c>Roster</c> on the wire) and cards to and from protobuf, and validates what it reads. A card is what a node
/// sends about itself in a handshake: its address and its member list. Pure.
/// </summary>
internal static class MemberListTranslation
{
    public static Wire.Card ToWire(HandshakeData card) => new()
    {
        Address = card.Address,
        Roster = card.Members is { } members ? ToWire(members) : null,
        RecoveryRequest = card.RecoveryRequest is { } request ? PeerTranslation.ToWire(request) : ByteString.Empty,
    };

    public static Wire.Roster ToWire(ClusterMembers members) => new()
    {
        ClusterId = PeerTranslation.ToWire(members.Cluster.Value),
        FormedWith = { members.FormedWith.Select(v => ToWire(v.Node, v.Directory)) },
        Members = { members.Members.Select(m => new Wire.Roster.Types.Member { NodeId = m.Node.Value, Address = m.PeerAddress }) },
        Removed = { members.Removed.Select(r => ToWire(r.Node, r.Directory)) },
        Version = members.Version,
        History = members.Restores + 1 ?? 0,
        RecoveryEpoch = members.Recovery.Epoch.Value,
        RecoveryId = members.Recovery == default ? ByteString.Empty : PeerTranslation.ToWire(members.Recovery.Id),
    };

    public static WireVoter ToWire(NodeId node, DirectoryId directory) =>
        new() { NodeId = node.Value, DirectoryId = PeerTranslation.ToWire(directory.Value) };

    /// <summary>Reads a peer's card and checks it against the cluster id that the peer reported, if any.</summary>
    public static HandshakeData ToCard(Wire.Card card, ClusterId? cluster)
    {
        ClusterMembers? members = card.Roster is null ? null : ToMemberList(card.Roster);
        Guid? request = card.RecoveryRequest.IsEmpty ? null : PeerTranslation.Id(card.RecoveryRequest, "recovery_request");
        return members is null || cluster is null || members.Cluster == cluster
            ? new HandshakeData(PeerChecks.Text(card.Address, "address"), members) { RecoveryRequest = request }
            : throw PeerViolation.Create($"the member list of cluster {members.Cluster} as a node of cluster {cluster}");
    }

    public static ClusterMembers ToMemberList(Wire.Roster wire)
    {
        var list = new ClusterMembers(
            new ClusterId(PeerTranslation.Id(wire.ClusterId, "cluster_id")),
            ToVoters(wire.FormedWith),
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
        bool isComplete = list.Cluster != default && (list.Members.Count == 0 || list.FormedWith.Count > 0);
        return isComplete && list.Members.DistinctBy(m => m.Node).Count() == list.Members.Count
            ? list
            : throw PeerViolation.Create("a member list without a cluster id or initial voters, or with a node twice");
    }

    public static FormedVoter[] ToVoters(IReadOnlyCollection<WireVoter> voters) =>
    [
        .. PeerChecks.AtMost(voters, "formed_with", VoterLists.NodesMax)
            .Select(v => new FormedVoter(PeerChecks.RequiredNode(v.NodeId), DirectoryOf(v))),
    ];

    private static DirectoryId DirectoryOf(WireVoter voter) => new(PeerTranslation.Id(voter.DirectoryId, "directory_id"));
}

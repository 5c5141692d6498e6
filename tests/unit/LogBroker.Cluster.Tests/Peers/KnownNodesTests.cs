using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>The peers that a node accepts, those that it refuses, and those that must confirm its data directory after a restart.</summary>
public sealed class KnownNodesTests
{
    private static readonly ClusterId Ours = new(Guid.NewGuid());
    private static readonly BootstrapVoter[] Founders = [.. Ids(1, 2, 3).Select(n => new BootstrapVoter(n, DiskOf(n.Value)))];

    /// <summary>Node 1 was down while 4 and 5 replaced 2 and 3. Its log names neither, and one of them requests its vote.</summary>
    [Fact]
    public void An_unknown_node_with_a_newer_member_list_becomes_a_peer_along_with_its_members()
    {
        KnownNodes one = Node(1, KnownNodes.OfBootstrap(Ours, Founders), configured: [1, 2, 3]);
        Assert.Null(one.OnHandshake(Peer(4), new HandshakeData("", MemberListOf(20, [1, 4, 5], removed: [2, 3]))));
        Assert.Equal([new ClusterNode(new NodeId(4), "logged-4"), new ClusterNode(new NodeId(5), "logged-5")], one.Peers.Others);
    }

    [Fact]
    public void An_older_member_list_is_ignored_and_its_removed_sender_learns_how_to_rejoin()
    {
        KnownNodes one = Node(1, MemberListOf(20, [1, 2, 4], removed: [3]));
        PeerList before = one.Peers;
        string? refusal = one.OnHandshake(Peer(3), new HandshakeData("", MemberListOf(10, [1, 2, 3, 4])));
        Assert.Contains("node 3 was removed", refusal, StringComparison.Ordinal);
        Assert.Contains("empty data directory", refusal, StringComparison.Ordinal);
        Assert.Contains("cluster add-node 9", one.OnHandshake(Peer(9), HandshakeData.Blank), StringComparison.Ordinal);
        one.Applied(MemberListOf(10, [1, 2, 3, 4]));
        one.Receive(MemberListOf(30, [1, 7]) with { Cluster = new ClusterId(Guid.NewGuid()) });
        Assert.Same(before, one.Peers);
    }

    [Fact]
    public void An_id_that_was_added_again_is_refused_with_its_old_directory_only()
    {
        KnownNodes one = Node(1, MemberListOf(30, [1, 2, 3], removed: [3]));
        Assert.Contains("was removed", one.OnHandshake(Peer(3), HandshakeData.Blank), StringComparison.Ordinal);
        Assert.Null(one.OnHandshake(Peer(3) with { Directory = new DirectoryId(Guid.NewGuid()) }, HandshakeData.Blank));
    }

    [Fact]
    public void A_removed_node_has_no_peers_even_after_a_later_member_list()
    {
        KnownNodes three = Node(3, MemberListOf(10, [1, 2, 3]), configured: [1, 2, 3]);
        Assert.NotNull(
            three.OnHandshake(Peer(1), new HandshakeData("", MemberListOf(20, [1, 2], removed: [3]).ForNonMember(new NodeId(3)))));
        three.Receive(MemberListOf(30, [1, 2, 3]));
        Assert.True(three.IsRemoved);
        Assert.Empty(three.Peers.Others);
    }

    [Fact]
    public void The_configured_address_wins_then_the_announced_one_then_the_logged_one()
    {
        KnownNodes one = Node(1, MemberListOf(20, [1, 2, 4, 5]), configured: [1, 2]);
        Assert.Null(one.OnHandshake(Peer(2), new HandshakeData("said-2", null)));
        Assert.Null(one.OnHandshake(Peer(4), new HandshakeData("said-4", null)));
        Assert.Equal(["configured-1", "configured-2", "said-4", "logged-5"], Ids(1, 2, 4, 5).Select(one.AddressOf));

        one.Applied(MemberListOf(21, [1]) with { Members = [new(new NodeId(1), "logged-1"), new(new NodeId(4), "admitted-anew")] });
        Assert.Equal("admitted-anew", one.AddressOf(new NodeId(4)));
    }

    [Fact]
    public void An_announced_address_is_a_fallback_for_the_configured_one_and_a_logged_one_is_not()
    {
        KnownNodes one = Node(1, MemberListOf(20, [1, 2, 3]), configured: [1, 2, 3]);
        Assert.Null(one.OnHandshake(Peer(2), new HandshakeData("said-2", null)));
        one.Applied(MemberListOf(21, [1]) with { Members = [.. Ids(1, 2, 3).Select(n => new ClusterNode(n, $"registered-{n}"))] });
        Assert.Equal([new ClusterNode(new NodeId(2), "said-2")], one.Peers.Moved);

        Assert.Null(one.OnHandshake(Peer(2), new HandshakeData("configured-2", null)));
        Assert.Empty(one.Peers.Moved);
    }

    [Fact]
    public void An_empty_node_joins_by_a_member_list_that_names_it_and_not_by_a_stale_one()
    {
        KnownNodes four = Node(4, null);
        _ = four.OnHandshake(
            Peer(1), new HandshakeData("", MemberListOf(20, [1, 2, 3], removed: [4]) with { Removed = [new(new NodeId(4), default)] }));
        _ = four.OnHandshake(Peer(2), new HandshakeData("", MemberListOf(10, [1, 2, 3, 4])));
        Assert.Null(four.CurrentMembers);

        _ = four.OnHandshake(Peer(1), new HandshakeData("", MemberListOf(30, [1, 2, 3, 4])));
        Assert.Equal("logged-4", four.Peers.OwnAddress);

        // It reads the log from the beginning, where it was no member yet.
        four.Applied(KnownNodes.OfBootstrap(Ours, Founders));
        Assert.Equal(30, four.CurrentMembers!.Version);
    }

    [Fact]
    public void A_wiped_bootstrap_node_that_has_met_the_running_cluster_bootstraps_no_second_one()
    {
        KnownNodes one = Node(1, null, configured: [1, 2, 3]);
        _ = one.OnHandshake(Peer(2), new HandshakeData("", MemberListOf(20, [2, 4, 5], removed: [1, 3])));
        Assert.False(one.TrySetBootstrapMembers(KnownNodes.OfBootstrap(new ClusterId(Guid.NewGuid()), Founders)));
    }

    [Fact]
    public void Nodes_from_before_and_after_a_restore_refuse_each_other_and_exchange_no_member_list()
    {
        KnownNodes one = Node(1, MemberListOf(1, [1, 2, 3]) with { Restores = 1 });
        KnownNodes four = Node(4, null);
        _ = four.OnHandshake(Peer(2), new HandshakeData("", MemberListOf(30, [1, 2, 3, 4])));

        Assert.Contains("node 4 has data from before that", one.OnHandshake(Peer(4), four.Handshake), StringComparison.Ordinal);
        one.Receive(four.CurrentMembers!);
        Assert.Equal(1, one.CurrentMembers!.Version);

        // Adding the node again is not enough.
        one.Applied(MemberListOf(40, [1, 2, 3, 4]));
        Assert.Contains("node 4 has data from before that", four.OnHandshake(Peer(1), one.Handshake), StringComparison.Ordinal);
        Assert.Null(Node(4, null).OnHandshake(Peer(1), one.Handshake));
    }

    [Fact]
    public void A_node_that_has_lost_its_member_list_or_its_data_directory_learns_of_the_restore()
    {
        var handshake = new HandshakeData("", KnownNodes.OfBootstrap(Ours, Founders) with { Restores = 2 });
        KnownNodes withoutMemberList = Node(1, KnownNodes.OfBootstrap(Ours, Founders), configured: [1, 2, 3]);
        Assert.Null(withoutMemberList.OnHandshake(Peer(2), handshake));
        Assert.Equal(2, withoutMemberList.CurrentMembers!.Restores);

        KnownNodes wiped = Node(1, null, configured: [1, 2, 3]);
        Assert.Null(wiped.OnHandshake(Peer(2), handshake));
        Assert.True(wiped.TrySetBootstrapMembers(KnownNodes.OfBootstrap(Ours, Founders)));
        Assert.Equal(2, wiped.CurrentMembers!.Restores);
    }

    [Theory]
    [InlineData(new[] { 2, 3 }, new[] { 1, 2, 3 }, new[] { 2 }, 0, true)]
    [InlineData(new[] { 2, 3 }, new[] { 1, 2, 3 }, new int[0], 0, false)]
    [InlineData(new[] { 2, 3, 4, 5 }, new[] { 1, 2, 3, 4, 5 }, new[] { 2 }, 2, false)]
    [InlineData(new[] { 2, 3 }, new[] { 1 }, new int[0], 0, true)] // two nodes were added and never started
    [InlineData(new[] { 2, 3, 4, 5, 6 }, new[] { 1, 2, 3 }, new[] { 2 }, 0, true)] // the new nodes are dead
    [InlineData(new[] { 4, 5, 6, 7 }, new[] { 1, 2, 3 }, new[] { 4 }, 0, false)]
    [InlineData(new[] { 4, 5, 6, 7 }, new[] { 1, 2, 3 }, new[] { 4 }, 4, true)] // its own log is old
    public void A_restart_needs_no_more_nodes_than_an_election(int[] others, int[] voters, int[] responded, int controller, bool isEnough)
    {
        var confirmingPeers = new ConfirmingPeers(
            new NodeId(1), [.. Ids(others).Select(n => new ClusterNode(n, ""))], Ids(voters), new NodeId(controller));
        Assert.Equal(isEnough, confirmingPeers.AreEnough([.. Ids(responded)]));
    }

    private static KnownNodes Node(int id, ClusterMembers? memberList, int[]? configured = null)
    {
        var settings = new ClusterSettings
        {
            Nodes = [.. Ids(configured ?? []).Select(n => new ClusterNode(n, $"configured-{n}"))],
            Join = configured is null ? ["somewhere"] : [],
            ClientAddress = () => "",
        };
        return new KnownNodes(settings, new NodeId(id), DiskOf(id), memberList);
    }

    private static ClusterMembers MemberListOf(long version, int[] members, int[]? removed = null) => new(
        Ours,
        Founders,
        [.. Ids(members).Select(n => new ClusterNode(n, $"logged-{n}"))],
        [.. Ids(removed ?? []).Select(n => new RemovedDirectory(n, DiskOf(n.Value)))],
        version);

    private static PeerIdentity Peer(int id) => new(new NodeId(id), DiskOf(id), new BootId(Guid.NewGuid()));

    private static DirectoryId DiskOf(int id) => new(new Guid(id, 0, 0, new byte[8]));

    private static NodeId[] Ids(params int[] ids) => [.. ids.Select(id => new NodeId(id))];
}

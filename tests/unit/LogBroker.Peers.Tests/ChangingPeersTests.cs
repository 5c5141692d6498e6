using System.Net;
using System.Net.Sockets;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Peers;
using LogBroker.Server.Security;

namespace LogBroker.Peers.Tests;

/// <summary>Peers are added and removed while a transport runs, and nodes probe each other without a link.</summary>
public sealed class ChangingPeersTests
{
    private readonly ClusterNode[] _nodes = TestNode.Nodes(3);

    [Fact]
    public async Task An_unknown_node_is_linked_when_its_handshake_makes_it_a_peer_and_unlinked_when_it_is_removed()
    {
        await using var one = await TestNode.StartAsync(_nodes, 1, s => s with { Nodes = [] });
        one.Receiver.HandshakeCheck = (peer, peerData) =>
        {
            if (peerData.Members is null)
            {
                return "no card";
            }

            one.Transport.SetPeers(new PeerList("", [new ClusterNode(peer.Node, peerData.Address)]));
            return null;
        };
        await using var two = await TestNode.StartAsync(_nodes[..2], 2);
        two.Receiver.Handshake = new HandshakeData(two.Address, PeerSamples.MemberList);
        await one.Receiver.WaitAsync<LinkUpEvent>(2);
        await two.Receiver.WaitAsync<LinkUpEvent>(2);

        one.Receiver.HandshakeCheck = (_, _) => "node 2 was removed";
        one.Transport.SetPeers(new PeerList("", []));
        await two.Receiver.WaitAsync<LinkDownEvent>(2);
    }

    [Fact]
    public async Task A_refused_node_receives_the_handshake_data_and_the_reason()
    {
        await using var one = await TestNode.StartAsync(_nodes, 1, s => s with { Nodes = [] });
        one.Receiver.Handshake = new HandshakeData("", PeerSamples.MemberList);
        one.Receiver.HandshakeCheck = (_, _) => "node 3 was removed";
        await using var three = await TestNode.StartAsync(_nodes, 3, s => s with { Nodes = [] });
        var seen = new TaskCompletionSource<HandshakeData>(TaskCreationOptions.RunContinuationsAsynchronously);
        three.Receiver.HandshakeCheck = (_, peerData) => seen.TrySetResult(peerData) ? null : "once is enough";
        three.Transport.SetPeers(new PeerList("", [_nodes[0]]));

        Assert.Contains("node 3 was removed", await three.Log.WaitAsync(1056), StringComparison.Ordinal);
        Assert.Equal(PeerSamples.MemberList.Removed, (await seen.Task).Members!.Removed);
        Assert.Empty(one.Receiver.All.Concat(three.Receiver.All));
    }

    [Fact]
    public async Task A_probing_node_learns_a_large_member_list_and_listens_on_its_assigned_address_as_soon_as_it_can()
    {
        ClusterNode[] members = [.. Enumerable.Range(1, 500).Select(n => new ClusterNode(new NodeId(n), $"node-{n}.rack.example:7071"))];
        await using var one = await TestNode.StartAsync(_nodes[..2], 1);
        one.Receiver.Handshake = new HandshakeData("", PeerSamples.MemberList with { Members = members });
        await using var two = await TestNode.StartAsync(
            _nodes, 2, s => s with { Nodes = [], EndPoints = [], BackoffMax = TimeSpan.FromMilliseconds(20) });
        var seen = new TaskCompletionSource<HandshakeData>(TaskCreationOptions.RunContinuationsAsynchronously);
        two.Receiver.HandshakeCheck = (_, peerData) =>
        {
            seen.TrySetResult(peerData);
            return null;
        };
        two.Transport.Probe(one.Address);
        Assert.Equal(
            members, (await seen.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken)).Members!.Members);

        using (var taken = new TcpListener(IPAddress.Loopback, 0))
        {
            taken.Start();
            two.Transport.SetPeers(new PeerList(taken.LocalEndpoint.ToString()!, [_nodes[0]]));
            Assert.Contains("in use by another process", await two.Log.WaitAsync(1065), StringComparison.Ordinal);
            Assert.Empty(one.Receiver.All);
            two.Transport.SetPeers(new PeerList(_nodes[1].PeerAddress, [_nodes[0]]));
            await one.Receiver.WaitAsync<LinkUpEvent>(2);
        }

        Assert.Equal(_nodes[1].PeerAddress, two.Address);
    }

    [Theory]
    [InlineData("another secret", "another peer secret")]
    [InlineData("an older version", "node 1 runs a version before 0.6.0")]
    [InlineData("the id of a living node", "node id 2 is used twice")]
    public async Task A_failed_probe_reveals_no_handshake_data_and_logs_the_reason(string what, string expected)
    {
        await using var one = await TestNode.StartAsync(_nodes, 1, s => what == "an older version" ? s with { Features = [] } : s);
        await using var living = new RawPeer(one, node: 2);
        if (what == "the id of a living node")
        {
            await living.ProveAsync();
        }

        await using var prober = await TestNode.StartAsync(_nodes, 2, s => s with
        {
            Nodes = [],
            EndPoints = [],
            Secret = what == "another secret" ? PeerSecret.Of("another secret, as long"u8) : s.Secret,
        });
        bool hasMet = false;
        prober.Receiver.HandshakeCheck = (_, _) =>
        {
            hasMet = true;
            return null;
        };
        prober.Transport.Probe(one.Address);
        Assert.Contains(expected, await prober.Log.WaitAsync(1066), StringComparison.Ordinal);
        Assert.False(hasMet);
    }

    [Fact]
    public async Task Without_a_secret_no_other_machine_is_dialed()
    {
        PeerTransportSettings settings = TestNode.Settings(_nodes, 1) with { Secret = null, IsLoopbackOnly = true };
        var handshake = new PeerHandshake(settings, TestNode.Identity(1), () => null, () => [], new RecordingReceiver());
        var dialer = new PeerDialer(settings, handshake, PeerMethods.Link(new PeerFrameMarshaller()));
        Assert.Contains("--peer-secret-file", await dialer.RefusalOfAsync("192.0.2.1:7071", default), StringComparison.Ordinal);
        Assert.Null(await dialer.RefusalOfAsync("localhost:7071", default));
    }
}

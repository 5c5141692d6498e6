using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Peers;
using LogBroker.Server.Security;
using LogBroker.TestKit;
using Microsoft.Extensions.Time.Testing;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Peers.Tests;

/// <summary>The peers that a handshake accepts, and the errors that the others receive.</summary>
public sealed class HandshakeTests : IAsyncLifetime
{
    private static readonly ClusterId Ours = new(Guid.Parse("0ca00000-0000-0000-0000-000000000001"));
    private static readonly ClusterId Theirs = new(Guid.Parse("0cb00000-0000-0000-0000-000000000002"));

    private TestNode? _node;

    private TestNode Node => _node!;

    public static TheoryData<string, Action<Wire.Hello>, string[]> BadHellos => new()
    {
        { "a lower version", h => h.FormatVersion = 0, ["version 0", "version 1"] },
        { "a higher version", h => h.FormatVersion = 2, ["version 2", "version 1"] },
        { "another cluster", h => h.ClusterId = PeerTranslation.ToWire(Theirs.Value), [Ours.ToString(), Theirs.ToString()] },
        { "another node was meant", h => h.DialedNodeId = 3, ["node 1", "node 3"] },
        { "a version without repair", h => h.Reads.Remove("repair"), ["node 2 runs a version before 0.6.0", "upgrade all nodes"] },
        { "a version without features", h => h.Reads.Clear(), ["node 2 runs a version before 0.6.0"] },
        { "the id of the dialed node", h => h.NodeId = 1, ["node id 1"] },
    };

    public static TheoryData<string, Action<Wire.Hello>> InvalidHellos => new()
    {
        { "a directory id of 3 bytes", h => h.DirectoryId = ByteString.CopyFrom(1, 2, 3) },
        { "no boot id", h => h.BootId = ByteString.Empty },
        { "a short nonce", h => h.Nonce = ByteString.CopyFrom(1) },
        { "a cluster id of 15 bytes", h => h.ClusterId = ByteString.CopyFrom(new byte[15]) },
        { "node 0", h => h.NodeId = 0 },
    };

    public async ValueTask InitializeAsync() => _node = await TestNode.StartAsync(TestNode.Nodes(3), 1, cluster: Ours);

    public async ValueTask DisposeAsync() => await Node.DisposeAsync();

    [Theory]
    [MemberData(nameof(BadHellos))]
    public async Task Input45_a_peer_that_does_not_belong_here_is_refused_and_both_values_are_named(
        string what, Action<Wire.Hello> change, string[] named)
    {
        Assert.NotEmpty(what);
        await using var raw = new RawPeer(Node, node: 2);
        var hello = raw.Hello();
        change(hello);
        await raw.SendAsync(PeerFrameKind.Hello, hello);
        var end = await raw.EndAsync();
        Assert.Equal(StatusCode.FailedPrecondition, end.StatusCode);
        Assert.All(named, value => Assert.Contains(value, end.Detail, StringComparison.Ordinal));
        Assert.Contains(end.Detail, Assert.Single(Node.Log.Of(1057)), StringComparison.Ordinal);
        Assert.Empty(Node.Receiver.All);
    }

    [Theory]
    [MemberData(nameof(InvalidHellos))]
    public async Task An_invalid_hello_is_refused(string what, Action<Wire.Hello> change)
    {
        Assert.NotEmpty(what);
        await using var raw = new RawPeer(Node, node: 2);
        var hello = raw.Hello();
        change(hello);
        await raw.SendAsync(PeerFrameKind.Hello, hello);
        Assert.Equal(StatusCode.InvalidArgument, (await raw.EndAsync()).StatusCode);
        Assert.Empty(Node.Receiver.All);
    }

    [Fact]
    public async Task Input45_a_second_data_directory_with_the_id_of_a_live_node_is_refused()
    {
        await using var first = new RawPeer(Node, node: 2);
        await first.ProveAsync();
        await Node.Receiver.WaitAsync<LinkUpEvent>();
        await using var second = new RawPeer(Node, node: 2);
        var refused = await Assert.ThrowsAsync<RpcException>(() => second.ProveAsync());
        Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
        Assert.Contains(first.Self.Directory.ToString(), refused.Status.Detail, StringComparison.Ordinal);
        Assert.Contains(second.Self.Directory.ToString(), refused.Status.Detail, StringComparison.Ordinal);
        Assert.Single(Node.Receiver.All);
    }

    [Fact]
    public async Task An_unknown_node_is_refused_with_the_known_ones()
    {
        await using var unknown = new RawPeer(Node, node: 7);
        var refused = await Assert.ThrowsAsync<RpcException>(() => unknown.ProveAsync());
        Assert.Equal("node 7 is not in the list of node 1, which has 1, 2, 3", refused.Status.Detail);
        Assert.Empty(Node.Receiver.All);
    }

    [Fact]
    public async Task A_peer_without_a_required_feature_is_disconnected_and_refused_by_name()
    {
        await using var old = new RawPeer(Node, node: 2);
        await old.ProveAsync();
        await using var current = new RawPeer(Node, node: 3) { Reads = NextVersion.Features };
        await current.ProveAsync();
        await Node.Receiver.WaitAsync<LinkUpEvent>(2);
        Node.Transport.Require(NextVersion.Feature);
        var due = PeerRefusals.Unsupported(new NodeId(2), NextVersion.Feature.Name).Status;
        Assert.Equal(due, await old.EndAsync());
        await Node.Receiver.WaitAsync<LinkDownEvent>();

        await using var again = new RawPeer(Node, node: 2);
        var refused = await Assert.ThrowsAsync<RpcException>(() => again.ProveAsync());
        Assert.Equal(due, refused.Status);
        Assert.Equal(3, Node.Receiver.All.Count());
    }

    [Fact]
    public async Task A_new_link_from_the_same_directory_replaces_the_older_link()
    {
        await using var first = new RawPeer(Node, node: 2);
        await first.ProveAsync();
        await using var second = new RawPeer(Node, node: 2) { Self = first.Self };
        await second.ProveAsync();
        Assert.Equal(PeerRefusals.Replaced().Status, await first.EndAsync());
        await Node.Receiver.WaitAsync<LinkUpEvent>(2);
        Assert.Equal(
            [new LinkUpEvent(first.Self), new LinkDownEvent(new NodeId(2), false), new LinkUpEvent(first.Self)], Node.Receiver.All);
    }

    [Fact]
    public async Task Input44_frames_without_a_hello_are_not_delivered()
    {
        foreach (var message in (PeerMessage[])[PeerSamples.Vote, PeerSamples.Fetch, new LeadershipsQuery()])
        {
            await using var raw = new RawPeer(Node, node: 2);
            await raw.SendAsync(message);
            Assert.Equal(StatusCode.PermissionDenied, (await raw.EndAsync()).StatusCode);
        }

        Assert.Empty(Node.Receiver.All);
    }

    [Fact]
    [Guarantee("Every call is authenticated and authorised")]
    public async Task Input44_frames_from_an_unauthenticated_peer_are_not_delivered()
    {
        foreach (var message in (PeerMessage[])[PeerSamples.Vote, PeerSamples.Fetch])
        {
            await using var raw = new RawPeer(Node, node: 2);
            await raw.SendAsync(PeerFrameKind.Hello, raw.Hello());
            Assert.IsType<Wire.Challenge>((await raw.NextAsync()).Body);
            await raw.SendAsync(message);
            Assert.Equal(StatusCode.PermissionDenied, (await raw.EndAsync()).StatusCode);
        }

        Assert.Empty(Node.Receiver.All);
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("wrong")]
    [InlineData("reflected")]
    [InlineData("short")]
    public async Task Input44_a_bad_proof_is_refused(string kind)
    {
        await using var raw = new RawPeer(Node, node: 2);
        await raw.SendAsync(PeerFrameKind.Hello, raw.Hello());
        var challenge = Assert.IsType<Wire.Challenge>((await raw.NextAsync()).Body);
        await raw.SendAsync(PeerFrameKind.Proof, new Wire.Proof
        {
            Mac = kind switch
            {
                "missing" => ByteString.Empty,
                "wrong" => ByteString.CopyFrom(new byte[32]),
                "reflected" => challenge.Mac,
                _ => ByteString.CopyFrom(challenge.Mac.Span[..31]),
            },
        });
        await raw.TrySendAsync(PeerSamples.Vote);
        var end = await raw.EndAsync();
        Assert.Equal(StatusCode.PermissionDenied, end.StatusCode);
        Assert.Empty(Node.Receiver.All);
        Assert.DoesNotContain(Node.Log.All, line => line.Contains("a secret of the tests", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Input44_the_dialer_refuses_a_peer_with_another_secret()
    {
        await using var raw = new RawPeer(Node, node: 2, PeerSecret.Of("another secret, as long"u8));
        var refused = await Assert.ThrowsAsync<RpcException>(() => raw.ProveAsync());
        Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
        Assert.Empty(Node.Receiver.All);
    }

    [Fact]
    public async Task A_frame_over_4_KiB_is_refused_before_the_handshake()
    {
        await using var raw = new RawPeer(Node, node: 2);
        await raw.SendBytesAsync(new byte[(4 * 1024) + 1]);
        Assert.Equal(StatusCode.ResourceExhausted, (await raw.EndAsync()).StatusCode);
    }

    [Fact]
    public async Task A_peer_that_sends_nothing_is_disconnected_at_the_handshake_timeout()
    {
        var patience = TimeSpan.FromMinutes(1); // Also the connection's timeout, which uses the real clock.
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartAsync(TestNode.Nodes(2), 1, s => s with { HandshakeTimeout = patience, Time = time });
        await using var raw = new RawPeer(node, node: 2);
        var end = raw.EndAsync();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!end.IsCompleted)
        {
            // Advances repeatedly, because the test cannot see when the timer starts.
            time.Advance(patience);
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(StatusCode.DeadlineExceeded, (await end).StatusCode);
    }

    [Fact]
    public async Task Peers_that_connect_before_the_start_get_a_retriable_error()
    {
        var nodes = TestNode.Nodes(2);
        await using var transport = new GrpcPeerTransport(TestNode.Settings(nodes, 1), new RecordingLog());
        await transport.ListenAsync(TestContext.Current.CancellationToken);
        await using var two = await TestNode.StartAsync(nodes, 2);
        var receiver = new RecordingReceiver();
        transport.Start(TestNode.Identity(1), null, receiver);
        await receiver.WaitAsync<LinkUpEvent>(2);
    }

    [Fact]
    public async Task Without_a_secret_both_ends_still_identify_themselves()
    {
        var (one, two) = await TestNode.PairAsync(s => s with { Secret = null });
        await using var oneEnd = one;
        await using var twoEnd = two;
        Assert.All(one.Receiver.All, peerEvent => Assert.Equal(new LinkUpEvent(two.Self), peerEvent));
    }

    [Fact]
    public async Task A_node_with_a_secret_and_a_node_without_one_do_not_link()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1);
        await using var two = await TestNode.StartAsync(nodes, 2, s => s with { Secret = null });
        await using var raw = new RawPeer(one, node: 2);
        await raw.SendAsync(PeerFrameKind.Hello, raw.Hello());
        Assert.IsType<Wire.Challenge>((await raw.NextAsync()).Body);
        await raw.SendAsync(PeerFrameKind.Proof, new Wire.Proof());
        Assert.Contains("--peer-secret-file", (await raw.EndAsync()).Detail, StringComparison.Ordinal);
        Assert.Empty(one.Receiver.All);
        Assert.Empty(two.Receiver.All);
    }

    [Fact]
    public async Task Nodes_that_join_different_clusters_disconnect()
    {
        var (one, two) = await TestNode.PairAsync();
        await using var oneEnd = one;
        await using var twoEnd = two;
        one.Transport.Joined(Ours);
        two.Transport.Joined(Theirs);
        await one.Receiver.WaitAsync<LinkDownEvent>(2);
        await two.Receiver.WaitAsync<LinkDownEvent>(2);
        Assert.All(one.Receiver.All.OfType<LinkDownEvent>(), down => Assert.False(down.IsGone));
    }

    [Fact]
    public async Task Nodes_that_join_the_same_cluster_stay_linked()
    {
        var (one, two) = await TestNode.PairAsync();
        await using var oneEnd = one;
        await using var twoEnd = two;
        one.Transport.Joined(Ours);
        two.Transport.Joined(Ours);
        one.Send(2, PeerSamples.Vote);
        two.Send(1, PeerSamples.Vote);
        await one.Receiver.WaitAsync<MessageEvent>();
        await two.Receiver.WaitAsync<MessageEvent>();
        Assert.Empty(one.Receiver.All.OfType<LinkDownEvent>());
        Assert.Empty(two.Receiver.All.OfType<LinkDownEvent>());
    }
}

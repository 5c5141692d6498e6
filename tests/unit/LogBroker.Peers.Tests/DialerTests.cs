using System.Net;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using LogBroker.Server.Peers;
using LogBroker.TestTools;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Peers.Tests;

/// <summary>A node that dials a peer with the wrong identity exchanges no messages with it, and logs the reason once.</summary>
public sealed class DialerTests
{
    private static readonly PeerIdentity Two = TestNode.Identity(2);

    [Theory]
    [InlineData("another version", "version 9")]
    [InlineData("another node", "the address of node 3, not of node 2")]
    [InlineData("another cluster", "0cb00000000000000000000000000002")]
    [InlineData("no proof", "--peer-secret-file")]
    [InlineData("a wrong proof", "another peer secret")]
    [InlineData("the proof of the other role", "another peer secret")]
    [InlineData("an answer instead", "nothing is accepted before a proof")]
    public async Task A_dialed_peer_with_the_wrong_identity_is_disconnected(string what, string expected)
    {
        var nodes = TestNode.Nodes(2);
        await using var impostor = await ImpostorAsync(nodes[1], async (stream, cancellationToken) =>
        {
            Assert.True(await stream.MoveNext(cancellationToken));
            var hello = Assert.IsType<Wire.Hello>(stream.Current.Body);
            var response = what == "an answer instead"
                ? PeerFrame.Of(PeerSamples.FetchResponse(null))
                : new PeerFrame(PeerFrameKind.Challenge, null, Challenge(what, hello));
            await stream.WriteAsync(response, WriteHint.Flush, cancellationToken);
            // A dialer that accepted this peer would send its proof.
            Assert.False(await stream.MoveNext(cancellationToken));
        });
        await using var one = await TestNode.StartAsync(nodes, 1, cluster: new ClusterId(Guid.NewGuid()));
        string line = await one.Log.WaitAsync(1056);
        Assert.Contains(expected, line, StringComparison.Ordinal);
        Assert.Contains("node 2", line, StringComparison.OrdinalIgnoreCase);
        Assert.Empty(one.Receiver.All);
    }

    [Fact]
    public async Task A_peer_that_lacks_a_feature_of_the_baseline_is_outdated_until_it_is_upgraded()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1);
        ClusterFeature[] features = [.. ClusterFeature.All.Where(feature => feature.Name != "repair")];
        await using (await TestNode.StartAsync(nodes, 2, change: settings => settings with { Features = features }))
        {
            Assert.Contains("node 2 runs a version before 0.6.0", await one.Log.WaitAsync(1056), StringComparison.Ordinal);
            Assert.True(one.Transport.IsOutdated(new NodeId(2)));
            Assert.Empty(one.Receiver.All);
        }

        await using var upgraded = await TestNode.StartAsync(nodes, 2);
        await one.Log.WaitAsync(1051);
        Assert.False(one.Transport.IsOutdated(new NodeId(2)));
    }

    [Fact]
    public async Task More_than_4_KiB_before_authentication_is_a_protocol_violation()
    {
        var nodes = TestNode.Nodes(2);
        await using var impostor = await ImpostorAsync(nodes[1], async (stream, cancellationToken) =>
        {
            await stream.MoveNext(cancellationToken);
            var challenge = new Wire.Challenge { FormatVersion = 1, Nonce = ByteString.CopyFrom(new byte[5000]) };
            await stream.WriteAsync(new PeerFrame(PeerFrameKind.Challenge, null, challenge), WriteHint.Flush, cancellationToken);
            await stream.MoveNext(cancellationToken);
        });
        await using var one = await TestNode.StartAsync(nodes, 1);
        Assert.Contains("limit 4096", await one.Log.WaitAsync(1058), StringComparison.Ordinal);
        Assert.Empty(one.Receiver.All);
    }

    [Fact]
    public async Task Text_from_an_impostor_cannot_forge_log_lines()
    {
        var nodes = TestNode.Nodes(2);
        await using var impostor = await ImpostorAsync(nodes[1], (_, _) =>
            throw new RpcException(new Status(StatusCode.FailedPrecondition, "a\r\nforged \u001b[31m" + new string('x', 5000))));
        await using var one = await TestNode.StartAsync(nodes, 1);
        string line = await one.Log.WaitAsync(1056);
        Assert.Contains("a??forged ?[31m", line, StringComparison.Ordinal);
        Assert.InRange(line.Length, 100, 600);
    }

    [Fact]
    public async Task A_peer_that_dials_is_dialed_without_a_wait()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(
            nodes,
            1,
            s => s with
            {
                BackoffMin = TimeSpan.FromMinutes(10),
                BackoffMax = TimeSpan.FromMinutes(10),
                ConnectTimeout = TimeSpan.FromSeconds(30),
                HandshakeTimeout = TimeSpan.FromSeconds(30),
            });
        await one.Log.WaitAsync(1055); // refused once: the next attempt would be in ten minutes
        await using var two = await TestNode.StartAsync(nodes, 2);
        await one.Receiver.WaitAsync<LinkUpEvent>(2);
    }

    [Fact]
    public async Task A_peer_that_cannot_be_reached_is_one_warning_for_each_outage()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1, s => s with { LogPeriod = TimeSpan.Zero });
        await one.Log.WaitAsync(1062); // the second attempt
        Assert.Equal([1055], one.Log.Warnings);
        int attempts;
        await using (await TestNode.StartAsync(nodes, 2))
        {
            await one.Log.WaitAsync(1063);
            attempts = one.Log.Of(1062).Count();
        }

        await Wait.UntilAsync(() => one.Log.Of(1062).Count() > attempts);
        Assert.Equal([1055, 1055], one.Log.Warnings);
    }

    [Fact]
    public async Task A_protocol_violation_closes_a_dialed_link_and_is_logged_once()
    {
        var nodes = TestNode.Nodes(2);
        int links = 0;
        var again = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var settings = TestNode.Settings(nodes, 2);
        await using var impostor = await ImpostorAsync(nodes[1], async (stream, cancellationToken) =>
        {
            await new PeerHandshake(settings, Two, () => null, () => [], new RecordingReceiver())
                .AcceptAsync(stream, stream, null, () => { }, cancellationToken);
            await stream.WriteAsync(PeerConnections.AcceptedFrame, WriteHint.Flush, cancellationToken);
            if (++links == 3)
            {
                again.SetResult();
            }

            await stream.WriteAsync(PeerFrame.Of(PeerSamples.Vote), WriteHint.Flush, cancellationToken);
            while (await stream.MoveNext(cancellationToken))
            {
            }
        });
        await using var one = await TestNode.StartAsync(nodes, 1);
        await again.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        await one.Receiver.WaitAsync<LinkDownEvent>(2);
        Assert.Contains("wrong direction", Assert.Single(one.Log.Of(1058)), StringComparison.Ordinal);
        Assert.Empty(one.Receiver.Messages);
    }

    private static async Task<GrpcServer> ImpostorAsync(ClusterNode at, Func<AcceptedStream, CancellationToken, Task> handler)
    {
        var services = new GrpcServices();
        services.Duplex(PeerMethods.Link(new PeerFrameMarshaller()), (requests, responses, context) =>
            handler(new AcceptedStream(requests, responses, context), context.CancellationToken));
        var server = new GrpcServer(new GrpcServerOptions { EndPoints = [IPEndPoint.Parse(at.PeerAddress)] }, services, null);
        await server.StartAsync();
        return server;
    }

    private static Wire.Challenge Challenge(string what, Wire.Hello hello)
    {
        var facts = PeerInfo.Of(Two, what == "another cluster" ? new ClusterId(Guid.Parse("0cb00000-0000-0000-0000-000000000002")) : null);
        var role = what == "the proof of the other role" ? PeerInfo.DialerRole : PeerInfo.DialedRole;
        byte[] mac = PeerInfo.ComputeProof(TestNode.Secret, role, PeerInfo.Of(hello), facts, new NodeId(2));
        return new Wire.Challenge
        {
            FormatVersion = what == "another version" ? 9 : facts.FormatVersion,
            ClusterId = facts.Cluster is { } cluster ? PeerTranslation.ToWire(cluster.Value) : ByteString.Empty,
            NodeId = what == "another node" ? 3 : 2,
            DirectoryId = PeerTranslation.ToWire(Two.Directory.Value),
            BootId = PeerTranslation.ToWire(Two.Boot.Value),
            Nonce = ByteString.CopyFrom(facts.Nonce.Span),
            Reads = { hello.Reads },
            Mac = what switch
            {
                "no proof" => ByteString.Empty,
                "a wrong proof" => ByteString.CopyFrom(new byte[32]),
                _ => ByteString.CopyFrom(mac),
            },
        };
    }
}

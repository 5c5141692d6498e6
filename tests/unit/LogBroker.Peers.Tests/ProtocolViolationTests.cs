using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Peers.Tests;

/// <summary>An authenticated peer that violates the protocol is disconnected, and logged once per period.</summary>
[Guarantee("Overload does not stop a broker")]
public sealed class ProtocolViolationTests : IAsyncLifetime
{
    private TestNode? _node;

    private TestNode Node => _node!;

    public static TheoryData<string, byte[], StatusCode> Frames => new()
    {
        { "no bytes", [], StatusCode.InvalidArgument },
        { "random bytes", [0xde, 0xad, 0xbe, 0xef, 1, 2, 3], StatusCode.InvalidArgument },
        { "an unknown kind", [(100 << 3 & 0x7f) | 0x82, 6, 0], StatusCode.InvalidArgument },
        { "two members", [(byte)((10 << 3) | 2), 0, (byte)((10 << 3) | 2), 0], StatusCode.InvalidArgument },
        { "a fetch without a partition", [(5 << 3) | 2, 0], StatusCode.InvalidArgument },
        { "a truncated heartbeat", [(7 << 3) | 2, 2, 8], StatusCode.InvalidArgument },
        { "a hello", [(1 << 3) | 2, 0], StatusCode.InvalidArgument },
    };

    public async ValueTask InitializeAsync() => _node = await TestNode.StartAsync(TestNode.Nodes(2), 1);

    public async ValueTask DisposeAsync() => await Node.DisposeAsync();

    [Theory]
    [MemberData(nameof(Frames))]
    public Task A_malformed_frame_closes_the_link(string what, byte[] bytes, StatusCode status)
    {
        Assert.NotEmpty(what);
        return AssertClosesLinkAsync(bytes, status);
    }

    // Not a case of the theory, because millions of bytes in a test's name take half a minute.
    [Fact]
    public Task A_frame_over_16_MiB_closes_the_link() =>
        AssertClosesLinkAsync(new byte[(16 * 1024 * 1024) + 1], StatusCode.ResourceExhausted);

    [Fact]
    public async Task A_large_response_in_the_wrong_direction_closes_the_link_and_releases_its_buffer()
    {
        await using var raw = new RawPeer(Node, node: 2);
        await raw.ProveAsync();
        await raw.SendAsync(PeerSamples.FetchResponse(FakeSlice.Random(100_000)));
        var end = await raw.EndAsync();
        Assert.Equal(StatusCode.InvalidArgument, end.StatusCode);
        Assert.Contains("wrong direction", end.Detail, StringComparison.Ordinal);
        Assert.Empty(Node.Receiver.Messages);
    }

    [Fact]
    public async Task Messages_before_a_protocol_violation_are_delivered()
    {
        await using var raw = new RawPeer(Node, node: 2);
        await raw.ProveAsync();
        await raw.SendAsync(PeerSamples.Fetch);
        await raw.SendBytesAsync([1]);
        await raw.EndAsync();
        PeerSamples.Same(PeerSamples.Fetch, (await Node.Receiver.WaitAsync<MessageEvent>()).Message);
    }

    [Fact]
    public async Task The_peer_port_serves_only_peer_links()
    {
        await using var channel = GrpcChannel.ForAddress("http://" + Node.Address);
        var refused = await Assert.ThrowsAsync<RpcException>(
            async () => await channel.Unary(TopicMethods.ListTopics, new ListTopicsRequest()));
        Assert.Equal(StatusCode.Unimplemented, refused.StatusCode);
    }

    private async Task AssertClosesLinkAsync(byte[] bytes, StatusCode status)
    {
        var self = TestNode.Identity(2);
        for (int i = 1; i <= 3; i++)
        {
            await using var raw = new RawPeer(Node, node: 2) { Self = self };
            await raw.ProveAsync();
            try
            {
                await raw.SendBytesAsync(bytes);
            }
            catch (RpcException)
            {
                // Refused from its length, before all of it was sent.
            }

            Assert.Equal(status, (await raw.EndAsync()).StatusCode);
            Assert.False((await Node.Receiver.WaitAsync<LinkDownEvent>(i)).IsGone);
        }

        string line = Assert.Single(Node.Log.Of(1058));
        Assert.Contains("Node 2", line, StringComparison.Ordinal);
        Assert.Empty(Node.Receiver.Messages);
    }
}

using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Peers;

namespace LogBroker.Peers.Tests;

/// <summary>Messages and link events between two nodes.</summary>
public sealed class LinkTests
{
    [Fact]
    public async Task Every_message_arrives_as_it_was_sent_with_its_sender()
    {
        var (one, two) = await TestNode.PairAsync();
        await using var oneEnd = one;
        await using var twoEnd = two;
        PeerMessage[] requests = [.. PeerSamples.Requests];
        PeerMessage[] responses = [.. PeerSamples.Responses];
        foreach (var message in requests)
        {
            one.Send(2, message);
        }

        foreach (var message in responses)
        {
            two.Send(1, message);
        }

        await two.Receiver.WaitAsync<MessageEvent>(requests.Length);
        await one.Receiver.WaitAsync<MessageEvent>(responses.Length);

        // Fetches take the other link, so they keep their order only among themselves.
        static bool IsFetch(PeerMessage message) => PeerFrame.Of(message).Kind == PeerFrameKind.Fetch;
        Assert.All(
            requests.OrderBy(IsFetch).Zip(two.Receiver.Messages.OrderBy(IsFetch)), pair => PeerSamples.Same(pair.First, pair.Second));

        // A response with copies waits among the large messages, which the others overtake.
        static bool HasCopies(PeerMessage message) => message is CopiesResponseMessage;
        Assert.All(
            responses.OrderBy(HasCopies).Zip(one.Receiver.Messages.OrderBy(HasCopies)), pair => PeerSamples.Same(pair.First, pair.Second));
        Assert.All(two.Receiver.All.OfType<MessageEvent>(), peerEvent => Assert.Equal(one.Self, peerEvent.From));
        Assert.All(one.Receiver.All.OfType<LinkUpEvent>(), peerEvent => Assert.Equal(two.Self, peerEvent.Peer));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(61)]
    [InlineData(64 * 1024)]
    [InlineData((3 * 1024 * 1024) + 17)]
    [InlineData(Limits.BatchBytesMax)]
    public async Task Entries_arrive_byte_for_byte_and_their_slice_is_released_once(int length)
    {
        var (one, two) = await TestNode.PairAsync();
        await using var oneEnd = one;
        await using var twoEnd = two;
        var slice = FakeSlice.Random(length);
        two.Send(1, PeerSamples.FetchResponse(slice));
        var peerEvent = await one.Receiver.WaitAsync<MessageEvent>();
        var message = Assert.IsType<PartitionMessage>(peerEvent.Message);
        Assert.True(message.Received!.Value.Span.SequenceEqual(slice.ToArray()));
        message.Received.Value.Return();
        PeerSamples.Same(PeerSamples.FetchResponse(null), message with { Received = null });
        await two.Receiver.WaitAsync<DrainedEvent>();
        Assert.Equal((1, 0L), (slice.Disposed, two.Transport.QueuedBytes(new NodeId(1))));
    }

    [Fact]
    public async Task An_unreadable_slice_drops_its_response_and_keeps_the_link()
    {
        var (one, two) = await TestNode.PairAsync();
        await using var oneEnd = one;
        await using var twoEnd = two;
        var bad = FakeSlice.Random(1024 * 1024, failsAt: 300_000);
        var good = FakeSlice.Random(100_000); // a small one would overtake it
        two.Send(1, PeerSamples.FetchResponse(bad));
        two.Send(1, PeerSamples.FetchResponse(good));
        var peerEvent = await one.Receiver.WaitAsync<MessageEvent>();
        Assert.Equal(good.Length, ((PartitionMessage)peerEvent.Message).Received!.Value.Length);
        Assert.Single(one.Receiver.All.OfType<MessageEvent>());
        Assert.Empty(one.Receiver.All.OfType<LinkDownEvent>());
        Assert.Equal(1, bad.Disposed);
        Assert.Single(two.Log.Of(1059));
    }

    [Fact]
    public async Task A_message_without_a_link_is_dropped_and_its_slice_released()
    {
        var nodes = TestNode.Nodes(3);
        await using var one = await TestNode.StartAsync(nodes, 1);
        var toAbsent = FakeSlice.Random(100);
        var toUnknown = FakeSlice.Random(100);
        one.Send(2, PeerSamples.FetchResponse(toAbsent));
        one.Send(9, PeerSamples.FetchResponse(toUnknown));
        one.Send(2, PeerSamples.Vote);
        Assert.Equal((1, 1), (toAbsent.Disposed, toUnknown.Disposed));
        await one.DisposeAsync();
        var afterEnd = FakeSlice.Random(100);
        one.Send(2, PeerSamples.FetchResponse(afterEnd));
        Assert.Equal(1, afterEnd.Disposed);
    }

    [Fact]
    public async Task A_broken_link_releases_its_slices_and_frees_its_capacity()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1);
        await using var raw = new RawPeer(one, node: 2);
        await raw.ProveAsync();
        await one.Receiver.WaitAsync<LinkUpEvent>();
        FakeSlice[] slices = [.. Enumerable.Range(0, 40).Select(_ => FakeSlice.Random(1024 * 1024))];
        foreach (var slice in slices)
        {
            one.Send(2, PeerSamples.FetchResponse(slice));
        }

        Assert.True(one.Transport.QueuedBytes(new NodeId(2)) > 16 * 1024 * 1024);
        raw.Break();
        await one.Receiver.WaitAsync<LinkDownEvent>();
        await one.Receiver.WaitAsync<DrainedEvent>();
        Assert.Equal(0, one.Transport.QueuedBytes(new NodeId(2)));
        await one.DisposeAsync();
        while (slices.Any(slice => slice.Disposed == 0))
        {
            // The writer releases the last slice on its own thread.
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            await Task.Yield();
        }

        Assert.All(slices, slice => Assert.Equal(1, slice.Disposed));
    }

    [Fact]
    public async Task Free_capacity_is_reported_when_half_of_the_bytes_are_written()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1, s => s with { EntryBytesMax = 8 * 1024 * 1024 });
        await using var raw = new RawPeer(one, node: 2);
        await raw.ProveAsync();
        await one.Receiver.WaitAsync<LinkUpEvent>();
        for (int i = 0; i < 80; i++)
        {
            one.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(512 * 1024)));
        }

        Assert.True(one.Transport.QueuedBytes(new NodeId(2)) > 8 * 1024 * 1024); // The peer has not read anything yet.
        var reading = raw.EndAsync();
        await one.Receiver.WaitAsync<DrainedEvent>(3); // at a half, at an eighth, and when empty
        raw.Break();
        await reading;
    }

    [Fact]
    public async Task Too_many_messages_close_the_link()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1, s => s with { MessagesMax = 1000 });
        await using var raw = new RawPeer(one, node: 2);
        await raw.ProveAsync();
        await one.Receiver.WaitAsync<LinkUpEvent>();
        var slice = FakeSlice.Random(32 * 1024 * 1024); // The peer does not read, so the writer blocks mid-frame.
        one.Send(2, PeerSamples.FetchResponse(slice));
        // Small messages would overtake entries whose write has not begun.
        await slice.Reading.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        for (int i = 0; i < 2000; i++)
        {
            one.Send(2, PeerSamples.VoteResult);
        }

        var down = await one.Receiver.WaitAsync<LinkDownEvent>();
        Assert.False(down.IsGone);
        Assert.Contains("more than 1000 messages", await one.Log.WaitAsync(1053), StringComparison.Ordinal);
        await one.DisposeAsync();
        Assert.Equal(1, slice.Disposed);
    }

    [Fact]
    public async Task A_restarted_peer_is_linked_again_with_its_new_boot_id()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1);
        var directory = TestNode.Identity(2);
        await using (await TestNode.StartAsync(nodes, 2, self: directory))
        {
            await one.Receiver.WaitAsync<LinkUpEvent>(2);
        }

        await one.Receiver.WaitAsync<LinkDownEvent>(2);
        var reborn = directory with { Boot = new BootId(Guid.NewGuid()) };
        await using var two = await TestNode.StartAsync(nodes, 2, self: reborn);
        await one.Receiver.WaitAsync<LinkUpEvent>(2, up => up.Peer == reborn);
        await two.Receiver.WaitAsync<LinkUpEvent>(2); // Earlier messages have no link yet and are dropped.
        two.Send(1, PeerSamples.Fetch);
        Assert.Equal(reborn, (await one.Receiver.WaitAsync<MessageEvent>()).From);
    }

    [Fact]
    public async Task A_killed_peer_process_is_reported_as_gone()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1, WithLongTimeout);
        using var child = await ChildNode.StartAsync(nodes);
        await one.Receiver.WaitAsync<LinkUpEvent>(2);
        child.Kill();
        await one.Receiver.WaitAsync<LinkDownEvent>(2);
        Assert.All(one.Receiver.All.OfType<LinkDownEvent>(), down => Assert.True(down.IsGone));
        await child.WaitForExitAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_broken_link_to_a_running_peer_does_not_report_it_as_gone()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1);
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPEndPoint.Parse(nodes[1].PeerAddress));
        listener.Start();
        await using var raw = new RawPeer(one, node: 2);
        await raw.ProveAsync();
        await one.Receiver.WaitAsync<LinkUpEvent>();
        raw.Break();
        Assert.False((await one.Receiver.WaitAsync<LinkDownEvent>()).IsGone);
    }

    [Fact]
    public async Task When_an_accepted_link_breaks_the_node_dials_to_check_the_peer()
    {
        var nodes = TestNode.Nodes(2);
        await using var one = await TestNode.StartAsync(nodes, 1, WithLongTimeout);
        await using var raw = new RawPeer(one, node: 2);
        await raw.ProveAsync();
        await one.Receiver.WaitAsync<LinkUpEvent>();
        raw.Break();
        Assert.True((await one.Receiver.WaitAsync<LinkDownEvent>()).IsGone); // nothing listens at the address of node 2
    }

    /// <summary>On a loaded machine the response may take a while.</summary>
    private static PeerTransportSettings WithLongTimeout(PeerTransportSettings settings) =>
        settings with { ProbeTimeout = TimeSpan.FromSeconds(30) };
}

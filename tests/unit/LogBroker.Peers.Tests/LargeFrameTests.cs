using LogBroker.Replication;
using LogBroker.Server.Peers;
using LogBroker.Storage;

namespace LogBroker.Peers.Tests;

/// <summary>Large log entries delay no small ones, and a follower holds only as many as its memory allows.</summary>
public sealed class LargeFrameTests
{
    private const int Large = 1 << 20;

    [Fact]
    public void Small_entries_overtake_large_ones_but_do_not_starve_them()
    {
        var outbox = new PeerOutbox(100);
        outbox.TryAdd(PeerFrame.Of(PeerSamples.FetchResponse(FakeSlice.Random(Large))));
        for (int i = 0; i < 50; i++)
        {
            outbox.TryAdd(PeerFrame.Of(PeerSamples.FetchResponse(FakeSlice.Random(60_000))));
        }

        int overtaking = 0;
        while (outbox.TryTake(out var frame) && !frame.IsLarge)
        {
            overtaking++;
        }

        Assert.InRange(overtaking, 1, 20);
    }

    [Fact]
    public async Task A_follower_without_memory_holds_large_entries_back_and_small_ones_pass()
    {
        var pair = await TestNode.PairAsync(s => s.Self.Value == 1 ? s : s with { Received = new(bytesMax: 1) });
        await using var leader = pair.One;
        await using var follower = pair.Two;
        leader.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(Large)));
        var first = (PartitionMessage)(await follower.Receiver.WaitAsync<MessageEvent>()).Message;
        leader.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(32 * Large)));
        leader.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(100)));
        leader.Send(2, PeerSamples.Vote);

        await follower.Receiver.WaitAsync<MessageEvent>(3);
        Assert.Equal([Large, 100], ReceivedBytes(follower));

        first.Received!.Value.Return();
        await follower.Receiver.WaitAsync<MessageEvent>(1, e => e.Message is PartitionMessage { Received.Length: 32 * Large });
        Assert.Empty(follower.Receiver.All.OfType<LinkDownEvent>());
    }

    [Fact]
    public async Task A_fetch_reaches_the_peer_also_while_large_entries_are_held_back()
    {
        var pair = await TestNode.PairAsync(s => s.Self.Value == 1 ? s : s with { Received = new(bytesMax: 1) });
        await using var sender = pair.One;
        await using var receiver = pair.Two;
        sender.Send(2, PeerSamples.Fetch);
        await receiver.Receiver.WaitAsync<MessageEvent>();
        sender.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(Large)));
        await receiver.Receiver.WaitAsync<MessageEvent>(2);

        sender.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(32 * Large)));
        sender.Send(2, PeerSamples.Fetch);
        await receiver.Receiver.WaitAsync<MessageEvent>(3);
        Assert.Equal([Large], ReceivedBytes(receiver));
        Assert.Empty(receiver.Receiver.All.OfType<LinkDownEvent>());
    }

    /// <summary>A node that was catching up over a slow link got its votes too late, and campaigned again and again.</summary>
    [Fact]
    public async Task A_vote_passes_large_entries_that_are_held_back()
    {
        var pair = await TestNode.PairAsync(s => s.Self.Value == 1 ? s : s with { Received = new(bytesMax: 1) });
        await using var voter = pair.One;
        await using var candidate = pair.Two;
        voter.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(Large)));
        await candidate.Receiver.WaitAsync<MessageEvent>();
        voter.Send(2, PeerSamples.FetchResponse(FakeSlice.Random(32 * Large)));
        voter.Send(2, PeerSamples.VoteResult);
        await candidate.Receiver.WaitAsync<MessageEvent>(1, e => e.Message is PartitionMessage { Message: Raft.VoteResult });
        Assert.Empty(candidate.Receiver.All.OfType<LinkDownEvent>());
    }

    [Fact]
    public async Task A_link_is_read_while_the_thread_that_read_its_last_frame_waits_for_the_disk()
    {
        var pair = await TestNode.PairAsync();
        await using var sender = pair.One;
        await using var receiver = pair.Two;
        var poll = new BlockingPoll();
        receiver.Receiver.OnMessage = (_, _) => Wakeups.Wake(poll);
        try
        {
            sender.Send(2, PeerSamples.Vote);
            await poll.Entered.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
            sender.Send(2, PeerSamples.Vote);
            await receiver.Receiver.WaitAsync<MessageEvent>(2);
        }
        finally
        {
            poll.Released.SetResult();
        }
    }

    private static int[] ReceivedBytes(TestNode node) =>
        [.. node.Receiver.Messages.OfType<PartitionMessage>().Select(message => message.Received?.Length).OfType<int>()];

    private sealed class BlockingPoll : IWakeable
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new();

        public bool MayBlock => true;

        public void Wake(bool mayRunInline)
        {
            if (mayRunInline && Entered.TrySetResult())
            {
                Released.Task.Wait();
            }
        }
    }
}

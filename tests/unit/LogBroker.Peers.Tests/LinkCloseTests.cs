using System.Diagnostics.CodeAnalysis;
using LogBroker.Rpc;
using LogBroker.Server.Peers;

namespace LogBroker.Peers.Tests;

/// <summary>
/// Closing a link while a frame is being written. The write used to be cancelled, so Kestrel reset the stream, and the peer received
/// INTERNAL instead of the reason.
/// </summary>
public sealed class LinkCloseTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Closing_a_link_finishes_the_frame_that_is_being_written()
    {
        var output = new SlowWriter();
        var link = LinkWith(probeTime: WaitLimit * 2);
        var running = link.RunAsync(new IdleReader(), output);
        link.Post(PeerFrame.Of(PeerSamples.Vote));
        var token = await output.Writing.WaitAsync(WaitLimit, TestContext.Current.CancellationToken);
        link.Close(PeerRefusals.Replaced());
        Assert.False(running.IsCompleted);
        output.Written.SetResult();
        await running.WaitAsync(WaitLimit, TestContext.Current.CancellationToken);
        Assert.False(token.IsCancellationRequested);
    }

    [Fact]
    public async Task A_peer_that_does_not_read_is_not_waited_for()
    {
        var output = new SlowWriter();
        var link = LinkWith(probeTime: TimeSpan.FromMilliseconds(20));
        var running = link.RunAsync(new IdleReader(), output);
        link.Post(PeerFrame.Of(PeerSamples.Vote));
        await output.Writing.WaitAsync(WaitLimit, TestContext.Current.CancellationToken);
        link.Close(PeerRefusals.Replaced());
        await running.WaitAsync(WaitLimit, TestContext.Current.CancellationToken);
    }

    private static PeerLink LinkWith(TimeSpan probeTime)
    {
        var settings = TestNode.Settings(TestNode.Nodes(1), 1) with { ProbeTimeout = probeTime };
        return new PeerLink(
            LinkSide.Accepted, PeerInfo.Of(TestNode.Identity(2), null), settings, new RecordingReceiver(), static (_, _) => { });
    }

    private sealed class IdleReader : IAsyncStreamReader<PeerFrame>
    {
        public PeerFrame Current => throw new InvalidOperationException("nothing came");

        public async ValueTask<bool> MoveNext(CancellationToken cancellationToken = default)
        {
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            return false;
        }

        public bool TryRead([MaybeNullWhen(false)] out PeerFrame message)
        {
            message = default;
            return false;
        }
    }

    /// <summary>Holds each write until the test releases it.</summary>
    private sealed class SlowWriter : IAsyncStreamWriter<PeerFrame>
    {
        private readonly TaskCompletionSource<CancellationToken> _writing = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The token of the write that waits.</summary>
        public Task<CancellationToken> Writing => _writing.Task;

        public TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask WriteAsync(PeerFrame message, WriteHint hint, CancellationToken cancellationToken)
        {
            message.Release();
            return ValueTask.CompletedTask;
        }

        public async ValueTask FlushAsync(CancellationToken cancellationToken)
        {
            _writing.TrySetResult(cancellationToken);
            await Written.Task.WaitAsync(cancellationToken);
        }
    }
}

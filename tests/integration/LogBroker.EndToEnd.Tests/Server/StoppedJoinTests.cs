using Grpc.Core;
using LogBroker.Coordinators;
using LogBroker.Protocol.V1;
using LogBroker.Server.GrpcApi;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// A node stops while it writes to a member's stream. The write used to be cancelled, so Kestrel reset the stream. The member then got
/// INTERNAL, which is fatal, instead of a GoAway that makes it look for another coordinator.
/// </summary>
public sealed class StoppedJoinTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_write_in_progress_completes_before_GoAway_is_sent()
    {
        using var stopping = new CancellationTokenSource();
        var member = new SlowMember();
        IMemberSink? sink = null;
        var running = new JoinStream(member, member, new StayingContext(), stopping.Token).RunAsync(s =>
        {
            sink = s;
            return new NoMembership();
        });
        sink!.Alive(3);
        var token = await member.Writing.WaitAsync(WaitLimit, TestContext.Current.CancellationToken);
        await stopping.CancelAsync();
        Assert.False(token.IsCancellationRequested);
        member.Written.SetResult();
        await running.WaitAsync(WaitLimit, TestContext.Current.CancellationToken);
        Assert.Equal(3, member.Received[0].Heartbeat.MemberEpoch);
        Assert.NotNull(member.Received[1].GoAway);
    }

    private sealed class NoMembership : IMembership
    {
        public void Heartbeat(int memberEpoch, int seen, IReadOnlyList<HeldPartitions>? held, bool wantsAssignment = false)
        {
        }

        public void Close()
        {
        }
    }

    /// <summary>A member that sends nothing, and reads only when the test lets it.</summary>
    private sealed class SlowMember : IAsyncStreamReader<JoinRequest>, IServerStreamWriter<JoinResponse>
    {
        private readonly TaskCompletionSource<CancellationToken> _writing = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<CancellationToken> Writing => _writing.Task;

        public TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<JoinResponse> Received { get; } = [];

        public JoinRequest Current => throw new InvalidOperationException("nothing was said");

        public WriteOptions? WriteOptions { get; set; }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            return false;
        }

        public Task WriteAsync(JoinResponse message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(JoinResponse message, CancellationToken cancellationToken)
        {
            _writing.TrySetResult(cancellationToken);
            await Written.Task.WaitAsync(cancellationToken);
            Received.Add(message);
        }
    }

    /// <summary>The call context of a client that stays connected.</summary>
    private sealed class StayingContext : ServerCallContext
    {
        protected override string MethodCore => "/logbroker.v1.Groups/Join";

        protected override string HostCore => "localhost";

        protected override string PeerCore => "ipv4:127.0.0.1:1";

        protected override DateTime DeadlineCore => DateTime.MaxValue;

        protected override Grpc.Core.Metadata RequestHeadersCore { get; } = [];

        protected override CancellationToken CancellationTokenCore => CancellationToken.None;

        protected override Grpc.Core.Metadata ResponseTrailersCore { get; } = [];

        protected override Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override AuthContext AuthContextCore { get; } = new(null, []);

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();

        protected override Task WriteResponseHeadersAsyncCore(Grpc.Core.Metadata responseHeaders) => Task.CompletedTask;
    }
}

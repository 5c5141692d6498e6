using System.Threading.Channels;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// The Join stream of one group member. Only the newest assignment and the newest heartbeat response are kept, so a client that does not
/// read costs no memory. The next heartbeat is read after the previous one got its response. Used only by its gRPC call, except for the
/// callbacks, which the broker invokes.
/// </summary>
internal sealed class JoinStream(
    IAsyncStreamReader<Wire.JoinRequest> requests,
    IServerStreamWriter<Wire.JoinResponse> responses,
    ServerCallContext context,
    CancellationToken stopping) : IMemberSink
{
    private readonly Lock _lock = new();
    private readonly Channel<bool> _pending = Signal();
    private readonly Channel<bool> _responded = Signal();
    private MemberMessage.Assigned? _assignment;
    private volatile SentAssignment? _sent;
    private int? _heartbeatEpoch;
    private BrokerError? _error;
    private bool _hasEnded;

    /// <summary>Filters an assignment to the topics that the member may describe.</summary>
    public Func<IReadOnlyList<GroupTopicPartitions>, IReadOnlyList<GroupTopicPartitions>> FilterVisibleTopics { get; init; } =
        topics => topics;

    /// <summary>True if the member has a filter. Its assignments then confirm that the group has stored it.</summary>
    public bool HasFilter { get; init; }

    /// <summary>Runs until the client or the coordinator ends it, or the node stops.</summary>
    public async Task RunAsync(Func<IMemberSink, IMembership> join)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        var membership = join(this);
        var reading = ReadAsync(membership, abort.Token);
        try
        {
            await WriteAsync(abort.Token);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            await responses.WriteAsync(
                new Wire.JoinResponse { GoAway = new Wire.GoAway { Reason = "the node is stopping", RetryAfterMs = 1000 } });
        }
        finally
        {
            membership.Close();
            await abort.CancelAsync();
            await reading;
        }
    }

    public void Assigned(MemberMessage.Assigned assignment)
    {
        lock (_lock)
        {
            _assignment = assignment;
            _heartbeatEpoch = null; // the assignment supersedes it
        }

        _pending.Writer.TryWrite(true);
        _responded.Writer.TryWrite(true);
    }

    public void Alive(int memberEpoch)
    {
        lock (_lock)
        {
            _heartbeatEpoch = memberEpoch;
        }

        _pending.Writer.TryWrite(true);
        _responded.Writer.TryWrite(true);
    }

    public void Ended(BrokerError? error)
    {
        lock (_lock)
        {
            _error = error;
            _hasEnded = true;
        }

        _pending.Writer.TryWrite(true);
    }

    /// <summary>A one-slot signal that coalesces notifications. Setting it never throws, even after the call has ended.</summary>
    private static Channel<bool> Signal() =>
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private async Task ReadAsync(IMembership membership, CancellationToken cancellationToken)
    {
        try
        {
            while (await requests.MoveNext(cancellationToken))
            {
                if (requests.Current.Heartbeat is not { } heartbeat)
                {
                    Ended(RequestErrors.Invalid("message", "open", "is not `heartbeat`: a stream is opened once"));
                    return;
                }

                var held = GroupMessages.HeldOf(heartbeat.Held, "heartbeat.held");
                if (!held.IsOk)
                {
                    Ended(held.Error);
                    return;
                }

                bool hasOtherView = _sent is { } sent && !FilterVisibleTopics(sent.All).SequenceEqual(sent.Visible);
                membership.Heartbeat(heartbeat.MemberEpoch, heartbeat.Seen, heartbeat.HasHeld ? held.Value : null, hasOtherView);
                await _responded.Reader.ReadAsync(cancellationToken);
            }

            Ended(null); // the client has closed its side
        }
        catch (OperationCanceledException)
        {
            // the call is over
        }
        catch (RpcException)
        {
            Ended(RequestErrors.Invalid("message", "(unreadable)", "cannot be read"));
        }
    }

    /// <summary>
    /// Writes the coordinator's messages until the token fires. A write in progress is completed, because cancelling it resets the stream,
    /// and a member whose stream is reset does not look for another coordinator.
    /// </summary>
    private async Task WriteAsync(CancellationToken abort)
    {
        while (true)
        {
            await _pending.Reader.ReadAsync(abort);
            MemberMessage.Assigned? assignment;
            int? heartbeatEpoch;
            bool hasEnded;
            lock (_lock)
            {
                assignment = _assignment;
                heartbeatEpoch = _heartbeatEpoch;
                hasEnded = _hasEnded;
                _assignment = null;
                _heartbeatEpoch = null;
            }

            if (assignment is not null)
            {
                _sent = new SentAssignment(assignment.Topics, FilterVisibleTopics(assignment.Topics));
                Wire.JoinResponse message = GroupMessages.ToMessage(assignment with { Topics = _sent.Visible });
                message.Assignment.HasFilter = HasFilter;
                await responses.WriteAsync(message);
            }

            if (heartbeatEpoch is { } epoch)
            {
                var heartbeat = new Wire.JoinResponse { Heartbeat = new Wire.GroupHeartbeat { MemberEpoch = epoch } };
                await responses.WriteAsync(heartbeat);
            }

            if (!hasEnded)
            {
                continue;
            }

            if (_error is not null)
            {
                context.Refuse(_error);
            }

            return;
        }
    }

    private sealed record SentAssignment(IReadOnlyList<GroupTopicPartitions> All, IReadOnlyList<GroupTopicPartitions> Visible);
}

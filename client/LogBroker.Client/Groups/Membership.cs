using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One membership in the group. It keeps a Join stream open to the coordinator, and keeps its member id when the coordinator changes. If it
/// is fenced or unknown to the coordinator, it drops its partitions and rejoins. It runs until it is stopped or fails permanently.
/// </summary>
internal sealed class Membership
{
    private const int HopsMax = 3;

    private readonly ConsumerCore _core;
    private readonly Rebalancer _rebalancer;
    private readonly Outage _outage;
    private readonly string _memberId = Guid.NewGuid().ToString("N");
    private readonly Lock _lock = new();

    /// <summary>Ends the stream that is open; null while there is none.</summary>
    private CancellationTokenSource? _open;
    private int _epoch;
    private int _streams;
    private long _respondedAt;
    private bool _getsHeartbeats;
    private bool _hasLeft;
    private TimeSpan _interval = TimeSpan.FromSeconds(3);

    public Membership(ConsumerCore core)
    {
        _core = core;
        _rebalancer = new Rebalancer(core);
        _outage = new Outage(core.Calls, core.Options.GroupId);
    }

    public string MemberId => _memberId;

    public Rebalancer Rebalancer => _rebalancer;

    /// <summary>The member epoch of the last assignment; 0 while it has not joined.</summary>
    public int Epoch => Volatile.Read(ref _epoch);

    private TimeProvider Clock => _core.Calls.Options.TimeProvider;

    /// <summary>Never fails. The caller gets a permanent failure at its next request.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task reporting = new WaitReporter(_core, this).RunAsync(ended.Token);
        try
        {
            await RunUntilStoppedAsync(stop).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _core.Fail(e, this);
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Leaves the group once, best effort. A static member leaves temporarily and keeps its partitions for its session.</summary>
    public async Task LeaveAsync(TimeSpan limit)
    {
        if (Volatile.Read(ref _streams) == 0 || Interlocked.Exchange(ref _hasLeft, true))
        {
            return;
        }

        using var late = new CancellationTokenSource(limit, Clock);
        try
        {
            var request = new LeaveGroupRequest
            {
                Group = _core.Options.GroupId,
                MemberId = _memberId,
                MemberEpoch = Epoch,
                Temporarily = !string.IsNullOrEmpty(_core.Options.GroupInstanceId),
            };
            await _core.Coordinator.CallAsync(GroupMethods.LeaveGroup, () => request, limit, late.Token).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.UnknownMember or ErrorCode.FencedMemberEpoch)
        {
            // The group has already removed it.
        }
        catch (Exception e) when (e is LogBrokerException or ObjectDisposedException or OperationCanceledException)
        {
            _core.HadPlace = false; // the group may still list this consumer's own old membership
            string why = late.IsCancellationRequested ? $"no broker responded within {limit.TotalSeconds:0.#} s" : e.Message;
            LogEvents.GroupNotLeft(_core.Calls.Log, _core.Options.GroupId, why);
        }

        Volatile.Write(ref _epoch, 0);
    }

    private async Task RunUntilStoppedAsync(CancellationToken stop)
    {
        Volatile.Write(ref _respondedAt, Clock.GetTimestamp());
        TimeSpan look = _core.Options.SessionTimeout / 20;
        await using ITimer watch = Clock.CreateTimer(static self => ((Membership)self!).CheckSession(), this, look, look);
        int attempt = 0;
        int hops = 0;
        while (!stop.IsCancellationRequested)
        {
            (LogBrokerException? why, bool wasReachable) = await ServeOnceAsync(stop).ConfigureAwait(false);
            if (stop.IsCancellationRequested)
            {
                return;
            }

            if (why is null)
            {
                _core.Fail(new ObjectDisposedException(nameof(LogBrokerClient)), this);
                return;
            }

            attempt = wasReachable ? 1 : attempt + 1;
            hops = wasReachable ? 0 : hops;
            bool isFenced = why.Reason is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMember;
            if (IsOutTooLong(why) || (!isFenced && !CoordinatorCalls.MayRepeat(why) && why.Reason != ErrorCode.ShuttingDown))
            {
                await _rebalancer.LoseAllAsync().ConfigureAwait(false);
                _core.Fail(why, this);
                return;
            }

            LogEvents.GroupStreamLost(_core.Calls.Log, _core.Options.GroupId, why.Endpoint ?? "-", why.Message);
            if (isFenced)
            {
                Volatile.Write(ref _epoch, 0);
                await _rebalancer.LoseAllAsync().ConfigureAwait(false);
            }

            bool isKnown = isFenced ? attempt == 1 : _core.Coordinator.TakeHint(why) && hops++ < HopsMax;
            if (!isKnown)
            {
                hops = 0;
                TimeSpan wait = _core.Calls.Retry.Wait(attempt, why.RetryAfter);
                _outage.OnRetry(Silence, wait, why);
                await WaitAsync(wait, stop).ConfigureAwait(false);
            }
        }
    }

    private TimeSpan Silence => Clock.GetElapsedTime(Volatile.Read(ref _respondedAt));

    /// <summary>True when no broker has responded within the unreachable timeout.</summary>
    private bool IsOutTooLong(LogBrokerException why) => Outage.Is(why)
        && _core.Options.UnreachableTimeout != Timeout.InfiniteTimeSpan
        && Silence >= _core.Options.UnreachableTimeout;

    private async Task WaitAsync(TimeSpan wait, CancellationToken stop)
    {
        try
        {
            await Task.Delay(wait, Clock, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The loop checks whether to continue.
        }
    }

    /// <summary>Runs one stream. Returns why it ended (null if it was stopped) and whether the coordinator sent anything.</summary>
    private async Task<(LogBrokerException? Why, bool WasHeard)> ServeOnceAsync(CancellationToken stop)
    {
        bool wasReachable = false;
        string? server = null;
        using var open = CancellationTokenSource.CreateLinkedTokenSource(stop);
        SetOpen(open);
        try
        {
            server = await _core.Coordinator.FindAsync(open.Token).ConfigureAwait(false);
            await using GroupStream stream = await GroupStream.OpenAsync(_core.Calls, server, Open(), Heartbeat, open.Token)
                .ConfigureAwait(false);
            while (await stream.ReadAsync(SilenceMax()).ConfigureAwait(false) is { } message)
            {
                wasReachable = true;
                _outage.OnResponse(server, Silence);
                Volatile.Write(ref _respondedAt, Clock.GetTimestamp());
                if (message.GoAway is not null)
                {
                    // The coordinator is about to move. Look for the new one immediately, ignoring any delay that this one requests.
                    return (
                        new LogBrokerException(ErrorCode.NotCoordinator, $"{server} is about to end the stream") { Endpoint = server },
                        wasReachable);
                }

                Take(stream, message);
            }

            return (new ServerUnreachableException($"{server} ended the stream of the group") { Endpoint = server }, wasReachable);
        }
        catch (LogBrokerException e)
        {
            return (e, wasReachable);
        }
        catch (RpcException e)
        {
            return (CallErrors.ToException(e, default), wasReachable);
        }
        catch (OperationCanceledException) when (open.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            string what = $"{server ?? "the coordinator"} has sent nothing for a whole session";
            return (new ServerUnreachableException(what) { Endpoint = server }, wasReachable);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            return (null, wasReachable);
        }
        finally
        {
            SetOpen(null);
        }
    }

    private void SetOpen(CancellationTokenSource? open)
    {
        lock (_lock)
        {
            _open = open;
        }
    }

    private void Take(GroupStream stream, JoinResponse message)
    {
        if (message.Assignment is { } assignment)
        {
            Volatile.Write(ref _epoch, assignment.MemberEpoch);
            _core.HadPlace = true;
            _interval = TimeSpan.FromMilliseconds(assignment.HeartbeatIntervalMs > 0 ? assignment.HeartbeatIntervalMs : 3_000);
            stream.BeatEvery(_interval);
            HashSet<PartitionKey> target =
            [
                .. assignment.Partitions.SelectMany(static t => t.Partitions.Select(
                    p => new PartitionKey(new TopicPartition(t.Topic, p), t.TopicId))),
            ];
            _rebalancer.Assign(target, () => stream.Acted(assignment.Number));
        }
        else if (message.Heartbeat is { } heartbeat)
        {
            _getsHeartbeats = true;
            if (heartbeat.MemberEpoch > Epoch)
            {
                Volatile.Write(ref _epoch, heartbeat.MemberEpoch);
            }

            stream.BeatEvery(_interval);
        }
    }

    /// <summary>The read timeout: two thirds of the session timeout, and at most three heartbeats if the server responds to them.</summary>
    private TimeSpan SilenceMax()
    {
        TimeSpan session = _core.Options.SessionTimeout * (2.0 / 3);
        TimeSpan beats = _interval * 3;
        return _getsHeartbeats && beats < session ? beats : session;
    }

    private JoinOpen Open()
    {
        ConsumerOptions options = _core.Options;
        List<HeldPartition> held = _rebalancer.BeginStream();
        var open = new JoinOpen
        {
            Group = options.GroupId,
            MemberId = _memberId,
            MemberEpoch = Epoch,
            Attempt = ++_streams,
            HadPlace = _core.HadPlace,
            InstanceId = options.GroupInstanceId ?? string.Empty,
            Rack = _core.Calls.Options.Rack,
            ClientId = _core.Calls.Options.ClientId,
            Topics = { options.Topics },
            TopicRegex = options.TopicRegex ?? string.Empty,
            Assignor = options.AssignorName,
            SessionTimeoutMs = (int)options.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)options.RebalanceTimeout.TotalMilliseconds,
        };
        if (open.MemberEpoch > 0)
        {
            open.Held.Add(Wire(held));
        }

        return open;
    }

    /// <summary>Builds a heartbeat. The owned partitions are read after the assignment number, so they are at least as recent.</summary>
    private JoinHeartbeat Heartbeat(int seen) =>
        new() { MemberEpoch = Epoch, HasHeld = true, Seen = seen, Held = { Wire(_core.Partitions.All) } };

    /// <summary>
    /// Drops all partitions and ends the stream if the coordinator sent nothing for a whole session, because other members may own them by
    /// then. If the coordinator still lists this member, the next stream reports that it owns nothing, and it gets a new assignment.
    /// </summary>
    private void CheckSession()
    {
        if (Clock.GetElapsedTime(Volatile.Read(ref _respondedAt)) > _core.Options.SessionTimeout && _core.Partitions.All.Count > 0)
        {
            _ = _rebalancer.LoseAllAsync();
            lock (_lock)
            {
                _ = _open?.CancelAsync();
            }
        }
    }

    private static IEnumerable<AssignedPartitions> Wire(List<HeldPartition> held) => held
        .GroupBy(static h => (h.Id.Topic, h.Key.TopicId))
        .Select(static t => new AssignedPartitions
        {
            Topic = t.Key.Topic,
            TopicId = t.Key.TopicId,
            Partitions = { t.Select(static h => h.Id.Partition).Order() },
        });
}

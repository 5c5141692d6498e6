using System.Diagnostics;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One membership in the group. It keeps a Join stream open to the coordinator, and keeps its member id when the coordinator changes. If it
/// is fenced or unknown to the coordinator, it drops its partitions and rejoins. It runs until it is stopped or fails permanently.
/// </summary>
internal sealed class GroupSession
{
    private const int RedirectsMax = 3;

    private readonly ConsumerCore _core;
    private readonly Rebalancer _rebalancer;
    private readonly Outage _outage;
    private readonly string _memberId = Guid.NewGuid().ToString("N");
    private readonly Lock _lock = new();

    /// <summary>Ends the stream that is open; null while there is none.</summary>
    private CancellationTokenSource? _streamStop;
    private int _epoch;
    private int _streamsOpened;
    private long _respondedAt;
    private bool _serverSendsHeartbeats;
    private bool _hasLeft;
    private TimeSpan _interval = TimeSpan.FromSeconds(3);

    public GroupSession(ConsumerCore core)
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
        Activity.Current = null; // this outlives the call that has started it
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
        if (Volatile.Read(ref _streamsOpened) == 0 || Interlocked.Exchange(ref _hasLeft, true))
        {
            return;
        }

        using var timeout = new CancellationTokenSource(limit, Clock);
        try
        {
            var request = new LeaveGroupRequest
            {
                Group = _core.Options.GroupId,
                MemberId = _memberId,
                MemberEpoch = Epoch,
                Temporarily = !string.IsNullOrEmpty(_core.Options.GroupInstanceId),
            };
            await _core.Coordinator.CallAsync(GroupMethods.LeaveGroup, () => request, limit, timeout.Token).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.UnknownMember or ErrorCode.FencedMemberEpoch)
        {
            // The group has already removed it.
        }
        catch (Exception e) when (e is LogBrokerException or ObjectDisposedException or OperationCanceledException)
        {
            _core.HasJoined = false; // the group may still list this consumer's own old membership
            string why = timeout.IsCancellationRequested ? $"no broker responded within {limit.TotalSeconds:0.#} s" : e.Message;
            LogEvents.GroupNotLeft(_core.Calls.Log, _core.Options.GroupId, why);
        }

        Volatile.Write(ref _epoch, 0);
    }

    private async Task RunUntilStoppedAsync(CancellationToken stop)
    {
        Volatile.Write(ref _respondedAt, Clock.GetTimestamp());
        TimeSpan checkInterval = _core.Options.SessionTimeout / 20;
        await using ITimer watch = Clock.CreateTimer(
            static self => ((GroupSession)self!).CheckSession(), this, checkInterval, checkInterval);
        int attempt = 0;
        int redirects = 0;
        while (!stop.IsCancellationRequested)
        {
            (LogBrokerException? why, bool wasReachable) = await RunStreamAsync(stop).ConfigureAwait(false);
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
            if (wasReachable)
            {
                redirects = 0;
            }

            bool isFenced = why.Reason is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMember;
            if (IsUnreachableTooLong(why) || (!isFenced && !CoordinatorCalls.MayRetry(why) && why.Reason != ErrorCode.ShuttingDown))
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

            bool skipsBackoff = isFenced ? attempt == 1 : _core.Coordinator.ApplyCoordinatorHint(why) && redirects++ < RedirectsMax;
            if (!skipsBackoff)
            {
                redirects = 0;
                TimeSpan wait = _core.Calls.Retry.Wait(attempt, why.RetryAfter);
                _outage.OnRetry(SinceLastResponse, wait, why);
                await WaitAsync(wait, stop).ConfigureAwait(false);
            }
        }
    }

    private TimeSpan SinceLastResponse => Clock.GetElapsedTime(Volatile.Read(ref _respondedAt));

    /// <summary>True when no broker has responded within the unreachable timeout.</summary>
    private bool IsUnreachableTooLong(LogBrokerException why) => Outage.IsOutage(why)
        && _core.Options.UnreachableTimeout != Timeout.InfiniteTimeSpan
        && SinceLastResponse >= _core.Options.UnreachableTimeout;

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
    private async Task<(LogBrokerException? Why, bool WasReachable)> RunStreamAsync(CancellationToken stop)
    {
        bool wasReachable = false;
        string? server = null;
        using var open = CancellationTokenSource.CreateLinkedTokenSource(stop);
        SetStreamStop(open);
        try
        {
            server = await _core.Coordinator.FindAsync(open.Token).ConfigureAwait(false);
            await using GroupStream stream = await GroupStream.OpenAsync(_core.Calls, server, Open(), Heartbeat, open.Token)
                .ConfigureAwait(false);
            while (await stream.ReadAsync(ReadTimeout()).ConfigureAwait(false) is { } message)
            {
                wasReachable = true;
                _outage.OnResponse(server, SinceLastResponse);
                Volatile.Write(ref _respondedAt, Clock.GetTimestamp());
                if (message.GoAway is not null)
                {
                    // The coordinator is about to move. Look for the new one immediately, ignoring any delay that this one requests.
                    return (
                        new LogBrokerException(ErrorCode.NotCoordinator, $"{server} is about to end the stream") { Endpoint = server },
                        wasReachable);
                }

                HandleMessage(stream, message);
            }

            return (new ServerUnreachableException($"{server} ended the stream of the group") { Endpoint = server }, wasReachable);
        }
        catch (LogBrokerException e)
        {
            return (e, wasReachable);
        }
        catch (RpcException e)
        {
            return (CallErrors.ToException(e, new CallInfo(server)), wasReachable);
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
            SetStreamStop(null);
        }
    }

    private void SetStreamStop(CancellationTokenSource? open)
    {
        lock (_lock)
        {
            _streamStop = open;
        }
    }

    private void HandleMessage(GroupStream stream, JoinResponse message)
    {
        if (message.Assignment is { } assignment)
        {
            Volatile.Write(ref _epoch, assignment.MemberEpoch);
            _core.HasJoined = true;
            _interval = TimeSpan.FromMilliseconds(assignment.HeartbeatIntervalMs > 0 ? assignment.HeartbeatIntervalMs : 3_000);
            stream.SetHeartbeatInterval(_interval);
            HashSet<PartitionKey> target =
            [
                .. assignment.Partitions.SelectMany(static t => t.Partitions.Select(
                    p => new PartitionKey(new TopicPartition(t.Topic, p), t.TopicId))),
            ];
            _rebalancer.Assign(target, () => stream.AckAssignment(assignment.Number));
        }
        else if (message.Heartbeat is { } heartbeat)
        {
            _serverSendsHeartbeats = true;
            if (heartbeat.MemberEpoch > Epoch)
            {
                Volatile.Write(ref _epoch, heartbeat.MemberEpoch);
            }

            stream.SetHeartbeatInterval(_interval);
        }
    }

    /// <summary>
    /// The read timeout: two thirds of the session timeout, and at most three heartbeat intervals if the server responds to heartbeats.
    /// </summary>
    private TimeSpan ReadTimeout()
    {
        TimeSpan session = _core.Options.SessionTimeout * (2.0 / 3);
        TimeSpan beats = _interval * 3;
        return _serverSendsHeartbeats && beats < session ? beats : session;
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
            Attempt = ++_streamsOpened,
            HadPlace = _core.HasJoined,
            InstanceId = options.GroupInstanceId ?? string.Empty,
            Rack = _core.Calls.Options.Rack,
            ClientId = _core.Calls.Options.ClientId,
            Topics = { options.Topics },
            TopicRegex = options.TopicRegex ?? string.Empty,
            Filter = options.GroupFilter,
            Assignor = options.AssignorName,
            SessionTimeoutMs = (int)options.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)options.RebalanceTimeout.TotalMilliseconds,
        };
        if (open.MemberEpoch > 0)
        {
            open.Held.Add(ToWire(held));
        }

        return open;
    }

    /// <summary>Builds a heartbeat. The owned partitions are read after the assignment number, so they are at least as recent.</summary>
    private JoinHeartbeat Heartbeat(int applied) =>
        new() { MemberEpoch = Epoch, HasHeld = true, Seen = applied, Held = { ToWire(_core.Partitions.All) } };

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
                _ = _streamStop?.CancelAsync();
            }
        }
    }

    private static IEnumerable<AssignedPartitions> ToWire(List<HeldPartition> held) => held
        .GroupBy(static h => (h.Id.Topic, h.Key.TopicId))
        .Select(static t => new AssignedPartitions
        {
            Topic = t.Key.Topic,
            TopicId = t.Key.TopicId,
            Partitions = { t.Select(static h => h.Id.Partition).Order() },
        });
}

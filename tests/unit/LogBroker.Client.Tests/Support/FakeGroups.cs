using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using StatusDetails = LogBroker.Protocol.StatusDetails;

namespace LogBroker.Client.Tests;

/// <summary>
/// The group coordinator of a fake broker. Several brokers can share it as if it were replicated, and only the coordinating one serves
/// requests.
/// </summary>
internal sealed class FakeGroups
{
    private readonly FakeBroker _topics;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, FakeGroup> _groups = new(StringComparer.Ordinal);

    public FakeGroups(FakeBroker topics)
    {
        _topics = topics;
        Coordinator = topics;
    }

    /// <summary>The node that coordinates all groups.</summary>
    public FakeBroker Coordinator { get; private set; }

    /// <summary>The address that the coordinator advertises; null for its real address.</summary>
    public string? Advertised { get; set; }

    /// <summary>When false, other nodes send no coordinator hint.</summary>
    public bool GivesHints { get; set; } = true;

    /// <summary>The error to return instead of storing an offset.</summary>
    public Func<CommittedOffset, ErrorCode> CommitFault { get; set; } = _ => ErrorCode.None;

    /// <summary>The error to return instead of committed offsets.</summary>
    public Func<ErrorCode> CommittedFault { get; set; } = () => ErrorCode.None;

    /// <summary>The error to return instead of admitting a member.</summary>
    public Func<JoinOpen, ErrorCode> JoinFault { get; set; } = _ => ErrorCode.None;

    /// <summary>Returns the task that a method, given by name, waits for before it runs.</summary>
    public Func<string, Task> ResponseGate { get; set; } = _ => Task.CompletedTask;

    /// <summary>The names of the methods that were called.</summary>
    public ConcurrentQueue<string> CalledMethods { get; } = new();

    public int CommitsSeen { get; private set; }

    public int JoinsSeen { get; private set; }

    public int CoordinatorRequests => _coordinatorRequests;

    private int _coordinatorRequests;

    /// <summary>Every offset that was stored, in order.</summary>
    public List<(string Group, string Member, TopicPartition Partition, long Offset)> Stored { get; } = [];

    public static void Add(GrpcServices services, FakeBroker broker)
    {
        services.Unary(GroupMethods.FindCoordinator, (_, _) => Task.FromResult(broker.Groups.Find()));
        services.Duplex(GroupMethods.Join, (requests, responses, context) =>
            broker.Groups.JoinAsync(broker, requests, responses, context));
        Unary(services, broker, GroupMethods.LeaveGroup, request => broker.Groups.Leave(broker, request));
        Unary(services, broker, GroupMethods.CommitOffsets, request => broker.Groups.Commit(broker, request));
        Unary(services, broker, GroupMethods.FetchCommitted, request => broker.Groups.Committed(broker, request));
        FakeGroupsAdmin.Add(services, broker);
    }

    /// <summary>Adds a method whose responses wait for <see cref="ResponseGate"/>.</summary>
    public static void Unary<TRequest, TResponse>(
        GrpcServices services, FakeBroker broker, Rpc.Method<TRequest, TResponse> method, Func<TRequest, TResponse> response)
        where TRequest : class
        where TResponse : class =>
        services.Unary(method, async (request, context) =>
        {
            broker.Groups.CalledMethods.Enqueue(method.Name);
            await broker.RequestGate(context);
            await broker.Groups.ResponseGate(method.Name).WaitAsync(context.CancellationToken);
            return response(request);
        });

    /// <summary>Runs something on a group under the lock; false when there is no such group.</summary>
    public bool With(string group, Action<FakeGroup> action)
    {
        lock (_lock)
        {
            if (!_groups.TryGetValue(group, out FakeGroup? found))
            {
                return false;
            }

            action(found);
            return true;
        }
    }

    public T Inspect<T>(string group, Func<FakeGroup, T> inspect)
    {
        lock (_lock)
        {
            return inspect(Group(group));
        }
    }

    public IReadOnlyList<FakeGroup> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _groups.Values];
            }
        }
    }

    public bool Delete(string group)
    {
        lock (_lock)
        {
            return _groups.Remove(group);
        }
    }

    public long CommittedOf(string group, string topic, int partition = 0) =>
        Inspect(group, g => g.Offsets.GetValueOrDefault(new TopicPartition(topic, partition))?.Offset ?? -1);

    /// <summary>Ends a session: the member's partitions are reassigned at once, and the member is notified.</summary>
    public void Fence(string group, string memberId, ErrorCode code = ErrorCode.FencedMemberEpoch) => With(group, g =>
    {
        if (g.Members.TryGetValue(memberId, out FakeMember? member))
        {
            g.Remove(member, FakeBroker.Error(code, $"member {memberId} is fenced"), Partitions(g));
        }
    });

    /// <summary>32 hex digits that change with each <see cref="RecreateTopic"/>; empty when there is no such topic.</summary>
    public string TopicIdOf(string topic) =>
        _topics.TryGetTopic(topic, out FakePartition[] partitions) ? partitions[0].TopicId : string.Empty;

    /// <summary>Recreates a topic without records or commits. Call <see cref="NotifyMembers"/> to announce it.</summary>
    public void RecreateTopic(string topic)
    {
        lock (_lock)
        {
            _topics.AddTopic(topic, _topics.Partitions(topic).Count);
            foreach (FakeGroup group in _groups.Values)
            {
                group.Offsets.Keys.Where(p => p.Topic == topic).ToList().ForEach(p => group.Offsets.Remove(p));
            }
        }
    }

    /// <summary>Resends the assignment, with the current topic id, to the members that have partitions of a topic.</summary>
    public void NotifyMembers(string topic)
    {
        lock (_lock)
        {
            foreach (FakeGroup group in _groups.Values)
            {
                group.Members.Values.Where(m => m.Assigned.Any(p => p.Topic == topic)).ToList().ForEach(group.Send);
            }
        }
    }

    /// <summary>Breaks the stream of every member. The members stay in the group.</summary>
    public void BreakStreams()
    {
        lock (_lock)
        {
            foreach (FakeMember member in _groups.Values.SelectMany(static g => g.Members.Values))
            {
                member.Stream?.TryComplete(new Rpc.RpcException(new Rpc.Status(Rpc.StatusCode.Unavailable, "the stream broke")));
                member.Stream = null;
            }
        }
    }

    /// <summary>Another node coordinates now; streams to the old one end.</summary>
    public void MoveTo(FakeBroker broker)
    {
        lock (_lock)
        {
            Coordinator = broker;
            foreach (FakeMember member in _groups.Values.SelectMany(static g => g.Members.Values))
            {
                member.Stream?.TryComplete(NotCoordinator());
                member.Stream = null;
            }
        }
    }

    public void Require(FakeBroker broker)
    {
        if (Coordinator != broker)
        {
            throw NotCoordinator();
        }
    }

    /// <summary>Enforces the real coordinator's limit per request.</summary>
    public static void RequireCount(string field, int count)
    {
        if (count > 10_000)
        {
            throw FakeBroker.Error(ErrorCode.LimitExceeded, $"{field} has {count} entries, at most 10000 are allowed");
        }
    }

    /// <summary>The partitions of all topics that any member of a group subscribes to.</summary>
    public IReadOnlyList<TopicPartition> Partitions(FakeGroup group) =>
    [
        .. _topics.TopicNames
            .Where(t => group.Members.Values.Any(m => m.Open.Topics.Contains(t)
                || (m.Open.TopicRegex.Length > 0 && Regex.IsMatch(t, $"^(?:{m.Open.TopicRegex})$", RegexOptions.NonBacktracking))))
            .SelectMany(t => _topics.Partitions(t).Select((_, p) => new TopicPartition(t, p))),
    ];

    private FakeGroup Group(string id)
    {
        if (!_groups.TryGetValue(id, out FakeGroup? group))
        {
            _groups[id] = group = new FakeGroup(id) { TopicIdOf = TopicIdOf };
        }

        return group;
    }

    private FindCoordinatorResponse Find()
    {
        Interlocked.Increment(ref _coordinatorRequests);
        return new FindCoordinatorResponse { NodeId = Coordinator.NodeId, GrpcAddress = Advertised ?? Coordinator.Address };
    }

    private Rpc.RpcException NotCoordinator()
    {
        Dictionary<string, string> metadata = GivesHints
            ? new()
            {
                ["coordinatorNodeId"] = Coordinator.NodeId.ToString(CultureInfo.InvariantCulture),
                ["coordinatorAddress"] = Coordinator.Address,
            }
            : [];
        return new(StatusDetails.ToStatus(new BrokerError(ErrorCode.NotCoordinator, "this node does not coordinate the group")
        {
            Metadata = metadata,
        }));
    }

    private async Task JoinAsync(
        FakeBroker broker,
        Grpc.Core.IAsyncStreamReader<JoinRequest> requests,
        Grpc.Core.IServerStreamWriter<JoinResponse> responses,
        Grpc.Core.ServerCallContext context)
    {
        Require(broker);
        var outgoing = Channel.CreateUnbounded<JoinResponse>();
        if (!await requests.MoveNext(context.CancellationToken))
        {
            return;
        }

        JoinOpen open = requests.Current.Open;
        ErrorCode refusal = JoinFault(open);
        lock (_lock)
        {
            JoinsSeen++;
            FakeGroup group = Group(open.Group);
            if (refusal == ErrorCode.None)
            {
                // A topic is subscribed to as soon as its member is there.
                refusal = group.Open(open, outgoing.Writer, Partitions(With(group, open)));
            }
        }

        if (refusal != ErrorCode.None)
        {
            throw FakeBroker.Error(refusal, $"member {open.MemberId} is refused: {refusal}");
        }

        using var over = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        Task reading = ReadAsync(open, requests, over.Token);
        try
        {
            await foreach (JoinResponse response in outgoing.Reader.ReadAllAsync(context.CancellationToken))
            {
                await responses.WriteAsync(response);
            }
        }
        finally
        {
            await over.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The group as it will be with a new member, to know the topics of both.</summary>
    private static FakeGroup With(FakeGroup group, JoinOpen open)
    {
        var preview = new FakeGroup(group.Id);
        foreach (FakeMember member in group.Members.Values)
        {
            preview.Members[member.Id] = member;
        }

        preview.Members[open.MemberId] = new FakeMember(open.MemberId) { Open = open };
        return preview;
    }

    private async Task ReadAsync(JoinOpen open, Grpc.Core.IAsyncStreamReader<JoinRequest> requests, CancellationToken cancellation)
    {
        while (await requests.MoveNext(cancellation))
        {
            JoinHeartbeat beat = requests.Current.Heartbeat;
            With(open.Group, g =>
            {
                if (g.Members.TryGetValue(open.MemberId, out FakeMember? member))
                {
                    g.Heartbeat(member, beat);
                }
            });
        }
    }

    private LeaveGroupResponse Leave(FakeBroker broker, LeaveGroupRequest request)
    {
        Require(broker);
        With(request.Group, g =>
        {
            if (g.Members.TryGetValue(request.MemberId, out FakeMember? member) && !request.Temporarily)
            {
                g.Remove(member, null, Partitions(g));
            }
        });
        return new LeaveGroupResponse();
    }

    private CommitOffsetsResponse Commit(FakeBroker broker, CommitOffsetsRequest request)
    {
        Require(broker);
        RequireCount("offsets", request.Offsets.Count);
        var response = new CommitOffsetsResponse();
        lock (_lock)
        {
            CommitsSeen++;
            FakeGroup group = Group(request.Group);
            if (!group.Members.TryGetValue(request.MemberId, out FakeMember? member))
            {
                throw FakeBroker.Error(ErrorCode.UnknownMember, $"there is no member {request.MemberId}");
            }

            foreach (CommittedOffset offset in request.Offsets)
            {
                var id = new TopicPartition(offset.Topic, offset.Partition);
                ErrorCode error = CommitFault(offset);
                error = error != ErrorCode.None ? error
                    : request.MemberEpoch != member.Epoch ? ErrorCode.StaleMemberEpoch
                    : !member.Assigned.Contains(id) && !member.Revoking.Contains(id) ? ErrorCode.NotAssigned
                    : ErrorCode.None;
                var result = new CommittedOffset { Topic = offset.Topic, Partition = offset.Partition, Offset = offset.Offset };
                if (error != ErrorCode.None)
                {
                    result.Error = StatusDetails.ToStatus(new BrokerError(error, $"the offset of {id} was not stored: {error}"));
                }
                else
                {
                    group.Offsets[id] = result.Clone();
                    Stored.Add((request.Group, request.MemberId, id, offset.Offset));
                }

                response.Offsets.Add(result);
            }
        }

        return response;
    }

    private FetchCommittedResponse Committed(FakeBroker broker, FetchCommittedRequest request)
    {
        Require(broker);
        RequireCount("partitions", request.Partitions.Sum(static t => t.Partitions.Count));
        var response = new FetchCommittedResponse();
        if (CommittedFault() is var fault and not ErrorCode.None)
        {
            throw FakeBroker.Error(fault, $"nothing is said: {fault}");
        }

        lock (_lock)
        {
            if (!_groups.TryGetValue(request.Group, out FakeGroup? group))
            {
                throw FakeBroker.Error(ErrorCode.UnknownGroup, $"there is no group \"{request.Group}\"");
            }

            IEnumerable<TopicPartition> requested = request.Partitions.Count == 0
                ? group.Offsets.Keys
                : request.Partitions.SelectMany(static t => t.Partitions.Select(p => new TopicPartition(t.Topic, p)));
            response.Offsets.Add(requested.Select(p => group.Offsets.TryGetValue(p, out CommittedOffset? known)
                ? known
                : new CommittedOffset { Topic = p.Topic, Partition = p.Partition, Offset = -1 }));
        }

        return response;
    }
}

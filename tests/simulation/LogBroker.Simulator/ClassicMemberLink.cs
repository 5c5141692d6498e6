using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Adapts Kafka's classic group protocol to the consumer's stream interface: joins and heartbeats become assignments and keepalives. An
/// eager member revokes all partitions before it rejoins. A cooperative one joins with its owned partitions, and rejoins after it loses
/// any. One request at a time. Not thread-safe.
/// </summary>
internal sealed class ClassicMemberLink(
    Clients clients, ClientLink link, SimGroup group, string member, NodeId to, ClassicMemberState seat, IStreamReader reader) : IMemberLink
{
    private OpenMemberStreamRequest _opening = null!;
    private IReadOnlyCollection<TopicPartition> _held = [];
    private int _generation;
    private int _assignmentsSent;
    private bool _isRequestInFlight;
    private bool _isJoining;

    public NodeId Node => to;

    public bool IsOver { get; private set; }

    public void Open(OpenMemberStreamRequest opening, IReadOnlyCollection<TopicPartition> held)
    {
        (_opening, _held, _generation) = (opening, held, opening.MemberEpoch);
        if (_generation == 0)
        {
            Join();
        }
        else
        {
            Beat();
        }
    }

    public void Heartbeat(int epoch, int seen, IReadOnlyCollection<TopicPartition> held)
    {
        _held = held;
        seat.HasToJoin |= seen == _assignmentsSent && seat.Given.Except(held).Any(); // it revoked everything during a long disconnect
        if (_isJoining)
        {
            reader.Alive(this); // its pending JoinGroup keeps the session alive
        }
        else if (_isRequestInFlight)
        {
            return;
        }
        else if (seat.HasToJoin && seen == _assignmentsSent)
        {
            JoinAgain();
        }
        else
        {
            Beat();
        }
    }

    public void Close(bool isSilent = false) => IsOver = true;

    private void JoinAgain()
    {
        seat.HasToJoin = true;
        if (seat.IsEager && _held.Count > 0)
        {
            DeliverAssignment([]);
        }
        else
        {
            Join();
        }
    }

    private void Join()
    {
        _isJoining = true;
        TopicPartition[] owned = [.. _held];
        byte[] metadata = SimClassic.Subscription(_opening.Topics, owned, _generation);
        var join = new ClassicJoin(
            group.Name,
            seat.Identity,
            member,
            "",
            _opening.SessionTimeoutMs,
            3 * _opening.SessionTimeoutMs, // a dead member's session expires before this rebalance timeout
            "consumer",
            [new ClassicProtocol("some", metadata)])
        {
            RequiresMemberId = true,
        };
        Request<(ClassicJoinResponse Response, TopicPartition[] Partitions)>(
            async broker =>
            {
                group.Opened(member, owned, SimScheduler.Ms(_opening.SessionTimeoutMs));
                return (await broker.Groups.Classic.Join(join, CancellationToken.None), PartitionsAt(broker));
            },
            response => response.Response.Error,
            response => Sync(response.Response, response.Partitions, owned));
    }

    private void Sync(ClassicJoinResponse joined, TopicPartition[] partitions, TopicPartition[] owned)
    {
        seat.MemberId = joined.MemberId;
        if (joined.Error == KafkaError.MemberIdRequired)
        {
            Join();
            return;
        }

        bool leads = joined.Leader == joined.MemberId;
        seat.Assigned = leads ? partitions : null;
        var sync = new ClassicSync(
            group.Name, seat.Identity, joined.Generation, null, null, leads ? SimClassic.Assign(joined.Members, partitions) : []);
        Request<ClassicSyncResponse>(
            async broker =>
            {
                ClassicSyncResponse synced = await broker.Groups.Classic.Sync(sync, CancellationToken.None);
                if (synced.Error == KafkaError.None && !IsOver) // after a disconnect it rejoins with its old partitions
                {
                    group.OnAssigned(to, member, joined.Generation, SimClassic.PartitionsOf(synced.Assignment));
                }

                return synced;
            },
            synced => synced.Error,
            synced =>
            {
                _isJoining = false;
                _generation = joined.Generation;
                TopicPartition[] given = SimClassic.PartitionsOf(synced.Assignment);
                (seat.Given, seat.HasToJoin) = (given, owned.Except(given).Any());
                DeliverAssignment(given);
            });
    }

    private void Beat()
    {
        ClassicIdentity identity = seat.Identity;
        int generation = _generation;
        Request<(KafkaError Response, TopicPartition[] Partitions)>(
            async broker =>
            {
                KafkaError heartbeatError = await broker.Groups.Classic.Heartbeat(group.Name, identity, generation, CancellationToken.None);
                if (heartbeatError == KafkaError.RebalanceInProgress)
                {
                    group.Called(member);
                }

                return (heartbeatError, PartitionsAt(broker));
            },
            response => response.Response == KafkaError.RebalanceInProgress ? KafkaError.None : response.Response,
            response =>
            {
                bool hasMore = seat.Assigned is { } assigned && assigned.Length < response.Partitions.Length;
                reader.Alive(this);
                if (!seat.HasToJoin && (response.Response == KafkaError.RebalanceInProgress || hasMore))
                {
                    JoinAgain();
                }
            });
    }

    private void DeliverAssignment(TopicPartition[] partitions) => reader.Assigned(this, new MemberMessage.Assigned(
        member,
        0,
        ++_assignmentsSent,
        _generation,
        [
            .. partitions.GroupBy(p => p.Topic, StringComparer.Ordinal)
                .Select(t => new GroupTopicPartitions(t.Key, default, [.. t.Select(p => p.Partition).Order()])),
        ],
        _opening.SessionTimeoutMs / 3));

    /// <summary>The topics' partitions according to this broker's metadata.</summary>
    private TopicPartition[] PartitionsAt(Broker broker) =>
    [
        .. _opening.Topics.SelectMany(t =>
            Enumerable.Range(0, broker.Topics.Find(t)?.PartitionCount ?? 0).Select(p => new TopicPartition(t, p))),
    ];

    /// <summary>Sends a request. Closes the connection if the node is not the coordinator or does not know the member.</summary>
    private void Request<T>(Func<Broker, ValueTask<T>> request, Func<T, KafkaError> errorOf, Action<T> onResponse)
    {
        _isRequestInFlight = true;
        clients.Request(link, to, broker => CallAndTrackSession(broker, request, errorOf), (end, response) =>
        {
            _isRequestInFlight = false;
            if (IsOver)
            {
                return;
            }

            KafkaError error = end == CallEnd.Responded ? errorOf(response!) : KafkaError.NetworkException;
            if (error is KafkaError.None or KafkaError.MemberIdRequired)
            {
                onResponse(response!);
                return;
            }

            if (error == KafkaError.RebalanceInProgress)
            {
                Join();
                return;
            }

            IsOver = true;
            if (end != CallEnd.Responded)
            {
                reader.Broken(this);
                return;
            }

            seat.MemberId = error == KafkaError.UnknownMemberId ? "" : seat.MemberId;
            reader.Ended(this, ClassicMemberState.ErrorOf(error));
        });
    }

    /// <summary>Records on the broker side whether the request renewed the member's session or found it removed.</summary>
    private async ValueTask<T> CallAndTrackSession<T>(Broker broker, Func<Broker, ValueTask<T>> request, Func<T, KafkaError> errorOf)
    {
        long atTicks = clients.Cluster.Scheduler.NowTicks;
        T response = await request(broker);
        switch (errorOf(response))
        {
            case KafkaError.None or KafkaError.RebalanceInProgress:
                group.OnSessionRenewed(member, atTicks, to);
                break;
            case KafkaError.UnknownMemberId or KafkaError.IllegalGeneration:
                group.Ended(member);
                break;
        }

        return response;
    }
}

/// <summary>The state of a classic client that survives a reconnect, plus its commit and leave requests.</summary>
internal sealed class ClassicMemberState(bool isEager)
{
    public bool IsEager => isEager;

    public string MemberId { get; set; } = "";

    public ClassicIdentity Identity => new(MemberId, null);

    /// <summary>True until the member has completed a rebalance that it must join.</summary>
    public bool HasToJoin { get; set; }

    /// <summary>Its latest assignment.</summary>
    public TopicPartition[] Given { get; set; } = [];

    /// <summary>The partitions that it assigned as the group leader; null if another member is the leader.</summary>
    public TopicPartition[]? Assigned { get; set; }

    public async ValueTask<Result<BrokerError?[]>> Commit(Broker broker, OffsetCommit commit)
    {
        (KafkaError error, KafkaError[] each) = await broker.Groups.Classic.Commit(
            new ClassicCommit(commit.Group, Identity, commit.MemberEpoch, commit.Offsets), CancellationToken.None);
        if (error != KafkaError.None)
        {
            return ErrorOf(error);
        }

        return each.Select(e => e == KafkaError.None ? null : ErrorOf(e)).ToArray();
    }

    public async ValueTask<BrokerError?> Leave(Broker broker, string group)
    {
        (KafkaError error, KafkaError[] each) = await broker.Groups.Classic.Leave(group, [Identity], CancellationToken.None);
        KafkaError code = error == KafkaError.None ? each[0] : error;
        return code == KafkaError.None ? null : ErrorOf(code);
    }

    /// <summary>Maps a Kafka error to its equivalent in the native group protocol.</summary>
    public static BrokerError ErrorOf(KafkaError error) => new(
        error switch
        {
            KafkaError.UnknownMemberId => ErrorCode.UnknownMember,
            KafkaError.IllegalGeneration or KafkaError.GroupIdNotFound => ErrorCode.FencedMemberEpoch,
            KafkaError.RebalanceInProgress => ErrorCode.StaleMemberEpoch,
            KafkaError.NotCoordinator or KafkaError.CoordinatorLoadInProgress => ErrorCode.NotCoordinator,
            KafkaError.CoordinatorNotAvailable => ErrorCode.OutcomeUnknown,
            _ => ErrorCode.Internal,
        },
        $"a classic member was told {error}");
}

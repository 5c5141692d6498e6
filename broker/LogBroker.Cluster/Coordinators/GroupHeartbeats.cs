using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Serves Kafka's ConsumerGroupHeartbeat. The group machine sees each such member as a stream like any other; the stream lasts across
/// requests, and its messages become the responses. Thread-safe; responses are delivered in the poll.
/// </summary>
internal sealed class GroupHeartbeats(PartitionReplica replica, ServedGroups groups, GroupWriter writer, GroupMembers members)
{
    /// <summary>Handles a request and responds once its changes are committed.</summary>
    public void Take(MemberHeartbeat asked, Action<Result<HeartbeatAnswer>> answer) => replica.Post(() =>
    {
        CoordinatedGroup? group = groups.Find(asked.Group);
        GroupMember? member = group?.Machine.Find(asked.Member);
        BrokerError? noGroup = group is null && asked.MemberEpoch > 0 ? GroupErrors.Unknown(asked.Group) : null;
        if ((groups.Refusal(asked.Group) ?? writer.Crowded(asked.Group) ?? noGroup ?? Judge(asked, member)) is { } error)
        {
            answer(error);
            return;
        }

        MemberStream? stream = member is null ? null : group!.Streams.GetValueOrDefault(member.Stream);
        if (asked.MemberEpoch > 0 && !asked.HasFacts && stream?.Sink is HeartbeatSink open)
        {
            open.Await(answer, asked.IsFull);
            members.TakeHeartbeat(stream, asked.MemberEpoch, member!.Number, asked.Held);
            return;
        }

        var sink = new HeartbeatSink();
        sink.Await(answer, asked.IsFull);
        members.Open(new MemberStream(replica, members, asked.Group, asked.Member, sink), OpeningOf(asked, member));
    });

    /// <summary>
    /// Stricter than the machine, like Kafka: a member may lag one epoch (lost response) only if it reports what it owns.
    /// </summary>
    private static BrokerError? Judge(MemberHeartbeat asked, GroupMember? member)
    {
        if (asked.MemberEpoch == 0)
        {
            return null;
        }

        if (member is null || member.IsAway)
        {
            return GroupErrors.UnknownMember(asked.Group, asked.Member);
        }

        bool isBehind = asked.MemberEpoch == member.PreviousEpoch && asked.Held is not null;
        return asked.MemberEpoch == member.Epoch || isBehind
            ? null
            : GroupErrors.FencedMember(asked.Group, asked.Member, asked.MemberEpoch, member.Epoch);
    }

    /// <summary>Fields that the request omits keep their stored values.</summary>
    private static MemberOpening OpeningOf(MemberHeartbeat asked, GroupMember? member)
    {
        GroupMemberFacts? known = asked.MemberEpoch == 0 ? null : member?.Facts;
        IReadOnlyList<HeldPartitions> all = known is null
            ? []
            : [.. member!.Assigned.Union(member.Pending).ByTopic().Select(t => new HeldPartitions("", t.Topic, t.Partitions))];
        return new MemberOpening(asked.Group, asked.Member, asked.MemberEpoch)
        {
            Protocol = MemberProtocol.Consumer,
            InstanceId = asked.InstanceId ?? known?.InstanceId ?? "",
            Rack = asked.Rack ?? known?.Rack ?? "",
            ClientId = asked.ClientId,
            Address = asked.Address,
            Topics = asked.Topics ?? known?.Topics ?? [],
            TopicRegex = asked.TopicRegex ?? known?.TopicRegex ?? "",
            Assignor = asked.Assignor ?? known?.Assignor ?? "",
            RebalanceTimeoutMs = asked.RebalanceTimeoutMs ?? known?.RebalanceTimeoutMs ?? 0,
            Held = asked.Held ?? all,
        };
    }

    /// <summary>Keeps a member's latest assignment and responds to its request with it. Runs in the poll.</summary>
    private sealed class HeartbeatSink : IMemberSink
    {
        private MemberMessage.Assigned? _assignment;
        private bool _isNew;
        private Action<Result<HeartbeatAnswer>>? _answer;
        private bool _isFull;

        /// <summary>Makes the next message respond to this request. An earlier pending request was abandoned by its client.</summary>
        public void Await(Action<Result<HeartbeatAnswer>> answer, bool isFull)
        {
            _answer?.Invoke(new BrokerError(ErrorCode.Timeout, "this heartbeat was superseded by a later one from the same member"));
            (_answer, _isFull) = (answer, isFull);
        }

        public void Assigned(MemberMessage.Assigned assignment)
        {
            (_assignment, _isNew) = (assignment, true);
            Alive(assignment.Epoch);
        }

        public void Alive(int memberEpoch)
        {
            if (_answer is { } answer && _assignment is { } assignment)
            {
                _answer = null;
                answer(new HeartbeatAnswer(
                    memberEpoch, assignment.HeartbeatIntervalMs, _isNew || _isFull ? assignment.Topics : null));
                _isNew = false;
            }
        }

        public void Ended(BrokerError? error)
        {
            _answer?.Invoke(error ?? new BrokerError(ErrorCode.UnknownMember, "the member has left the group"));
            _answer = null;
        }
    }
}

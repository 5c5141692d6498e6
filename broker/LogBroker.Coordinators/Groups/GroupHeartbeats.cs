using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Serves Kafka's ConsumerGroupHeartbeat. The group machine sees each such member as a stream like any other; the stream lasts across
/// requests, and its messages become the responses. Thread-safe; responses are delivered on the partition's loop.
/// </summary>
internal sealed class GroupHeartbeats(CoordinatorRuntime runtime, ServedGroups groups, GroupMembers members)
{
    /// <summary>Handles a request and responds once its changes are committed.</summary>
    public void Handle(MemberHeartbeat request, Action<Result<MemberHeartbeatResult>> response) => runtime.Post(() =>
    {
        CoordinatedGroup? group = groups.Find(request.Group);
        GroupMember? member = group?.Machine.Find(request.Member);
        BrokerError? noGroup = group is null && request.MemberEpoch > 0 ? GroupErrors.Unknown(request.Group) : null;
        if ((runtime.Refusal(request.Group) ?? runtime.Writer.BusyError(request.Group) ?? noGroup
            ?? Validate(request, member)) is { } error)
        {
            response(error);
            return;
        }

        MemberStream? stream = member is null ? null : group!.Streams.GetValueOrDefault(member.Stream);
        ConsumerGroupConfig config = WithinLimits(request.Config);
        bool isUnchanged = !request.HasMemberMetadata && member?.Metadata.SessionTimeoutMs == config.SessionTimeoutMs;
        if (request.MemberEpoch > 0 && isUnchanged && stream?.Sink is HeartbeatSink open)
        {
            open.Await(response, request, config.HeartbeatIntervalMs);
            members.OnHeartbeat(stream, request.MemberEpoch, member!.AssignmentNumber, request.Held);
            return;
        }

        var sink = new HeartbeatSink();
        sink.Await(response, request, config.HeartbeatIntervalMs);
        members.Open(
            new MemberStream(runtime.Replica, members, request.Group, request.Member, sink),
            ToOpenRequest(request, member) with { SessionTimeoutMs = config.SessionTimeoutMs!.Value });
    });

    /// <summary>Fills in the session timeout. The settings were validated when they were set, but perhaps against other limits.</summary>
    private ConsumerGroupConfig WithinLimits(ConsumerGroupConfig config)
    {
        GroupLimits limits = groups.Limits;
        int sessionMs = Math.Clamp(config.SessionTimeoutMs ?? limits.SessionTimeoutMsDefault, limits.TimeoutMsMin, limits.TimeoutMsMax);
        return new ConsumerGroupConfig(sessionMs, config.HeartbeatIntervalMs < sessionMs ? config.HeartbeatIntervalMs : null);
    }

    /// <summary>
    /// Validates the epoch as Kafka does, which is stricter than <see cref="GroupMachine"/>: a member may lag by one epoch (after a lost
    /// response) only if it reports its owned partitions.
    /// </summary>
    private static BrokerError? Validate(MemberHeartbeat request, GroupMember? member)
    {
        if (request.MemberEpoch == 0)
        {
            return null;
        }

        if (member is null || member.HasLeftTemporarily)
        {
            return GroupErrors.UnknownMember(request.Group, request.Member);
        }

        bool isBehind = request.MemberEpoch == member.PreviousEpoch && request.Held is not null;
        return request.MemberEpoch == member.Epoch || isBehind
            ? null
            : GroupErrors.FencedMember(request.Group, request.Member, request.MemberEpoch, member.Epoch);
    }

    /// <summary>Converts a heartbeat to a request that opens a stream. Omitted fields keep their stored values.</summary>
    private static OpenMemberStreamRequest ToOpenRequest(MemberHeartbeat request, GroupMember? member)
    {
        GroupMemberMetadata? known = request.MemberEpoch == 0 ? null : member?.Metadata;
        IReadOnlyList<HeldPartitions> all = known is null
            ? []
            : [.. member!.Assigned.Union(member.PendingRevocation).ByTopic().Select(t => new HeldPartitions("", t.Topic, t.Partitions))];
        return new OpenMemberStreamRequest(request.Group, request.Member, request.MemberEpoch)
        {
            Protocol = MemberProtocol.Consumer,
            InstanceId = request.InstanceId ?? known?.InstanceId ?? "",
            Rack = request.Rack ?? known?.Rack ?? "",
            ClientId = request.ClientId,
            Address = request.Address,
            Topics = request.Topics ?? known?.Topics ?? [],
            TopicRegex = request.TopicRegex ?? known?.TopicRegex ?? "",
            Assignor = request.Assignor ?? known?.Assignor ?? "",
            RebalanceTimeoutMs = request.RebalanceTimeoutMs ?? known?.RebalanceTimeoutMs ?? 0,
            Held = request.Held ?? all,
        };
    }

    /// <summary>Keeps a member's latest assignment and responds to its request with it. Runs on the partition's loop.</summary>
    private sealed class HeartbeatSink : IMemberSink
    {
        private MemberMessage.Assigned? _assignment;
        private IReadOnlyList<GroupTopicPartitions>? _sent;
        private Action<Result<MemberHeartbeatResult>>? _respond;
        private MemberHeartbeat? _request;
        private int? _groupIntervalMs;

        /// <summary>Makes the next message respond to this request. An earlier pending request was abandoned by its client.</summary>
        public void Await(Action<Result<MemberHeartbeatResult>> response, MemberHeartbeat request, int? groupIntervalMs)
        {
            _respond?.Invoke(new BrokerError(ErrorCode.Timeout, "this heartbeat was superseded by a later one from the same member"));
            _respond = response;
            _request = request;
            _groupIntervalMs = groupIntervalMs;
        }

        public void Assigned(MemberMessage.Assigned assignment)
        {
            _assignment = assignment;
            _sent = null;
            Alive(assignment.Epoch);
        }

        public void Alive(int memberEpoch)
        {
            if (_respond is { } response && _assignment is { } assignment)
            {
                _respond = null;
                int intervalMs = _groupIntervalMs ?? assignment.HeartbeatIntervalMs;
                if (assignment.PollsFast)
                {
                    intervalMs = Math.Min(intervalMs, assignment.HeartbeatIntervalMs);
                }

                IReadOnlyList<GroupTopicPartitions> visible = _request!.FilterVisibleTopics(assignment.Topics);
                bool isKnown = _sent?.SequenceEqual(visible) == true && !_request.IsFull;
                _sent = visible;
                response(new MemberHeartbeatResult(memberEpoch, intervalMs, isKnown ? null : visible));
            }
        }

        public void Ended(BrokerError? error)
        {
            _respond?.Invoke(error ?? new BrokerError(ErrorCode.UnknownMember, "the member has left the group"));
            _respond = null;
        }
    }
}

using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Applies the requests of classic members to their group machines, writes the records, and responds after they commit. A request stays
/// pending here while the group delays it. Used only from the partition's loop.
/// </summary>
internal sealed class ClassicMembers(
    LocalNode self, CoordinatorRuntime runtime, ServedGroups groups, GroupProtocolConverter kinds, MemberIdBudget idBudget)
{
    private static readonly ClassicEvent TimePassed = new ClassicEvent.TimePassed();

    private readonly ClassicEffects _effects = new();
    private readonly Dictionary<long, PendingRequest> _pending = [];
    private readonly IssuedMemberIds _issuedIds = new(idBudget, id => groups.Find(id.Group)?.Classic?.IsPending(id.Member) == true);
    private long _lastRequestId;

    /// <summary>Submits a request to a group, which responds immediately or later.</summary>
    public void Submit(CoordinatedGroup? group, Func<long, ClassicEvent> request, Action<ClassicResponse> response)
    {
        if (group?.Classic is null)
        {
            response(new ClassicResponse.Code(0, KafkaError.UnknownMemberId));
            return;
        }

        long requestId = ++_lastRequestId;
        _pending.Add(requestId, new PendingRequest(group.Id, response));
        ClassicEvent input = request(requestId);
        Dispatch(group, input);
        if (input is ClassicEvent.Joined joined && group.Classic.IsPending(joined.NewId))
        {
            _issuedIds.Add(new IssuedMemberId(group.Id, joined.NewId));
        }

        groups.RemoveIfUnused(group);
        EvictExcessIds();
    }

    /// <summary>Converts a group to the consumer protocol and makes its members rejoin. On error, nothing changes.</summary>
    public BrokerError? ConvertToConsumer(CoordinatedGroup group)
    {
        if (group.Classic is null)
        {
            return null;
        }

        BrokerError? error = kinds.BecomeConsumer(group);
        if (error is null)
        {
            // A member that was removed must learn that, because this error would let it keep its partitions.
            FailAll(request => request.Group == group.Id && !request.IsRefused, _ => KafkaError.RebalanceInProgress);
        }

        return error;
    }

    /// <summary>Converts a group that has only classic members left, and starts its rebalance.</summary>
    public void ConvertIfOnlyClassic(CoordinatedGroup group)
    {
        if (kinds.TryReturnToClassic(group))
        {
            Dispatch(group, TimePassed);
        }
    }

    /// <summary>Restarts session timers: a new coordinator has not received any heartbeats yet.</summary>
    public void StartTimers()
    {
        foreach (CoordinatedGroup group in groups.All.Where(g => g.Classic is { MembersCount: > 0 }).ToArray())
        {
            Dispatch(group, TimePassed);
        }
    }

    /// <summary>Handles a classic group's expired timer.</summary>
    public void CheckTimer(CoordinatedGroup group)
    {
        Dispatch(group, TimePassed);
        groups.RemoveIfUnused(group);
        EvictExcessIds();
    }

    /// <summary>Fails all pending requests because this node no longer coordinates the groups.</summary>
    public void Unload()
    {
        _issuedIds.Clear();
        FailAll(_ => true, id => CoordinatorErrors.Of(runtime.WhyNotServed(id)));
    }

    private void EvictExcessIds()
    {
        while (_issuedIds.TryTakeExcess(out IssuedMemberId excess))
        {
            CoordinatedGroup group = groups.Find(excess.Group)!;
            Dispatch(group, new ClassicEvent.IdEvicted(excess.Member));
            groups.RemoveIfUnused(group);
        }
    }

    /// <summary>Applies an event to a group machine and carries out its effects: first the record, then the responses.</summary>
    private void Dispatch(CoordinatedGroup group, ClassicEvent input)
    {
        ClassicGroupMachine machine = group.Classic!;
        _effects.Clear();
        machine.Apply(input, self.MonotonicMs, _effects);
        group.WakeAtMs = _effects.WakeAtMs ?? long.MaxValue;
        runtime.WakeAt(group.WakeAtMs);
        runtime.HasUnpublishedChanges = true;
        ClassicResponse[] responses = [.. _effects.Responses];
        foreach (ClassicResponse response in responses)
        {
            if (response is ClassicResponse.Code { Error: not KafkaError.None } && _pending.TryGetValue(response.RequestId, out var call))
            {
                call.IsRefused = true;
            }
        }

        if (!_effects.MustWriteRecord)
        {
            if (responses.Length > 0)
            {
                group.AfterCommit(() => Respond(responses));
            }

            return;
        }

        GroupMetadataValue record = machine.RecordAt(self.WallClockMs);
        GroupTopic[] topics = groups.TopicsOf(machine);
        var change = new CoordinatorWrite(group, group.ClassicRecords(record, topics))
        {
            Apply = () => group.EmptySinceMs = self.WallClockMs,
        };
        change.Notifications.Add(() => Respond(responses));
        if (runtime.Writer.Write(change) is { } error)
        {
            RollBack(group, error);
            return;
        }

        group.OnClassicWritten(record, topics);
    }

    /// <summary>
    /// Handles a leader's assignment that is too large for a batch. The group resumes from its last record, as after a failover. Pending
    /// requests fail, and their members rejoin or give up.
    /// </summary>
    private void RollBack(CoordinatedGroup group, BrokerError error)
    {
        GroupLog.GroupTooLarge(self.Log, group.Id, error.Message);
        group.Classic = new ClassicGroupMachine(group.Id, groups.Limits, group.ClassicRecord ?? new GroupMetadataValue());
        FailAll(request => request.Group == group.Id, _ => KafkaError.Unknown);
        Dispatch(group, TimePassed);
    }

    private void FailAll(Func<PendingRequest, bool> matches, Func<string, KafkaError> error)
    {
        foreach ((long requestId, PendingRequest request) in _pending.Where(a => matches(a.Value)).ToArray())
        {
            _pending.Remove(requestId);
            request.Reply(new ClassicResponse.Code(requestId, error(request.Group)));
        }
    }

    private void Respond(ClassicResponse[] responses)
    {
        foreach (ClassicResponse response in responses)
        {
            if (_pending.Remove(response.RequestId, out PendingRequest? waiting))
            {
                waiting.Reply(response);
            }
        }
    }

    private sealed record PendingRequest(string Group, Action<ClassicResponse> Reply)
    {
        /// <summary>True once the group has responded with an error, which only waits for a commit.</summary>
        public bool IsRefused { get; set; }
    }
}

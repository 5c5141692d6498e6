using LogBroker.Kafka;

namespace LogBroker.Coordinators;

/// <content>Joins, syncs, heartbeats and leaves.</content>
public sealed partial class ClassicGroupMachine
{
    private void Join(ClassicEvent.Joined e)
    {
        ClassicJoin join = e.Join;
        KafkaError error = ValidateJoin(join);
        if (error != KafkaError.None)
        {
            Respond(e.RequestId, error);
            return;
        }

        if (join.Member.MemberId.Length == 0)
        {
            JoinWithoutId(e);
            return;
        }

        if (join.Member.InstanceId is null && _pendingIds.Remove(join.Member.MemberId))
        {
            Add(e, join.Member.MemberId);
            return;
        }

        error = Find(join.Member, out ClassicMember member);
        if (error != KafkaError.None)
        {
            Respond(e.RequestId, error);
            return;
        }

        Rejoin(e, member);
    }

    private KafkaError ValidateJoin(ClassicJoin join)
    {
        if (join.SessionTimeoutMs < _limits.TimeoutMsMin || join.SessionTimeoutMs > _limits.TimeoutMsMax)
        {
            return KafkaError.InvalidSessionTimeout;
        }

        bool isKnown = _members.ContainsKey(join.Member.MemberId)
            || (join.Member.InstanceId is { } instanceId && _instances.ContainsKey(instanceId));
        if (!isKnown && _members.Count >= _limits.MembersMax)
        {
            return KafkaError.GroupMaxSizeReached;
        }

        bool isCompatible = join.ProtocolType.Length > 0 && join.Protocols.Count > 0 && (_members.Count == 0
            || (join.ProtocolType == _protocolType && join.Protocols.Any(p => _supporters.GetValueOrDefault(p.Name) == _members.Count)));
        return isCompatible ? KafkaError.None : KafkaError.InconsistentGroupProtocol;
    }

    private void JoinWithoutId(ClassicEvent.Joined e)
    {
        ClassicJoin join = e.Join;
        if (join.Member.InstanceId is { } instanceId && _instances.TryGetValue(instanceId, out ClassicMember? earlier))
        {
            ReplaceStatic(earlier, e);
        }
        else if (join.RequiresMemberId && join.Member.InstanceId is null)
        {
            // If the response is lost, the client rejoins without the id. So only a client that has seen its id becomes a member.
            _pendingIds[e.NewId] = _nowMs + join.SessionTimeoutMs;
            WakeAt(_nowMs + join.SessionTimeoutMs);
            _effects.Responses.Add(new ClassicResponse.Joined(e.RequestId, new ClassicJoinResponse(KafkaError.MemberIdRequired, e.NewId)));
        }
        else
        {
            Add(e, e.NewId);
        }
    }

    /// <summary>Forgets a pending id. A rebalance may have waited only for it; a stable group stays as it is.</summary>
    private void Evict(string memberId)
    {
        if (_pendingIds.Remove(memberId) && State == ClassicGroupState.PreparingRebalance)
        {
            Rebalance();
        }
    }

    private void Add(ClassicEvent.Joined e, string id)
    {
        var member = new ClassicMember(id, e.Join.Member.InstanceId);
        member.Update(e.Join);
        _hasNewMember |= _inInitialDelay;
        _protocolType = e.Join.ProtocolType;
        AddToIndexes(member);
        DelayJoin(member, e.RequestId);
        Rebalance();
    }

    /// <summary>Handles a known member's join. A member that only missed the last response gets it again, with no rebalance.</summary>
    private void Rejoin(ClassicEvent.Joined e, ClassicMember member)
    {
        bool protocolsChanged = !member.HasProtocols(e.Join.Protocols);
        bool isLeader = member.Id == _leaderId;
        CountProtocols(member, -1);
        member.Update(e.Join);
        CountProtocols(member, 1);
        if (protocolsChanged || State == ClassicGroupState.PreparingRebalance || (isLeader && State == ClassicGroupState.Stable))
        {
            DelayJoin(member, e.RequestId);
            Rebalance();
            return;
        }

        RenewSession(member);
        _effects.Responses.Add(new ClassicResponse.Joined(e.RequestId, JoinResponse(member)));
    }

    /// <summary>
    /// Replaces a static member that restarted under a new id. It keeps its assignment, with no rebalance unless its subscription or the
    /// protocol changed. The old id is fenced.
    /// </summary>
    private void ReplaceStatic(ClassicMember earlier, ClassicEvent.Joined e)
    {
        bool wasLeader = earlier.Id == _leaderId;
        bool hadProtocol = earlier.Protocols.Any(p => p.Name == _protocol);
        IEnumerable<string>? topicsBefore = _protocolType == ConsumerProtocol.Type && hadProtocol ? TopicsOf(earlier) : null;
        Remove(earlier, KafkaError.FencedInstanceId);
        var member = new ClassicMember(e.NewId, earlier.InstanceId) { Assignment = earlier.Assignment, HasSynced = earlier.HasSynced };
        member.Update(e.Join);
        AddToIndexes(member);
        if (wasLeader)
        {
            _leaderId = member.Id;
        }

        bool sameTopics = topicsBefore is null || (TopicsOf(member) is { } topics && topicsBefore.ToHashSet().SetEquals(topics));
        if (State != ClassicGroupState.Stable || ChooseProtocol() != _protocol || !sameTopics)
        {
            DelayJoin(member, e.RequestId);
            Rebalance();
            return;
        }

        RenewSession(member);
        _effects.MustWriteRecord = true;
        ClassicJoinResponse joined = JoinResponse(member);
        if (wasLeader)
        {
            // The leader must not reassign: a newer client gets SkipAssignment, and an older one gets another member's id as the leader.
            joined = e.Join.MaySkipAssignment
                ? joined with { SkipsAssignment = true }
                : joined with { Leader = earlier.Id, Members = [] };
        }

        _effects.Responses.Add(new ClassicResponse.Joined(e.RequestId, joined));
    }

    private void DelayJoin(ClassicMember member, long requestId)
    {
        FailPending(member, KafkaError.RebalanceInProgress); // the client has abandoned its earlier request
        member.JoinRequest = requestId;
        _joiningCount++;
        RenewSession(member);
    }

    private ClassicJoinResponse JoinResponse(ClassicMember member) => new(KafkaError.None, member.Id)
    {
        Generation = _generation,
        ProtocolType = _protocolType,
        Protocol = _protocol,
        Leader = _leaderId ?? "",
        Members = member.Id != _leaderId
            ? []
            : [.. _members.Values.Select(m => (new ClassicIdentity(m.Id, m.InstanceId), m.MetadataFor(_protocol)))],
    };

    private KafkaError ValidateSync(ClassicSync sync, out ClassicMember member)
    {
        KafkaError error = Find(sync.Member, out member);
        if (error != KafkaError.None)
        {
            return error;
        }

        if (sync.Generation != MembersGeneration)
        {
            return KafkaError.IllegalGeneration;
        }

        if ((sync.ProtocolType is { } type && type != _protocolType) || (sync.Protocol is { } name && name != _protocol))
        {
            return KafkaError.InconsistentGroupProtocol;
        }

        return State == ClassicGroupState.PreparingRebalance ? KafkaError.RebalanceInProgress : KafkaError.None;
    }

    private void Sync(ClassicEvent.Synced e)
    {
        ClassicSync sync = e.Sync;
        KafkaError error = ValidateSync(sync, out ClassicMember member);
        if (error != KafkaError.None)
        {
            Respond(e.RequestId, error);
            return;
        }

        member.HasSynced = true;
        RenewSession(member);
        if (State == ClassicGroupState.Stable)
        {
            SendAssignment(member, e.RequestId);
            return;
        }

        FailPending(member, KafkaError.RebalanceInProgress);
        member.SyncRequest = e.RequestId;
        if (member.Id == _leaderId)
        {
            Assign(sync.Assignments);
        }
    }

    /// <summary>Applies the leader's assignments. A member that it omitted gets an empty one.</summary>
    private void Assign(IReadOnlyList<(string MemberId, byte[] Assignment)> assignments)
    {
        Dictionary<string, byte[]> assignmentByMember = new(assignments.Count, StringComparer.Ordinal);
        foreach ((string id, byte[] assignment) in assignments)
        {
            assignmentByMember[id] = assignment;
        }

        State = ClassicGroupState.Stable;
        _effects.MustWriteRecord = true;
        foreach (ClassicMember member in _members.Values)
        {
            member.Assignment = assignmentByMember.GetValueOrDefault(member.Id) ?? [];
            if (member.SyncRequest != 0)
            {
                SendAssignment(member, member.SyncRequest);
                member.SyncRequest = 0;
                RenewSession(member);
            }
        }
    }

    private void SendAssignment(ClassicMember member, long requestId) => _effects.Responses.Add(
        new ClassicResponse.Synced(requestId, new ClassicSyncResponse(KafkaError.None, _protocolType, _protocol, member.Assignment)));

    private KafkaError OnHeartbeat(ClassicEvent.Heartbeat heartbeat)
    {
        KafkaError error = Find(heartbeat.Member, out ClassicMember member);
        if (error != KafkaError.None || heartbeat.Generation != MembersGeneration)
        {
            return error != KafkaError.None ? error : KafkaError.IllegalGeneration;
        }

        RenewSession(member);
        return State == ClassicGroupState.PreparingRebalance ? KafkaError.RebalanceInProgress : KafkaError.None;
    }

    private void Leave(ClassicEvent.Left left)
    {
        var codes = new KafkaError[left.Members.Count];
        bool hasLeft = false;
        for (int i = 0; i < codes.Length; i++)
        {
            ClassicIdentity identity = left.Members[i];
            if (identity.InstanceId is null && _pendingIds.Remove(identity.MemberId))
            {
                hasLeft = true;
                continue;
            }

            codes[i] = Find(identity, out ClassicMember member);
            if (codes[i] == KafkaError.None || (codes[i] == KafkaError.FencedInstanceId && identity.MemberId.Length == 0))
            {
                codes[i] = KafkaError.None; // an operator names static members by their instance id alone
                Remove(member, KafkaError.UnknownMemberId);
                hasLeft = true;
            }
        }

        _effects.Responses.Add(new ClassicResponse.Left(left.RequestId, codes));
        if (hasLeft)
        {
            Rebalance();
        }
    }

    private void RenewSession(ClassicMember member)
    {
        member.LastSeenMs = _nowMs;
        WakeAt(_nowMs + member.SessionTimeoutMs);
    }
}

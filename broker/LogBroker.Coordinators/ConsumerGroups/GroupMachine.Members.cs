using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <content>Joins, heartbeats and leaves.</content>
public sealed partial class GroupMachine
{
    /// <summary>
    /// Opens a stream for a new member, one that reconnects with its epoch, or one that rejoins with epoch 0. The member's record is always
    /// appended, so a majority confirms every response, even on a coordinator that does not know it was replaced.
    /// </summary>
    private BrokerError? Join(GroupEvent.MemberJoined join)
    {
        Result<GroupMemberMetadata> metadata = join.ValidatedMetadata is { } known
            ? known
            : GroupChecks.ValidateMetadata(join, _limits);
        if (!metadata.IsOk)
        {
            return metadata.Error;
        }

        GroupMemberMetadata facts = metadata.Value;
        Result<GroupSubscription> subscription = SubscriptionOf(facts);
        if (!subscription.IsOk)
        {
            return subscription.Error;
        }

        GroupMember? member = _members.GetValueOrDefault(join.MemberId);
        BrokerError? refusal = (_epoch > 0 ? ValidateFilter(join.Filter) : null)
            ?? (member is null ? ValidateNew(join, facts) : ValidateRejoin(member, join, facts));
        if (refusal is not null)
        {
            return refusal;
        }

        Filter = join.Filter; // only the first member of a new group can change it
        member ??= _instances.TryGetValue(facts.InstanceId, out GroupMember? earlier)
            ? ReplaceStatic(earlier, join.MemberId, facts, subscription.Value)
            : Add(join.MemberId, facts, subscription.Value);
        Update(member, facts, subscription.Value);
        member.Attempt = join.Attempt;
        Open(member, join.Stream, join.MemberEpoch == 0 ? GroupPartitionSet.Empty : join.Held);
        return null;
    }

    /// <summary>Refuses a member whose filter is not the group's. It would commit past records that the other members want.</summary>
    internal BrokerError? ValidateFilter(string filter)
    {
        static string Describe(string text) => text.Length == 0 ? "no filter" : $"the filter {ShownValue.Of(text)}";
        return filter == Filter ? null : Error(
            ErrorCode.InvalidSubscription,
            $"has {Describe(Filter)}, but this member has {Describe(filter)}, so records would be lost. Use another group, "
                + "or stop all members and change it with: logbroker group alter GROUP --filter QUERY",
            ("field", "filter"));
    }

    private BrokerError? ValidateNew(GroupEvent.MemberJoined join, GroupMemberMetadata facts)
    {
        if (_instances.TryGetValue(facts.InstanceId, out GroupMember? holder) && !holder.HasLeftTemporarily)
        {
            if (facts.Protocol == MemberProtocol.Consumer && !holder.IsClassic)
            {
                return InstanceInUse(holder);
            }

            // A newly started member replaces its predecessor, which was presumably killed. A member that was in the group before is itself
            // the predecessor: letting it reclaim the instance id would make the two fence each other forever.
            return join.MemberEpoch > 0 || join.WasMember ? Replaced(join.MemberId, holder.Id, facts.InstanceId) : null;
        }

        if (join.MemberEpoch > 0)
        {
            return Unknown(join.MemberId);
        }

        if (holder is not null)
        {
            return null;
        }

        return _members.Count < _limits.MembersMax
            ? null
            : Error(ErrorCode.GroupFull, $"has {_members.Count} members; the limit is {_limits.MembersMax}");
    }

    private BrokerError? ValidateRejoin(GroupMember member, GroupEvent.MemberJoined join, GroupMemberMetadata facts)
    {
        if (facts.InstanceId != member.Metadata.InstanceId)
        {
            return Error(
                ErrorCode.InvalidArgument,
                $"has member {ShownValue.Of(member.Id)} with instance_id {ShownValue.Of(member.Metadata.InstanceId)}, which cannot become "
                + ShownValue.Of(facts.InstanceId));
        }

        if (join.Attempt > 0 && join.Attempt <= member.Attempt)
        {
            // This request is stale: the member has opened a later stream, on which it may have been assigned more partitions.
            return Error(ErrorCode.FencedMemberEpoch, $"has a later stream of member {ShownValue.Of(member.Id)}: {member.Attempt}");
        }

        if (join.MemberEpoch == 0)
        {
            return null;
        }

        return member.HasLeftTemporarily
            ? Error(ErrorCode.FencedMemberEpoch, $"recorded that {ShownValue.Of(member.Id)} left; it must rejoin with epoch 0")
            : ValidateEpoch(member, join.MemberEpoch) ?? ValidateHeld(member, join.Held);
    }

    /// <summary>
    /// Rejects an epoch above the member's, which was never issued. A lower one means that the member has not seen the latest message yet,
    /// which is harmless as long as it owns every partition that it reports.
    /// </summary>
    private BrokerError? ValidateEpoch(GroupMember member, int epoch) =>
        epoch <= member.Epoch
            ? null
            : Error(
                ErrorCode.FencedMemberEpoch,
                $"has member {ShownValue.Of(member.Id)} in epoch {member.Epoch}, not yet in {epoch}",
                ("memberEpoch", Text(member.Epoch)));

    private BrokerError? ValidateHeld(GroupMember member, GroupPartitionSet held)
    {
        GroupPartitionSet notOwned = held.Except(member.Assigned);
        if (notOwned.Count != 0)
        {
            notOwned = notOwned.Except(member.PendingRevocation);
        }

        return notOwned.Count == 0
            ? null
            : Error(
                ErrorCode.FencedMemberEpoch,
                $"has member {ShownValue.Of(member.Id)} in epoch {member.Epoch} without {ShowPartitions(notOwned)}, which it claims to own",
                ("memberEpoch", Text(member.Epoch)));
    }

    private GroupMember Add(string memberId, GroupMemberMetadata facts, GroupSubscription subscription)
    {
        var member = new GroupMember(_group, memberId, facts, subscription);
        subscription.MembersCount++;
        _subscriptions[subscription.Key] = subscription;
        _members.Add(memberId, member);
        if (member.IsStatic)
        {
            _instances.Add(facts.InstanceId, member);
        }

        _needsNewEpoch = true;
        _mustCheckTopics = true;
        return member;
    }

    /// <summary>Rejects the new member, as Kafka does, because Kafka clients do not report whether they were just started.</summary>
    private BrokerError InstanceInUse(GroupMember holder) => Error(
        ErrorCode.UnreleasedInstanceId,
        $"has member {ShownValue.Of(holder.Id)} with instance_id {ShownValue.Of(holder.Metadata.InstanceId)}, "
        + "which is freed when it leaves "
        + $"or sends no heartbeat for {holder.Metadata.SessionTimeoutMs} ms");

    private BrokerError Replaced(string memberId, string newerId, string instanceId) => Error(
        ErrorCode.UnreleasedInstanceId,
        $"has replaced member {ShownValue.Of(memberId)} with {ShownValue.Of(newerId)}, which was started later with the same "
        + $"instance_id {ShownValue.Of(instanceId)}; each live member needs an instance_id of its own");

    /// <summary>
    /// Replaces a static member that returned under a new id. It inherits the assignment and the target, so nothing else moves. The old
    /// member is fenced if still connected, and its partitions pending revocation are released.
    /// </summary>
    private GroupMember ReplaceStatic(GroupMember earlier, string memberId, GroupMemberMetadata facts, GroupSubscription subscription)
    {
        if (earlier.Stream != 0)
        {
            BrokerError error = Replaced(earlier.Id, memberId, facts.InstanceId);
            _effects.Send.Add(new MemberMessage.Fenced(earlier.Id, earlier.Stream, error));
        }

        ReleasePartitions(earlier, earlier.PendingRevocation);
        bool neededNewEpoch = _needsNewEpoch;
        Drop(earlier);
        GroupMember member = Add(memberId, earlier.Metadata, earlier.Subscription);
        _needsNewEpoch = neededNewEpoch;
        member.Assigned = earlier.Assigned;
        member.Target = earlier.Target;
        member.HasTarget = earlier.HasTarget;
        foreach (PartitionId partition in member.Assigned)
        {
            _owners[partition] = member;
        }

        foreach (PartitionId partition in member.Target)
        {
            _targetOwners[partition] = member;
        }

        if (member.HasTarget)
        {
            _effects.Append.Add(new GroupRecord.TargetAssignmentRecord(_group, memberId, member.Target));
        }

        return member;
    }

    private void Update(GroupMember member, GroupMemberMetadata facts, GroupSubscription subscription)
    {
        if (member.Subscription.Key != subscription.Key)
        {
            Release(member.Subscription);
            subscription.MembersCount++;
            _subscriptions[subscription.Key] = subscription;
            member.Subscription = subscription;
            _mustCheckTopics = true;
            _needsNewEpoch = true;
        }

        _needsNewEpoch |= facts.Rack != member.Metadata.Rack
            || GroupAssignors.PreferenceOf(facts) != GroupAssignors.PreferenceOf(member.Metadata);
        member.Metadata = facts;
        _effects.Append.Add(new GroupRecord.MemberMetadataRecord(_group, member.Id, facts));
    }

    private void Open(GroupMember member, long stream, GroupPartitionSet held)
    {
        if (member.Stream != 0 && member.Stream != stream)
        {
            BrokerError error = Error(ErrorCode.FencedMemberEpoch, $"has another stream of member {ShownValue.Of(member.Id)} now");
            _effects.Send.Add(new MemberMessage.Fenced(member.Id, member.Stream, error));
        }

        if (member.HasLeftTemporarily)
        {
            member.MoveTo(0);
        }

        member.Stream = stream;
        member.AssignmentNumber = 0;
        member.Sent = null;
        member.HeldAtOpen = held;
        member.HasRequest = true;
        member.MustRejoin = false;
        member.LastSeenMs = _nowMs;
        Schedule(member);
        ReleasePartitions(member, member.PendingRevocation.Except(held));
        MarkDirty(member);
    }

    private BrokerError? OnHeartbeat(GroupEvent.HeartbeatReceived heartbeat)
    {
        GroupMember? member = _members.GetValueOrDefault(heartbeat.MemberId);
        if (member is null || member.HasLeftTemporarily)
        {
            return Unknown(heartbeat.MemberId);
        }

        if (member.Stream != heartbeat.Stream)
        {
            return Error(ErrorCode.FencedMemberEpoch, $"has another stream of member {ShownValue.Of(member.Id)} now");
        }

        BrokerError? refusal = ValidateEpoch(member, heartbeat.MemberEpoch)
            ?? (heartbeat.Held is null ? null : ValidateHeld(member, heartbeat.Held));
        if (refusal is not null)
        {
            return refusal;
        }

        member.LastSeenMs = _nowMs;
        if (member.IsClassic)
        {
            RequestRejoin(member);
            return null;
        }

        member.HasRequest = true;
        if (heartbeat.WantsAssignment)
        {
            member.Sent = null;
        }

        if (!IsAtTarget(member) || heartbeat.WantsAssignment)
        {
            MarkDirty(member);
        }

        if (heartbeat.Held is not null && heartbeat.SeenAssignmentNumber == member.AssignmentNumber && member.AssignmentNumber > 0)
        {
            // Trust the reported partitions only now that the member has seen the latest assignment, and so cannot reacquire revoked ones.
            // An earlier heartbeat may have been sent while an assignment was in flight.
            ReleasePartitions(member, member.PendingRevocation.Except(heartbeat.Held));
            ResendIfIncomplete(member, heartbeat.Held);
        }

        return null;
    }

    /// <summary>Makes a classic member rejoin, through its heartbeat response, within its rebalance timeout.</summary>
    private void RequestRejoin(GroupMember member)
    {
        if (!member.MustRejoin && MustRejoin(member))
        {
            if (member.PendingRevocation.Count <= 0)
            {
                member.RevokingSinceMs = _nowMs;
            }

            member.MustRejoin = true;
            Schedule(member);
        }
    }

    /// <summary>
    /// Resends the assignment to a member that has seen it but lacked part of it in two consecutive heartbeats. It lost those partitions
    /// locally, and otherwise they would stay unread.
    /// </summary>
    private void ResendIfIncomplete(GroupMember member, GroupPartitionSet held)
    {
        member.IncompleteHeartbeats = member.Assigned.Except(held).Count > 0 ? member.IncompleteHeartbeats + 1 : 0;
        if (member.IncompleteHeartbeats >= 2)
        {
            member.IncompleteHeartbeats = 0;
            member.Sent = null;
            MarkDirty(member);
        }
    }

    private void AckHeartbeat(string memberId, long stream)
    {
        GroupMember? member = _members.GetValueOrDefault(memberId);
        if (member is not null && member.Stream == stream && !_effects.Send.Any(m => m.Stream == stream))
        {
            member.HasRequest = false;
            _effects.Send.Add(new MemberMessage.Alive(memberId, stream, member.Epoch));
        }
    }

    private BrokerError? Leave(GroupEvent.MemberLeft left)
    {
        GroupMember? member = _members.GetValueOrDefault(left.MemberId);
        if (member is null || (member.HasLeftTemporarily && left.IsTemporary))
        {
            return Unknown(left.MemberId);
        }

        if (!member.HasLeftTemporarily && ValidateEpoch(member, left.MemberEpoch) is { } refusal)
        {
            return refusal;
        }

        if (member.Stream != 0)
        {
            _effects.Send.Add(new MemberMessage.Ended(member.Id, member.Stream));
        }

        if (!left.IsTemporary || !member.IsStatic)
        {
            Remove(member);
            return null;
        }

        // It owns nothing now: partitions pending revocation are released, and assigned ones are reserved for it.
        member.MoveTo(GroupMember.LeftTemporarilyEpoch);
        member.State = GroupMemberState.Stable;
        member.Stream = 0;
        member.HeldAtOpen = null;
        member.LastSeenMs = _nowMs;
        ReleasePartitions(member, member.PendingRevocation);
        MarkDirty(member);
        return null;
    }

    private void Close(GroupEvent.StreamClosed closed)
    {
        if (_members.TryGetValue(closed.MemberId, out GroupMember? member) && member.Stream == closed.Stream)
        {
            member.Stream = 0;
            member.HeldAtOpen = null;
        }
    }

    /// <summary>Removes a member and releases all its partitions.</summary>
    private void Remove(GroupMember member)
    {
        Drop(member);
        Free(member.Assigned.Union(member.PendingRevocation));
        _needsNewEpoch = true;
    }

    /// <summary>Removes a member from the indexes and writes its tombstones. The caller handles its partitions.</summary>
    private void Drop(GroupMember member)
    {
        member.IsRemoved = true;
        _dropped.Add(member);
        _members.Remove(member.Id);
        _dirty.Remove(member.Id);
        _instances.Remove(member.Metadata.InstanceId);
        Release(member.Subscription);
        foreach (PartitionId partition in member.Target)
        {
            if (_targetOwners.GetValueOrDefault(partition) == member)
            {
                _targetOwners.Remove(partition);
            }
        }

        AppendTombstones(member.Id, _effects);
    }

    private void AppendTombstones(string memberId, GroupEffects effects)
    {
        foreach (short key in (short[])[8, 7, 5])
        {
            effects.Append.Add(new GroupRecord.Tombstone(_group, key, memberId));
        }
    }

    private void Release(GroupSubscription subscription)
    {
        if (--subscription.MembersCount == 0)
        {
            _subscriptions.Remove(subscription.Key);
        }

        _mustCheckTopics = true;
    }

    private Result<GroupSubscription> SubscriptionOf(GroupMemberMetadata facts)
    {
        if (_subscriptions.TryGetValue(GroupSubscription.KeyOf(facts.Topics, facts.TopicRegex), out GroupSubscription? existing))
        {
            return existing;
        }

        if (facts.TopicRegex.Length == 0)
        {
            return new GroupSubscription(facts.Topics, "", null);
        }

        HashSet<string> patterns = [.. _subscriptions.Values.Select(s => s.Pattern), facts.TopicRegex];
        patterns.Remove("");
        if (patterns.Count > _limits.RegexesPerGroupMax)
        {
            return Error(
                ErrorCode.InvalidSubscription, $"has {patterns.Count - 1} different regular expressions; the limit is "
                + Text(_limits.RegexesPerGroupMax));
        }

        Result<Regex> regex = GroupSubscription.Compile(facts.TopicRegex);
        return regex.IsOk ? new GroupSubscription(facts.Topics, facts.TopicRegex, regex.Value) : regex.Error;
    }
}

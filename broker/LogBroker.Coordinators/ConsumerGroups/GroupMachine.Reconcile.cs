using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <content>Computes the target assignment and reconciles members with it.</content>
public sealed partial class GroupMachine
{
    private long _assignNotBeforeMs;

    /// <summary>Triggers a new target assignment if the subscribed topics differ from those that it was computed for.</summary>
    private void CheckTopics()
    {
        if (!_mustCheckTopics)
        {
            return;
        }

        _mustCheckTopics = false;
        var subscribed = new SortedDictionary<string, GroupTopic>(StringComparer.Ordinal);
        foreach (GroupSubscription subscription in _subscriptions.Values)
        {
            subscription.Resolve(_topics);
            foreach (GroupTopic topic in subscription.Topics)
            {
                subscribed[topic.Name] = topic;
            }
        }

        var hash = new GroupTopicsHash();
        foreach (GroupTopic topic in subscribed.Values)
        {
            hash.Add(topic);
        }

        if (hash.Value == _topicsHash)
        {
            return;
        }

        _topicsHash = hash.Value;
        HashSet<TopicId> held = [.. _owners.Keys.Select(p => p.Topic)];
        _formerTopics = [.. _formerTopics.Concat(_knownTopics).Where(t => held.Contains(t.Id)).DistinctBy(t => t.Id)];
        _knownTopics = [.. subscribed.Values.Select(t => t with { Racks = [] })];
        _effects.Append.Add(new GroupRecord.SubscribedTopicsRecord(_group, _knownTopics));
        _needsNewEpoch = true;
    }

    private void RaiseEpoch()
    {
        if (_needsNewEpoch)
        {
            _needsNewEpoch = false;
            _epoch++;
            _effects.Append.Add(new GroupRecord.GroupEpochRecord(_group, _epoch, _topicsHash) { Filter = Filter });
        }
    }

    private void AssignTargets()
    {
        GroupMember[] members = [.. _members.Values];
        var input = GroupAssignorInput.Of(members, _subscriptions.Values);
        GroupPartitionSet[] targets = GroupAssignors.Assign(GroupAssignors.PreferredBy(members), input);
        bool targetChanged = false;
        _targetOwners.Clear();
        for (int i = 0; i < members.Length; i++)
        {
            GroupMember member = members[i];
            if (!member.HasTarget || !member.Target.Equals(targets[i]))
            {
                member.HasTarget = true;
                member.Target = targets[i];
                targetChanged = true;
                _effects.Append.Add(new GroupRecord.TargetAssignmentRecord(_group, member.Id, member.Target));
            }

            foreach (PartitionId partition in member.Target)
            {
                _targetOwners[partition] = member;
            }

            Enqueue(member);
            if (member is { IsClassic: true, HasRequest: true })
            {
                MarkDirty(member); // its join was waiting for this target
            }
        }

        _targetEpoch = _epoch;
        _effects.Append.Add(new GroupRecord.TargetEpochRecord(_group, _targetEpoch));
        _assignNotBeforeMs = _nowMs + _limits.AssignmentIntervalMs + (members.Length / 4);
        if (targetChanged)
        {
            Rebalances++;
        }
    }

    private void ReconcileAll()
    {
        while (_toReconcile.TryDequeue(out GroupMember? member))
        {
            member.IsQueued = false;
            if (!member.IsRemoved && member.HasTarget)
            {
                Reconcile(member);
            }
        }
    }

    /// <summary>True if an assignment can be sent now. A classic member gets one per join, so it awaits the new target.</summary>
    private bool CanReceive(GroupMember member) => member.IsListening && !(member.IsClassic && _epoch > _targetEpoch);

    /// <summary>
    /// True if a classic member must rejoin: to revoke partitions, to confirm a revocation, or to receive more. Until then it keeps its
    /// last assignment.
    /// </summary>
    private bool MustRejoin(GroupMember member) =>
        member.Epoch != _targetEpoch
        || member.PendingRevocation.Count > 0
        || (member.State == GroupMemberState.Waiting && member.Target.Except(member.Assigned).Any(p => !_owners.ContainsKey(p)));

    private void Reconcile(GroupMember member)
    {
        if (member.HasLeftTemporarily)
        {
            // It owns nothing, so partitions outside its target are released immediately.
            ReleasePartitions(member, member.Assigned.Except(member.Target));
            return;
        }

        if (!CanReceive(member) || member.PendingRevocation.Count > 0)
        {
            return; // it cannot receive an assignment now, or has not revoked yet
        }

        GroupPartitionSet revoking = member.Assigned.Except(member.Target);
        if (revoking.Count > 0 && member.HeldAtOpen is not null)
        {
            ReleasePartitions(member, revoking.Except(member.HeldAtOpen));
            revoking = revoking.Intersect(member.HeldAtOpen);
        }

        _dirty[member.Id] = member;
        if (revoking.Count > 0)
        {
            member.Assigned = member.Assigned.Intersect(member.Target);
            member.PendingRevocation = revoking;
            member.State = GroupMemberState.Revoking;
            member.RevokingSinceMs = _nowMs;
            Schedule(member);
            return;
        }

        AssignFreePartitions(member);
        member.MoveTo(_targetEpoch);
        HighestMemberEpoch = Math.Max(HighestMemberEpoch, _targetEpoch);
    }

    private void AssignFreePartitions(GroupMember member)
    {
        GroupPartitionSet missing = member.Target.Except(member.Assigned);
        PartitionId[] free = missing.Count == 0 ? [] : [.. missing.Where(p => !_owners.ContainsKey(p))];
        foreach (PartitionId partition in free)
        {
            _owners.Add(partition, member);
        }

        member.State = free.Length == missing.Count ? GroupMemberState.Stable : GroupMemberState.Waiting;
        member.Assigned = member.State == GroupMemberState.Stable
            ? member.Target
            : member.Assigned.Union(GroupPartitionSet.Of(free));
    }

    /// <summary>Records that a member has released partitions.</summary>
    private void ReleasePartitions(GroupMember member, GroupPartitionSet partitions)
    {
        if (partitions.Count == 0)
        {
            return;
        }

        member.Assigned = member.Assigned.Except(partitions);
        member.PendingRevocation = member.PendingRevocation.Except(partitions);
        MarkDirty(member);
        Free(partitions);
    }

    /// <summary>Marks partitions as unowned, and queues their target owners for reconciliation.</summary>
    private void Free(GroupPartitionSet partitions)
    {
        foreach (PartitionId partition in partitions)
        {
            _owners.Remove(partition);
            if (_targetOwners.TryGetValue(partition, out GroupMember? next))
            {
                Enqueue(next);
            }
        }
    }

    /// <summary>Marks a member as changed: it is reconciled, persisted and notified before the event ends.</summary>
    private void MarkDirty(GroupMember member)
    {
        if (_dirty.TryAdd(member.Id, member))
        {
            Enqueue(member);
        }
    }

    private void Enqueue(GroupMember member)
    {
        if (!member.IsQueued)
        {
            member.IsQueued = true;
            _toReconcile.Enqueue(member);
        }
    }

    private void Flush()
    {
        foreach (GroupMember member in _dirty.Values)
        {
            var current = new GroupRecord.CurrentAssignmentRecord(
                _group, member.Id, member.Epoch, member.PreviousEpoch, member.State, member.Assigned, member.PendingRevocation)
            {
                Epochs = member.Recorded.Epochs,
            };
            if (current != member.Recorded)
            {
                current = current with { Epochs = EpochsOf(member) };
                member.Recorded = current;
                _effects.Append.Add(current);
            }

            bool isSent = member.Sent is { } sent && sent.Epoch == member.Epoch && sent.Assigned.Equals(member.Assigned);
            if (CanReceive(member) && member.HasTarget && !isSent)
            {
                SendAssignment(member);
            }
        }

        _dirty.Clear();
    }

    /// <summary>A partition that the member's last record has keeps its epoch. Any other gets the member's.</summary>
    private static AssignmentEpochs EpochsOf(GroupMember member) => AssignmentEpochs.Of(
        member.Assigned.Concat(member.PendingRevocation)
            .Select(partition => (partition, member.Recorded.EpochOf(partition) is > 0 and int since ? since : member.Epoch)),
        member.Epoch);

    private void SendAssignment(GroupMember member)
    {
        member.AssignmentNumber++;
        member.Sent = (member.Epoch, member.Assigned);
        member.HeldAtOpen = null;
        member.HasRequest = false;
        // A polling member learns of partitions only from heartbeat responses, so it polls faster while it waits for some.
        bool pollsFast = member.Metadata.Protocol == MemberProtocol.Consumer && !IsAtTarget(member);
        int heartbeatMs = _limits.HeartbeatMsFor(member.Metadata.SessionTimeoutMs);
        if (pollsFast)
        {
            heartbeatMs = Math.Min(heartbeatMs, _limits.HeartbeatMsWaiting + _members.Count);
        }

        _effects.Send.Add(new MemberMessage.Assigned(
            member.Id, member.Stream, member.AssignmentNumber, member.Epoch, WithNames(member.Assigned), heartbeatMs)
        {
            PollsFast = pollsFast,
        });
    }

    private GroupTopicPartitions[] WithNames(GroupPartitionSet partitions) =>
        [.. partitions.ByTopic().Select(t => new GroupTopicPartitions(NameOf(t.Topic), t.Topic, t.Partitions))];

    private string NameOf(TopicId topic) =>
        (_topics.Find(topic) ?? _knownTopics.Concat(_formerTopics).FirstOrDefault(t => t.Id == topic))?.Name ?? topic.ToString();

    private string ShowPartitions(GroupPartitionSet partitions)
    {
        const int Shown = 5;
        string names = string.Join(", ", partitions.Take(Shown).Select(p => $"{NameOf(p.Topic)}/{p.Index}"));
        return partitions.Count > Shown ? $"{names} and {partitions.Count - Shown} more" : names;
    }
}

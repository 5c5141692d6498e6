using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <content>Deadlines: sessions, and revocations.</content>
public sealed partial class GroupMachine
{
    /// <summary>
    /// Member deadlines. A heartbeat does not move an entry: the entry fires early and is requeued. Entries of members that are gone, or
    /// that were requeued for an earlier time, are skipped.
    /// </summary>
    private readonly PriorityQueue<GroupMember, long> _schedule = new();

    private long? _wakeAtMs;

    private void Start()
    {
        if (_isStarted)
        {
            return;
        }

        _isStarted = true;
        RestartSessions();
    }

    /// <summary>Restarts all sessions, because no heartbeat could be received while the coordinator was absent or stalled.</summary>
    private void RestartSessions()
    {
        foreach (GroupMember member in _members.Values)
        {
            member.LastSeenMs = _nowMs;
            member.RevokingSinceMs = _nowMs;
            Schedule(member);
        }
    }

    private void Schedule(GroupMember member)
    {
        long dueMs = Math.Max(member.DeadlineMs, _nowMs); // a past deadline would look like a coordinator stall
        if (dueMs < member.ScheduledMs)
        {
            member.ScheduledMs = dueMs;
            _schedule.Enqueue(member, member.ScheduledMs);
        }
    }

    private void FenceExpired()
    {
        if (_wakeAtMs is { } wakeAtMs && _nowMs - wakeAtMs > _limits.StallMs)
        {
            RestartSessions();
        }

        while (_schedule.TryPeek(out GroupMember? member, out long dueMs) && dueMs <= _nowMs)
        {
            _schedule.Dequeue();
            if (member.IsRemoved || member.ScheduledMs != dueMs)
            {
                continue;
            }

            member.ScheduledMs = long.MaxValue;
            if (member.DeadlineMs <= _nowMs)
            {
                Fence(member);
            }
            else
            {
                Schedule(member);
            }
        }
    }

    private void Fence(GroupMember member)
    {
        BrokerError error = member.LastSeenMs + member.Metadata.SessionTimeoutMs <= _nowMs
            ? Error(
                ErrorCode.UnknownMember,
                $"ended the session of member {ShownValue.Of(member.Id)}: no heartbeat for {member.Metadata.SessionTimeoutMs} ms "
                + "(session_timeout_ms)")
            : Error(
                ErrorCode.FencedMemberEpoch,
                "reassigned "
                + ShowPartitions(member.MustRejoin ? member.Assigned.Union(member.PendingRevocation) : member.PendingRevocation)
                + ": member "
                + $"{ShownValue.Of(member.Id)} did not {(member.MustRejoin ? "rejoin" : "revoke them")} within "
                + $"{member.Metadata.RebalanceTimeoutMs} ms (rebalance_timeout_ms)");
        if (member.Stream != 0)
        {
            _effects.Send.Add(new MemberMessage.Fenced(member.Id, member.Stream, error));
        }

        Remove(member);
    }

    private long? NextWakeMs()
    {
        long? assignMs = _epoch > _targetEpoch ? _assignNotBeforeMs : null;
        if (!_schedule.TryPeek(out _, out long dueMs))
        {
            return assignMs;
        }

        return Math.Min(assignMs ?? long.MaxValue, dueMs);
    }
}

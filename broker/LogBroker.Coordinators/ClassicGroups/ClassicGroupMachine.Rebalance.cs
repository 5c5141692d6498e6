using LogBroker.Kafka;

namespace LogBroker.Coordinators;

/// <content>Rebalance phases and their deadlines.</content>
public sealed partial class ClassicGroupMachine
{
    /// <summary>The next timer check, no later than the earliest deadline.</summary>
    private long _wakeAtMs = long.MaxValue;

    /// <summary>The deadline of the current phase: first for all members to join, then for all to sync.</summary>
    private long _phaseEndsMs = long.MaxValue;

    private long _phaseBeganMs;

    /// <summary>True during the initial rebalance delay, which lets members that start together share a generation.</summary>
    private bool _inInitialDelay;

    /// <summary>How much longer new members may extend the initial delay.</summary>
    private long _delayLeftMs;

    private bool _hasNewMember;
    private bool _isStarted;

    private int RebalanceTimeoutMs => _members.Count == 0 ? 0 : _members.Values.Max(m => m.RebalanceTimeoutMs);

    /// <summary>Starts a rebalance after members or subscriptions changed. The join phase ends as soon as all have joined.</summary>
    private void Rebalance()
    {
        if (State == ClassicGroupState.Empty && _members.Count == 0)
        {
            return; // only a pending member id was dropped
        }

        if (State != ClassicGroupState.PreparingRebalance)
        {
            PrepareRebalance();
        }

        if (!_inInitialDelay && _joiningCount == _members.Count && _pendingIds.Count == 0)
        {
            CompleteJoin();
        }
    }

    private void PrepareRebalance()
    {
        _inInitialDelay = State == ClassicGroupState.Empty && _limits.InitialDelayMs > 0;
        State = ClassicGroupState.PreparingRebalance;
        _phaseBeganMs = _nowMs;
        foreach (ClassicMember member in _members.Values.Where(m => m.SyncRequest != 0))
        {
            Respond(member.SyncRequest, KafkaError.RebalanceInProgress);
            member.SyncRequest = 0;
            RenewSession(member);
        }

        long delayMs = _inInitialDelay ? Math.Min(_limits.InitialDelayMs, RebalanceTimeoutMs) : RebalanceTimeoutMs;
        _delayLeftMs = RebalanceTimeoutMs - delayMs;
        _hasNewMember = false;
        _phaseEndsMs = _nowMs + delayMs;
        WakeAt(_phaseEndsMs);
    }

    /// <summary>Starts the next generation with the members that joined, plus static members, which stay while they restart.</summary>
    private void CompleteJoin()
    {
        _inInitialDelay = false;
        foreach (ClassicMember member in _members.Values.Where(m => m is { JoinRequest: 0, InstanceId: null }).ToArray())
        {
            Remove(member, KafkaError.UnknownMemberId);
        }

        if (_members.Count > 0 && _joiningCount == 0)
        {
            _phaseEndsMs = _nowMs + RebalanceTimeoutMs; // no leader yet: wait until a member rejoins or sessions expire
            WakeAt(_phaseEndsMs);
            return;
        }

        _generation++;
        _formerEpoch = null;
        Rebalances++;
        if (_members.Count == 0)
        {
            State = ClassicGroupState.Empty;
            _protocol = null;
            _leaderId = null;
            _phaseEndsMs = long.MaxValue;
            _effects.MustWriteRecord = true;
            return;
        }

        if (_leaderId is null || _members.GetValueOrDefault(_leaderId) is not { JoinRequest: > 0 })
        {
            _leaderId = _members.Values.First(m => m.JoinRequest != 0).Id;
        }

        _protocol = ChooseProtocol();
        State = ClassicGroupState.CompletingRebalance;
        _phaseBeganMs = _nowMs;
        _phaseEndsMs = _nowMs + RebalanceTimeoutMs;
        WakeAt(_phaseEndsMs);
        foreach (ClassicMember member in _members.Values)
        {
            member.HasSynced = false;
            if (member.JoinRequest != 0)
            {
                _effects.Responses.Add(new ClassicResponse.Joined(member.JoinRequest, JoinResponse(member)));
                member.JoinRequest = 0;
                RenewSession(member);
            }
        }

        _joiningCount = 0;
    }

    /// <summary>Each member votes for its preferred protocol among those that all members support.</summary>
    private string? ChooseProtocol() => _members.Values
        .Select(m => m.Protocols.Select(p => p.Name).FirstOrDefault(name => _supporters.GetValueOrDefault(name) == _members.Count))
        .OfType<string>()
        .CountBy(name => name, StringComparer.Ordinal)
        .OrderByDescending(votes => votes.Value)
        .ThenBy(votes => votes.Key, StringComparer.Ordinal)
        .Select(votes => votes.Key)
        .FirstOrDefault();

    private void WakeAt(long atMs) => _wakeAtMs = Math.Min(_wakeAtMs, atMs);

    private void Start()
    {
        if (!_isStarted)
        {
            _isStarted = true;
            RestartSessions();
            if (_members.Count > 0 && _leaderId is null)
            {
                PrepareRebalance();
            }
        }
    }

    /// <summary>Restarts all sessions, because no heartbeat could be received while the coordinator was absent or stalled.</summary>
    private void RestartSessions()
    {
        foreach (ClassicMember member in _members.Values)
        {
            RenewSession(member);
        }
    }

    private void CheckTimers()
    {
        if (_nowMs < _wakeAtMs)
        {
            return;
        }

        long lateMs = _nowMs - _wakeAtMs;
        if (lateMs > _limits.StallMs)
        {
            RestartSessions();
            _phaseEndsMs = _phaseEndsMs == long.MaxValue ? long.MaxValue : _phaseEndsMs + lateMs;
        }

        bool anyExpired = ExpirePendingIds();
        foreach (ClassicMember member in _members.Values.Where(IsExpired).ToArray())
        {
            Remove(member, KafkaError.UnknownMemberId);
            anyExpired = true;
        }

        if (anyExpired)
        {
            Rebalance();
        }

        while (_phaseEndsMs <= _nowMs)
        {
            OnPhaseTimeout(); // the next phase may end immediately if no member is left
        }

        ScheduleNextCheck();
    }

    private bool IsExpired(ClassicMember member) => !member.IsWaiting && member.LastSeenMs + member.SessionTimeoutMs <= _nowMs;

    private bool ExpirePendingIds()
    {
        string[] expired = [.. _pendingIds.Where(g => g.Value <= _nowMs).Select(g => g.Key)];
        foreach (var id in expired)
        {
            _pendingIds.Remove(id);
        }

        return expired.Length > 0;
    }

    private void OnPhaseTimeout()
    {
        if (_inInitialDelay && _hasNewMember && _delayLeftMs > 0)
        {
            long delayMs = Math.Min(_limits.InitialDelayMs, _delayLeftMs);
            _hasNewMember = false;
            _delayLeftMs -= delayMs;
            _phaseEndsMs = _nowMs + delayMs;
        }
        else if (State == ClassicGroupState.PreparingRebalance)
        {
            CompleteJoin();
        }
        else
        {
            _phaseEndsMs = long.MaxValue;
            ClassicMember[] expired = [.. _members.Values.Where(m => !m.HasSynced)];
            foreach (ClassicMember member in expired)
            {
                Remove(member, KafkaError.UnknownMemberId);
            }

            if (expired.Length > 0)
            {
                Rebalance();
            }
        }
    }

    private void ScheduleNextCheck()
    {
        _wakeAtMs = _phaseEndsMs;
        foreach (long untilMs in _pendingIds.Values)
        {
            WakeAt(untilMs);
        }

        foreach (ClassicMember member in _members.Values.Where(m => !m.IsWaiting))
        {
            WakeAt(member.LastSeenMs + member.SessionTimeoutMs);
        }
    }
}

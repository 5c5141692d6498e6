using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>The state of a classic group; the names are Kafka's.</summary>
public enum ClassicGroupState
{
    /// <summary>It has no members.</summary>
    Empty,

    /// <summary>Waiting for all members to join. Join responses are delayed until then.</summary>
    PreparingRebalance,

    /// <summary>The members are known; waiting for the leader's assignment.</summary>
    CompletingRebalance,

    /// <summary>Every member has its assignment or can fetch it.</summary>
    Stable,
}

/// <summary>
/// The state machine of one classic-protocol group: events in, effects out; no I/O, clock, thread or logger. In a rebalance all members
/// join. Once all have, or on timeout, they receive the new generation, the leader assigns partitions, and each member syncs.
/// <para>
/// The group's record is written when a generation gets its assignments, when a static member is replaced, and when the last member leaves.
/// After a failover the machine is rebuilt from that record in the same generation, and all sessions restart with the first event. Used
/// only from its coordinator's loop.
/// </para>
/// </summary>
public sealed partial class ClassicGroupMachine
{
    private readonly string _group;
    private readonly GroupLimits _limits;
    private readonly SortedDictionary<string, ClassicMember> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ClassicMember> _instances = new(StringComparer.Ordinal);

    /// <summary>How many members support each protocol.</summary>
    private readonly Dictionary<string, int> _supporters = new(StringComparer.Ordinal);

    private int _generation;
    private int? _formerEpoch;
    private string _protocolType = "";
    private string? _protocol;
    private string? _leaderId;

    // Below: in-memory state, not persisted.

    /// <summary>Member ids issued to clients that have yet to join with them, and their deadlines.</summary>
    private readonly Dictionary<string, long> _pendingIds = new(StringComparer.Ordinal);

    private ClassicEffects _effects = new();
    private long _nowMs;
    private int _joiningCount;

    /// <summary>Restores a group from its record.</summary>
    /// <param name="groupId">The group's id, already validated.</param>
    /// <param name="limits">The limits on group size and timeouts.</param>
    /// <param name="record">
    /// The newest record. For a new group, pass one without members: it sets the initial generation. One with members and no leader is from
    /// a conversion, and makes the group rebalance with its first event.
    /// </param>
    /// <param name="formerEpoch">After a conversion, the epoch that its members know. It counts as their generation until the next.</param>
    public ClassicGroupMachine(string groupId, GroupLimits limits, GroupMetadataValue record, int? formerEpoch = null)
    {
        _formerEpoch = formerEpoch;
        _group = groupId;
        _limits = limits;
        _generation = record.Generation;
        _protocolType = record.ProtocolType;
        _protocol = record.Protocol;
        _leaderId = record.Leader;
        foreach (GroupMetadataValue.MemberMetadata member in record.Members)
        {
            AddToIndexes(ClassicMember.Of(member, record.Protocol));
        }

        State = _members.Count == 0 ? ClassicGroupState.Empty : ClassicGroupState.Stable;
    }

    /// <summary>The group's id.</summary>
    public string GroupId => _group;

    /// <summary>The state of the group.</summary>
    public ClassicGroupState State { get; private set; }

    /// <summary>Rises with each rebalance.</summary>
    public int Generation => _generation;

    /// <summary>The protocol type: "consumer", "connect" and others; "" before the first member.</summary>
    public string ProtocolType => _protocolType;

    /// <summary>Members that have joined.</summary>
    public int MembersCount => _members.Count;

    /// <summary>The ids of the members, in order.</summary>
    public IReadOnlyCollection<string> MemberIds => _members.Keys;

    /// <summary>True if no member has ever joined and none is pending.</summary>
    public bool IsUnused => _members.Count == 0 && _pendingIds.Count == 0 && _generation == 0;

    /// <summary>Generations that have begun since this coordinator took over.</summary>
    public long Rebalances { get; private set; }

    /// <summary>True for a member id that was issued to a client that has yet to join with it.</summary>
    public bool IsPending(string memberId) => _pendingIds.ContainsKey(memberId);

    /// <summary>Applies an event. Only appends to <paramref name="effects"/> and sets its wake-up time.</summary>
    /// <param name="e">The event.</param>
    /// <param name="nowMs">Monotonic time in milliseconds.</param>
    /// <param name="effects">Where the effects go.</param>
    public void Apply(ClassicEvent e, long nowMs, ClassicEffects effects)
    {
        _nowMs = nowMs;
        _effects = effects;
        Start();
        switch (e)
        {
            case ClassicEvent.Joined joined:
                Join(joined);
                break;
            case ClassicEvent.Synced synced:
                Sync(synced);
                break;
            case ClassicEvent.Heartbeat heartbeat:
                Respond(heartbeat.RequestId, OnHeartbeat(heartbeat));
                break;
            case ClassicEvent.Left left:
                Leave(left);
                break;
            case ClassicEvent.IdEvicted evicted:
                Evict(evicted.MemberId);
                break;
            case ClassicEvent.TimePassed:
                CheckTimers();
                break;
        }

        effects.WakeAtMs = _wakeAtMs == long.MaxValue ? null : _wakeAtMs;
    }

    /// <summary>
    /// Validates a commit by Kafka's rules. A non-member may commit only to an empty group. A member may commit in the current generation,
    /// except while the group waits for the leader's assignments. A commit also renews the member's session.
    /// </summary>
    public KafkaError ValidateCommit(ClassicIdentity member, int generation, long nowMs)
    {
        if (generation < 0 && _members.Count == 0)
        {
            return KafkaError.None;
        }

        KafkaError error = Find(member, out ClassicMember found);
        if (error != KafkaError.None)
        {
            return error;
        }

        if (generation != MembersGeneration)
        {
            return KafkaError.IllegalGeneration;
        }

        found.LastSeenMs = Math.Max(found.LastSeenMs, nowMs);
        return State == ClassicGroupState.CompletingRebalance ? KafkaError.RebalanceInProgress : KafkaError.None;
    }

    /// <summary>Null when the group has no members, else <see cref="ErrorCode.GroupNotEmpty"/> naming them.</summary>
    public BrokerError? RequireEmpty() => _members.Count == 0 ? null : new BrokerError(
        ErrorCode.GroupNotEmpty,
        $"group {ShownValue.Of(_group)} has {_members.Count} members of type {ShownValue.Of(_protocolType)}: {ShowMembers()}")
    {
        Metadata = new Dictionary<string, string> { ["group"] = ShownValue.Of(_group) },
    };

    /// <summary>Returns the subscribed topics; null if the protocol type is not "consumer" or a subscription is unreadable.</summary>
    public IReadOnlySet<string>? SubscribedTopics()
    {
        var topics = new HashSet<string>(StringComparer.Ordinal);
        foreach (ClassicMember member in _members.Values)
        {
            if (_protocolType != ConsumerProtocol.Type || TopicsOf(member) is not { } subscribed)
            {
                return null;
            }

            topics.UnionWith(subscribed);
        }

        return topics;
    }

    /// <summary>The group's record as it would be written now.</summary>
    /// <param name="wallClockMs">When the group entered its current state, in milliseconds since 1970-01-01.</param>
    public GroupMetadataValue RecordAt(long wallClockMs) => new()
    {
        ProtocolType = _protocolType,
        Generation = _generation,
        Protocol = _protocol,
        Leader = _leaderId,
        CurrentStateTimestamp = wallClockMs,
        Members = [.. _members.Values.Select(m => m.ToRecord(_protocol))],
    };

    /// <summary>Finds the member that sent a request. Fails if it is unknown or another member has its instance id.</summary>
    private KafkaError Find(ClassicIdentity identity, out ClassicMember member)
    {
        member = null!;
        if (identity.InstanceId is { } instanceId)
        {
            if (!_instances.TryGetValue(instanceId, out ClassicMember? holder))
            {
                return KafkaError.UnknownMemberId;
            }

            member = holder;
            return holder.Id == identity.MemberId ? KafkaError.None : KafkaError.FencedInstanceId;
        }

        if (!_members.TryGetValue(identity.MemberId, out ClassicMember? found))
        {
            return KafkaError.UnknownMemberId;
        }

        member = found;
        return KafkaError.None;
    }

    /// <summary>Adds a member to the indexes. The caller handles its timers and pending requests.</summary>
    private void AddToIndexes(ClassicMember member)
    {
        _members.Add(member.Id, member);
        if (member.InstanceId is { } instanceId)
        {
            _instances[instanceId] = member;
        }

        CountProtocols(member, 1);
    }

    /// <summary>Removes a member and fails its pending requests.</summary>
    private void Remove(ClassicMember member, KafkaError error)
    {
        FailPending(member, error);
        _members.Remove(member.Id);
        if (member.InstanceId is { } instanceId)
        {
            _instances.Remove(instanceId);
        }

        CountProtocols(member, -1);
        if (_leaderId == member.Id)
        {
            _leaderId = null;
        }
    }

    /// <summary>Fails a member's pending requests.</summary>
    private void FailPending(ClassicMember member, KafkaError error)
    {
        if (member.JoinRequest != 0)
        {
            _joiningCount--;
            Respond(member.JoinRequest, error);
        }

        if (member.SyncRequest != 0)
        {
            Respond(member.SyncRequest, error);
        }

        member.JoinRequest = 0;
        member.SyncRequest = 0;
    }

    private void CountProtocols(ClassicMember member, int delta)
    {
        foreach (string name in member.ProtocolNames)
        {
            _supporters[name] = _supporters.GetValueOrDefault(name) + delta;
            if (_supporters[name] == 0)
            {
                _supporters.Remove(name);
            }
        }
    }

    private void Respond(long requestId, KafkaError error) => _effects.Responses.Add(new ClassicResponse.Code(requestId, error));

    private IEnumerable<string>? TopicsOf(ClassicMember member) => member.Protocols.Count == 0
        ? []
        : ConsumerProtocol.SubscriptionOf(member.MetadataFor(_protocol ?? member.Protocols[0].Name))?.Topics;

    private string ShowMembers()
    {
        const int Shown = 5;
        string names = string.Join(", ", _members.Keys.Take(Shown).Select(id => ShownValue.Of(id)));
        return _members.Count > Shown ? $"{names} and {_members.Count - Shown} more" : names;
    }
}

using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The state machine of one consumer group, as in Kafka's KIP-848: events in, effects out; no I/O, clock, thread or logger. Every change of
/// members or topics bumps the group epoch, and a target assignment is computed for it. Each member then reconciles independently: it
/// revokes partitions outside its target and keeps its epoch; once a heartbeat confirms that, it moves to the target epoch and gets the
/// unowned partitions; the rest follow as others revoke them. So a partition has at most one owner, and a member that keeps its partitions
/// never pauses.
/// <para>
/// Members are sent only committed state (see <see cref="GroupEffects"/>). After a failover the same machine is rebuilt from the records,
/// and all sessions restart with the first event. Used only from its coordinator's loop.
/// </para>
/// </summary>
public sealed partial class GroupMachine
{
    private readonly string _group;
    private readonly GroupLimits _limits;
    private readonly SortedDictionary<string, GroupMember> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupMember> _instances = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupSubscription> _subscriptions = new(StringComparer.Ordinal);

    /// <summary>Each partition's current owner, which may still be revoking it.</summary>
    private readonly Dictionary<PartitionId, GroupMember> _owners = [];

    private readonly Dictionary<PartitionId, GroupMember> _targetOwners = [];

    private int _epoch;
    private int _targetEpoch;
    private long _topicsHash;
    private IReadOnlyList<GroupTopic> _knownTopics = [];

    // Below: in-memory state, not persisted.

    /// <summary>Formerly subscribed topics with partitions not yet revoked, kept so that their names can be shown.</summary>
    private IReadOnlyList<GroupTopic> _formerTopics = [];

    /// <summary>Members that the last event removed, kept in case it is rolled back.</summary>
    private readonly List<GroupMember> _dropped = [];

    private readonly Queue<GroupMember> _toReconcile = new();
    private readonly SortedDictionary<string, GroupMember> _dirty = new(StringComparer.Ordinal);
    private GroupTopics _topics = GroupTopics.Empty;
    private GroupEffects _effects = new();
    private long _nowMs;
    private bool _isStarted;
    private bool _needsNewEpoch;
    private bool _mustCheckTopics = true;

    /// <summary>Restores a group by replaying its records.</summary>
    /// <param name="groupId">The group's id, already validated.</param>
    /// <param name="limits">The limits on group size and timeouts.</param>
    /// <param name="records">This group's records, in append order; empty for a new group.</param>
    public GroupMachine(string groupId, GroupLimits limits, IEnumerable<GroupRecord> records)
    {
        _group = groupId;
        _limits = limits;
        Replay(records);
        HighestMemberEpoch = _epoch;
    }

    /// <summary>The group's id.</summary>
    public string GroupId => _group;

    /// <summary>Rises with each change of members, subscriptions or topics.</summary>
    public int Epoch => _epoch;

    /// <summary>The group epoch for which the target was computed.</summary>
    public int TargetEpoch => _targetEpoch;

    /// <summary>The filter that all members must have, or "". It is stored with the epoch.</summary>
    public string Filter { get; private set; } = "";

    /// <summary>The number of members, including those that left temporarily.</summary>
    public int MembersCount => _members.Count;

    /// <summary>The topics that members subscribe to, as they were last stored.</summary>
    public IReadOnlyList<GroupTopic> SubscribedTopics => _knownTopics;

    /// <summary>The ids of the members, in order.</summary>
    public IReadOnlyCollection<string> MemberIds => _members.Keys;

    /// <summary>Returns the member with this instance id, or null. Callers must not modify it.</summary>
    internal GroupMember? FindInstance(string instanceId) => _instances.GetValueOrDefault(instanceId);

    /// <summary>Returns a member, even one that left temporarily, or null. Callers must not modify it.</summary>
    internal GroupMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    /// <summary>
    /// True if it has only classic members, and all know the same epoch. They can then keep it for their commits until they rejoin.
    /// </summary>
    internal bool CanBecomeClassic => _members.Values.FirstOrDefault() is { Epoch: > 0 } first
        && _members.Values.All(member => member is { IsClassic: true, HasRequest: false } && member.Epoch == first.Epoch);

    /// <summary>No member, present or former, has had a higher epoch. It is not stored, so it starts at the group's epoch.</summary>
    internal int HighestMemberEpoch { get; private set; }

    /// <summary>Times that the target has changed since this coordinator took over.</summary>
    public long Rebalances { get; private set; }

    /// <summary>The state of the group.</summary>
    public GroupPhase Phase
    {
        get
        {
            if (_members.Count == 0)
            {
                return GroupPhase.Empty;
            }

            if (_epoch > _targetEpoch)
            {
                return GroupPhase.Assigning;
            }

            return _members.Values.All(IsAtTarget) ? GroupPhase.Stable : GroupPhase.Reconciling;
        }
    }

    /// <summary>Applies an event. Only appends to <paramref name="effects"/> and sets its error and wake-up time.</summary>
    /// <param name="e">The event.</param>
    /// <param name="nowMs">Monotonic time in milliseconds.</param>
    /// <param name="topics">The topics that exist. An object that was seen before is taken to be unchanged.</param>
    /// <param name="effects">Where the effects go.</param>
    public void Apply(GroupEvent e, long nowMs, GroupTopics topics, GroupEffects effects)
    {
        _nowMs = nowMs;
        _effects = effects;
        effects.Refused = null;
        _dropped.Clear();
        int appended = effects.Append.Count;
        Start();
        if (!ReferenceEquals(topics, _topics))
        {
            _topics = topics;
            _mustCheckTopics = true;
        }

        switch (e)
        {
            case GroupEvent.MemberJoined joined:
                effects.Refused = Join(joined);
                break;
            case GroupEvent.HeartbeatReceived heartbeat:
                effects.Refused = OnHeartbeat(heartbeat);
                break;
            case GroupEvent.MemberLeft left:
                effects.Refused = Leave(left);
                break;
            case GroupEvent.FilterChanged changed:
                effects.Refused = ChangeFilter(changed.Filter);
                break;
            case GroupEvent.StreamClosed closed:
                Close(closed);
                break;
            case GroupEvent.TimePassed:
                FenceExpired();
                break;
        }

        CheckTopics();
        RaiseEpoch();
        if (_epoch > _targetEpoch && (_nowMs >= _assignNotBeforeMs || _members.Count == 0))
        {
            AssignTargets();
        }

        ReconcileAll();
        Flush();
        if (effects.Append.Count > appended)
        {
            UpdateSettled(); // scans all members, so plain heartbeats skip it
        }

        if (e is GroupEvent.HeartbeatReceived { Stream: var stream, MemberId: var id } && effects.Refused is null)
        {
            AckHeartbeat(id, stream);
        }

        effects.WakeAtMs = _wakeAtMs = NextWakeMs();
    }

    /// <summary>Validates a commit's member and epoch. Call it before <see cref="ValidateCommit(string, PartitionId)"/>.</summary>
    /// <param name="memberId">The member, or "" for a commit without membership.</param>
    /// <param name="memberEpoch">The epoch in the request.</param>
    /// <returns>
    /// Null, or <see cref="ErrorCode.GroupNotEmpty"/> without a member id while there are members,
    /// <see cref="ErrorCode.UnknownMember"/>, or <see cref="ErrorCode.StaleMemberEpoch"/> for any epoch but the member's.
    /// </returns>
    public BrokerError? ValidateCommit(string memberId, int memberEpoch)
    {
        if (memberId.Length == 0)
        {
            return _members.Count == 0
                ? null
                : Error(ErrorCode.GroupNotEmpty, $"has {_members.Count} members, so that a commit needs a member id: {ShowMembers()}");
        }

        GroupMember? member = _members.GetValueOrDefault(memberId);
        if (member is null || member.HasLeftTemporarily)
        {
            return Unknown(memberId);
        }

        return memberEpoch == member.Epoch && memberEpoch > 0
            ? null
            : Error(
                ErrorCode.StaleMemberEpoch,
                $"has member {ShownValue.Of(memberId)} in epoch {member.Epoch}; the commit is of epoch {memberEpoch}",
                ("memberEpoch", Text(member.Epoch)));
    }

    /// <summary>
    /// True if an epoch is older than the member's, and the member has owned all the partitions since then. It may then still commit for
    /// them in that epoch (KIP-1251).
    /// </summary>
    public bool HasHeldSince(string memberId, int epoch, IEnumerable<PartitionId> partitions) =>
        Find(memberId) is { } member && epoch > 0 && epoch < member.Epoch && partitions.All(p => member.Recorded.EpochOf(p) <= epoch);

    /// <summary>Checks that a member owns a partition, or is still revoking it, and so may commit for it.</summary>
    /// <returns>Null, or <see cref="ErrorCode.NotAssigned"/>.</returns>
    public BrokerError? ValidateCommit(string memberId, PartitionId partition)
    {
        if (memberId.Length == 0)
        {
            return null;
        }

        GroupMember? owner = _owners.GetValueOrDefault(partition);
        if (owner is not null && owner.Id == memberId)
        {
            return null;
        }

        string held = owner is null ? "it has no owner" : $"{ShownValue.Of(owner.Id)} owns it";
        return Error(
            ErrorCode.NotAssigned, $"has not assigned {NameOf(partition.Topic)}/{partition.Index} to {ShownValue.Of(memberId)}: {held}");
    }

    /// <summary>True when a member subscribes to the topic by name or regex, whether it exists or not.</summary>
    public bool IsSubscribedTo(string topic) => _subscriptions.Values.Any(s => s.Matches(topic));

    /// <summary>Null when the group has no members, else <see cref="ErrorCode.GroupNotEmpty"/> naming them.</summary>
    public BrokerError? RequireEmpty() =>
        _members.Count == 0 ? null : Error(ErrorCode.GroupNotEmpty, $"has {_members.Count} members: {ShowMembers()}");

    /// <summary>Appends the tombstones of all the group's records. Once they are written, the machine must not be used.</summary>
    public void Delete(GroupEffects effects)
    {
        foreach (string member in _members.Keys)
        {
            AppendTombstones(member, effects);
        }

        effects.Append.Add(new GroupRecord.Tombstone(_group, 4, ""));
        effects.Append.Add(new GroupRecord.Tombstone(_group, 6, ""));
        effects.Append.Add(new GroupRecord.Tombstone(_group, 3, ""));
    }

    private BrokerError? ChangeFilter(string filter)
    {
        if (RequireEmpty() is { } error)
        {
            return error;
        }

        Filter = filter;
        _needsNewEpoch = true;
        return null;
    }

    private static string Text(int number) => number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    private bool IsAtTarget(GroupMember member) => member.Epoch == _targetEpoch && member.State == GroupMemberState.Stable;

    private BrokerError Error(ErrorCode code, string problem, params (string Key, string Value)[] more)
    {
        var metadata = new Dictionary<string, string> { ["group"] = ShownValue.Of(_group) };
        foreach ((string key, string value) in more)
        {
            metadata[key] = value;
        }

        return new BrokerError(code, $"group {ShownValue.Of(_group)} {problem}") { Metadata = metadata };
    }

    private BrokerError Unknown(string memberId) =>
        Error(ErrorCode.UnknownMember, $"has no member {ShownValue.Of(memberId)}: its session ended, or it left");

    private string ShowMembers()
    {
        const int Shown = 5;
        string names = string.Join(", ", _members.Values.Take(Shown).Select(Show));
        return _members.Count > Shown ? $"{names} and {_members.Count - Shown} more" : names;
    }

    private static string Show(GroupMember member) =>
        ShownValue.Of(member.Id) + (member.IsStatic ? $" (instance {ShownValue.Of(member.Metadata.InstanceId)})" : "");
}

using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The members of the share groups that this node coordinates, for all its listeners. They are kept in memory only: every member is
/// assigned all partitions, so a new coordinator needs nothing but their next heartbeats. Thread-safe.
/// </summary>
internal sealed class ShareMembers(TimeProvider time)
{
    private const int ChangeLockCount = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim[] _changeLocks = [.. Enumerable.Range(0, ChangeLockCount).Select(_ => new SemaphoreSlim(1))];
    private long _nextExpiryAt;

    /// <summary>Runs a change of a group's queue, after the changes of that group that are in progress.</summary>
    public async Task<BrokerError?> RunChangeAsync(string group, Func<Task<BrokerError?>> change, CancellationToken cancellation)
    {
        SemaphoreSlim changeLock = _changeLocks[(uint)group.GetHashCode(StringComparison.Ordinal) % ChangeLockCount];
        await changeLock.WaitAsync(cancellation);
        try
        {
            return await change();
        }
        finally
        {
            changeLock.Release();
        }
    }

    /// <summary>A live member, or null.</summary>
    public ShareMember? Find(string group, string member)
    {
        lock (_lock)
        {
            return FindGroup(group)?.Members.GetValueOrDefault(member);
        }
    }

    /// <summary>The live members of a group.</summary>
    public ShareGroupState StateOf(string group)
    {
        lock (_lock)
        {
            return FindGroup(group) is { } found
                ? new(found.Epoch, [.. found.Members.Values.OrderBy(m => m.Id, StringComparer.Ordinal)])
                : new(0, []);
        }
    }

    /// <summary>Adds or replaces a member, restarts its session, and returns it with its epoch.</summary>
    /// <param name="group">The group.</param>
    /// <param name="member">The member, with the epoch that it sent. One that comes from an earlier coordinator keeps that epoch.</param>
    /// <param name="sessionTimeoutMs">The time until it is removed.</param>
    /// <param name="membersMax">The limit of the group's size.</param>
    public Result<ShareMember> Store(string group, ShareMember member, int sessionTimeoutMs, int membersMax)
    {
        lock (_lock)
        {
            Group found = FindGroup(group) ?? (_groups[group] = new Group());
            ShareMember? known = found.Members.GetValueOrDefault(member.Id);
            if (known is null && found.Members.Count >= membersMax)
            {
                return new BrokerError(
                    ErrorCode.GroupFull, $"group {ShownValue.Of(group)} has {membersMax} members, the limit of Groups:MaxMembers");
            }

            bool isChanged = known is null ? member.Epoch == 0 : !known.Assignment.AsSpan().SequenceEqual(member.Assignment);
            found.Epoch = (int)Math.Min(Math.Max(found.Epoch, member.Epoch) + (isChanged ? 1L : 0), int.MaxValue);
            return found.Members[member.Id] = member with
            {
                Epoch = isChanged ? found.Epoch : (known ?? member).Epoch,
                PreviousEpoch = isChanged || known is null ? member.Epoch : known.PreviousEpoch,
                ExpiresAt = time.GetTimestamp() + (sessionTimeoutMs * time.TimestampFrequency / 1000),
            };
        }
    }

    /// <summary>Removes a member; false if it is unknown.</summary>
    public bool Remove(string group, string member)
    {
        lock (_lock)
        {
            return FindGroup(group)?.Members.Remove(member) == true;
        }
    }

    /// <summary>Removes all members of a group that was deleted, or that another node coordinates now.</summary>
    public void Forget(string group)
    {
        lock (_lock)
        {
            _groups.Remove(group);
        }
    }

    /// <summary>Also removes expired members and empty groups, at most once a second, so that no timer is needed.</summary>
    private Group? FindGroup(string group)
    {
        long now = time.GetTimestamp();
        if (now >= _nextExpiryAt)
        {
            _nextExpiryAt = now + time.TimestampFrequency;
            foreach ((string name, Group each) in _groups)
            {
                foreach (ShareMember expired in each.Members.Values.Where(member => member.ExpiresAt <= now))
                {
                    each.Members.Remove(expired.Id);
                }

                if (each.Members.Count == 0)
                {
                    _groups.Remove(name);
                }
            }
        }

        return _groups.GetValueOrDefault(group);
    }

    private sealed class Group
    {
        public int Epoch { get; set; }

        public Dictionary<string, ShareMember> Members { get; } = new(StringComparer.Ordinal);
    }
}

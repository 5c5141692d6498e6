using System.Collections.Concurrent;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Queues;

namespace LogBroker.Server.Kafka;

/// <summary>Identifies a member's share session on a node.</summary>
internal readonly record struct ShareSessionKey(string Group, string Member)
{
    private const int MemberCharsMax = 36;

    /// <summary>Returns the error message, or null if both ids are valid.</summary>
    public string? Validate() => GroupChecks.GroupId(Group)?.Message
        ?? (Member.Length is 0 or > MemberCharsMax ? $"MemberId {ShownValue.Of(Member)} must have 1 to {MemberCharsMax} characters" : null);
}

/// <summary>A share session: a worker of the queue, and the partitions that it fetches. <see cref="ShareSessions"/> changes it.</summary>
internal sealed class ShareSession(ShareSessionKey key, string user, IQueueWorker worker)
{
    /// <summary>The epoch of the request that opens a session.</summary>
    public const int OpenEpoch = 0;

    /// <summary>The epoch of the request that closes a session.</summary>
    public const int CloseEpoch = -1;

    public ShareSessionKey Key => key;

    /// <summary>The user that opened it. For other users it does not exist.</summary>
    public string User => user;

    public IQueueWorker Worker => worker;

    /// <summary>The epoch that the next request must have.</summary>
    public int NextEpoch { get; set; } = 1;

    /// <summary>The partitions to fetch. The set is replaced, never changed, so a request reads it without a lock.</summary>
    public HashSet<PartitionId> Partitions { get; set; } = [];

    /// <summary>The generation of each partition's last delivery, which fences acknowledgements from before a reset.</summary>
    public ConcurrentDictionary<PartitionId, long> Generations { get; } = new(concurrencyLevel: 1, capacity: 4);

    /// <summary>Closes the session when the connection that opened it ends.</summary>
    public CancellationTokenRegistration OnDisconnect { get; set; }
}

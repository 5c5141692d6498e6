namespace LogBroker.Coordinators;

/// <summary>
/// A Kafka ConsumerGroupHeartbeat request. A null field means "unchanged". Its value is taken from the group's records, so this also works
/// after a coordinator failover.
/// </summary>
/// <param name="Group">The group.</param>
/// <param name="Member">The member's id.</param>
/// <param name="MemberEpoch">0 to join; else the last epoch that the member received.</param>
public sealed record MemberHeartbeat(string Group, string Member, int MemberEpoch)
{
    /// <summary>The static membership id, which survives restarts.</summary>
    public string? InstanceId { get; init; }

    /// <summary>Its rack.</summary>
    public string? Rack { get; init; }

    /// <summary>Its client id.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The client's address, for display.</summary>
    public string Address { get; init; } = "";

    /// <summary>The topics subscribed to by name.</summary>
    public IReadOnlyList<string>? Topics { get; init; }

    /// <summary>Topics whose whole name matches are subscribed to as well; "" for none.</summary>
    public string? TopicRegex { get; init; }

    /// <summary>The preferred assignor.</summary>
    public string? Assignor { get; init; }

    /// <summary>How long it may take to revoke partitions, in milliseconds.</summary>
    public int? RebalanceTimeoutMs { get; init; }

    /// <summary>The group's current settings.</summary>
    public ConsumerGroupConfig Config { get; init; }

    /// <summary>All partitions that the member owns.</summary>
    public IReadOnlyList<HeldPartitions>? Held { get; init; }

    /// <summary>Filters an assignment to the topics that the member may see. It runs on the coordinator's loop.</summary>
    public Func<IReadOnlyList<GroupTopicPartitions>, IReadOnlyList<GroupTopicPartitions>> FilterVisibleTopics { get; init; } =
        topics => topics;

    /// <summary>True if the member may have missed a response, so its assignment is sent even if unchanged.</summary>
    public bool IsFull => RebalanceTimeoutMs is not null && (Topics is not null || TopicRegex is not null) && Held is not null;

    /// <summary>True if the request carries member metadata, not just liveness and owned partitions.</summary>
    internal bool HasMemberMetadata =>
        Rack is not null || Topics is not null || TopicRegex is not null || Assignor is not null || RebalanceTimeoutMs is not null;
}

/// <summary>A ConsumerGroupHeartbeat response.</summary>
/// <param name="MemberEpoch">Its epoch from now on.</param>
/// <param name="HeartbeatIntervalMs">How long to wait until the next request.</param>
/// <param name="Assignment">All that the member may see of its assignment; null if that is unchanged.</param>
public sealed record MemberHeartbeatResult(int MemberEpoch, int HeartbeatIntervalMs, IReadOnlyList<GroupTopicPartitions>? Assignment);

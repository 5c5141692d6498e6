using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// A group metadata record of <c>__consumer_offsets</c> in Kafka's layout (KIP-848). The latest record of each key wins. Keys and values
/// begin with their version, and their fields are in the files <c>Group…Key</c> and <c>ConsumerGroup…Value</c> of Kafka's messages.
/// A null value is a tombstone. Unknown tags are skipped; another version of a value is refused. Immutable.
/// </summary>
/// <param name="Group">The group's id.</param>
public abstract partial record GroupRecord(string Group)
{
    /// <summary>Key 3: the group's epoch, and a hash of the topics that its members subscribe to.</summary>
    public sealed record GroupEpochRecord(string Group, int Epoch, long TopicsHash) : GroupRecord(Group)
    {
        /// <summary>The filter that all members must have, or "".</summary>
        public string Filter { get; init; } = "";
    }

    /// <summary>Key 4: the subscribed topics, kept for their partition counts and for the names of deleted topics.</summary>
    public sealed record SubscribedTopicsRecord(string Group, IReadOnlyList<GroupTopic> Topics) : GroupRecord(Group);

    /// <summary>Key 5: a member's metadata and subscription.</summary>
    public sealed record MemberMetadataRecord(string Group, string MemberId, GroupMemberMetadata Metadata) : GroupRecord(Group);

    /// <summary>Key 6: the group epoch for which the targets were computed. Follows the targets in the same append.</summary>
    public sealed record TargetEpochRecord(string Group, int Epoch) : GroupRecord(Group);

    /// <summary>Key 7: a member's target assignment.</summary>
    public sealed record TargetAssignmentRecord(string Group, string MemberId, GroupPartitionSet Partitions) : GroupRecord(Group);

    /// <summary>Key 8: a member's current assignment.</summary>
    /// <param name="Group">The group's id.</param>
    /// <param name="MemberId">The member.</param>
    /// <param name="Epoch">Its epoch; -2 for a static member that left temporarily.</param>
    /// <param name="PreviousEpoch">The member's previous epoch.</param>
    /// <param name="State">Its reconciliation state.</param>
    /// <param name="Assigned">The partitions that it may read.</param>
    /// <param name="PendingRevocation">The partitions that it has yet to revoke.</param>
    public sealed record CurrentAssignmentRecord(
        string Group,
        string MemberId,
        int Epoch,
        int PreviousEpoch,
        GroupMemberState State,
        GroupPartitionSet Assigned,
        GroupPartitionSet PendingRevocation)
        : GroupRecord(Group)
    {
        /// <summary>Since when it has its partitions.</summary>
        public AssignmentEpochs Epochs { get; init; } = AssignmentEpochs.None;

        /// <summary>The epoch since which it owns a partition; null if it does not.</summary>
        public int? EpochOf(PartitionId partition) =>
            Assigned.Contains(partition) || PendingRevocation.Contains(partition) ? Epochs.Find(partition) ?? Epoch : null;
    }

    /// <summary>A tombstone.</summary>
    /// <param name="Group">The group's id.</param>
    /// <param name="KeyVersion">The key version of the deleted record: 3 to 8.</param>
    /// <param name="MemberId">The member, for key versions 5, 7 and 8; else "".</param>
    public sealed record Tombstone(string Group, short KeyVersion, string MemberId) : GroupRecord(Group);
}

/// <summary>The metadata that a member sent when it opened its last stream. Immutable.</summary>
/// <param name="InstanceId">Its static membership id, or "".</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="ClientId">Its client id, or "".</param>
/// <param name="Host">The client's address.</param>
/// <param name="Topics">The topics subscribed to by name, sorted and distinct.</param>
/// <param name="TopicRegex">Its regular expression, or "".</param>
/// <param name="Assignor">The preferred assignor, or "".</param>
/// <param name="SessionTimeoutMs">In milliseconds.</param>
/// <param name="RebalanceTimeoutMs">In milliseconds.</param>
public sealed record GroupMemberMetadata(
    string InstanceId,
    string Rack,
    string ClientId,
    string Host,
    IReadOnlyList<string> Topics,
    string TopicRegex,
    string Assignor,
    int SessionTimeoutMs,
    int RebalanceTimeoutMs)
{
    /// <summary>The protocol that the member uses.</summary>
    public MemberProtocol Protocol { get; init; }

    /// <summary>A classic member's metadata for each protocol that it supports; else empty.</summary>
    public ClassicProtocol[] ClassicProtocols { get; init; } = [];
}

/// <summary>An assignment protocol that a member supports, with its metadata, which is opaque except for type "consumer".</summary>
public readonly record struct ClassicProtocol(string Name, byte[] Metadata);

/// <summary>A member's reconciliation state; the numbers are Kafka's.</summary>
public enum GroupMemberState
{
    /// <summary>It owns its target assignment.</summary>
    Stable = 0,

    /// <summary>It must revoke partitions, and keeps its epoch until it has.</summary>
    Revoking = 1,

    /// <summary>It is waiting for partitions that other members have not revoked yet.</summary>
    Waiting = 2,
}

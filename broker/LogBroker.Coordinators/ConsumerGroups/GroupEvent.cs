namespace LogBroker.Coordinators;

/// <summary>
/// An input to a group machine. A stream is identified by a positive number that the coordinator never reuses. Immutable.
/// </summary>
public abstract record GroupEvent
{
    /// <summary>
    /// A member opened a stream. The member is rejected, or receives <see cref="MemberMessage.Assigned"/> no later than the next target
    /// computation. Any earlier stream of the member ends, and both sides ignore its remaining messages.
    /// </summary>
    /// <param name="Stream">The stream.</param>
    /// <param name="MemberId">As the client chose it: 1 to 64 characters of [a-zA-Z0-9_-].</param>
    /// <param name="MemberEpoch">0 to join or rejoin with no partitions; else the last epoch that it received.</param>
    public sealed record MemberJoined(long Stream, string MemberId, int MemberEpoch) : GroupEvent
    {
        /// <summary>The number of this stream among those the member has opened, from 1; 0 if the client does not number them.</summary>
        public int Attempt { get; init; }

        /// <summary>True if it is rejoining. Unlike a newly started member, it does not replace a live one with its instance id.</summary>
        public bool WasMember { get; init; }

        /// <summary>The protocol that the member uses.</summary>
        public MemberProtocol Protocol { get; init; }

        /// <summary>Member metadata that is already validated; null to validate and use the properties below.</summary>
        public GroupMemberMetadata? ValidatedMetadata { get; init; }

        /// <summary>The static membership id, which survives restarts, or "".</summary>
        public string InstanceId { get; init; } = "";

        /// <summary>Its rack, or "".</summary>
        public string Rack { get; init; } = "";

        /// <summary>Its client id, or "".</summary>
        public string ClientId { get; init; } = "";

        /// <summary>The client's address.</summary>
        public string Host { get; init; } = "";

        /// <summary>The topics subscribed to by name.</summary>
        public IReadOnlyList<string> Topics { get; init; } = [];

        /// <summary>Topics whose whole name matches are subscribed to as well; "" for none.</summary>
        public string TopicRegex { get; init; } = "";

        /// <summary>Its filter, valid and normalized, or "".</summary>
        public string Filter { get; init; } = "";

        /// <summary>The preferred assignor, or "".</summary>
        public string Assignor { get; init; } = "";

        /// <summary>In milliseconds; 0 for the default.</summary>
        public int SessionTimeoutMs { get; init; }

        /// <summary>In milliseconds; 0 for the default.</summary>
        public int RebalanceTimeoutMs { get; init; }

        /// <summary>The partitions that it owns, if it has an epoch.</summary>
        public GroupPartitionSet Held { get; init; } = GroupPartitionSet.Empty;
    }

    /// <summary>A member sent a heartbeat, optionally with its owned partitions.</summary>
    /// <param name="Stream">The stream that it came on.</param>
    /// <param name="MemberId">The member.</param>
    /// <param name="MemberEpoch">The last epoch that it received.</param>
    /// <param name="SeenAssignmentNumber">Number of the last assignment on this stream that it has acted on; 0 before the first.</param>
    /// <param name="Held">All partitions that it owns, or null if not reported.</param>
    public sealed record HeartbeatReceived(
        long Stream, string MemberId, int MemberEpoch, int SeenAssignmentNumber, GroupPartitionSet? Held) : GroupEvent
    {
        /// <summary>True to send its assignment again.</summary>
        public bool WantsAssignment { get; init; }
    }

    /// <summary>A member left. A static member that leaves temporarily keeps its assignment until its session expires.</summary>
    public sealed record MemberLeft(string MemberId, int MemberEpoch, bool IsTemporary) : GroupEvent;

    /// <summary>The filter of a group without members is set, or removed with "".</summary>
    public sealed record FilterChanged(string Filter) : GroupEvent;

    /// <summary>A stream closed. The member stays in the group until its session expires.</summary>
    public sealed record StreamClosed(long Stream, string MemberId) : GroupEvent;

    /// <summary><see cref="GroupEffects.WakeAtMs"/> was reached. Applying this event early or repeatedly is harmless.</summary>
    public sealed record TimePassed : GroupEvent;

    /// <summary>Topics were created, deleted or grown. Any other event applied with new topic metadata has the same effect.</summary>
    public sealed record TopicsChanged : GroupEvent;
}

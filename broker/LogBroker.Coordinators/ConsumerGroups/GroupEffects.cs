using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The actions that a coordinator must carry out after an event. An event's records are appended atomically and in order. Messages are sent
/// in order, once the records are committed on a majority and after the group's earlier messages. If the append fails, the coordinator
/// discards the machine. Reusable across events and groups. Not thread-safe.
/// </summary>
public sealed class GroupEffects
{
    /// <summary>The records to append.</summary>
    public List<GroupRecord> Append { get; } = [];

    /// <summary>The messages to send once the records are committed.</summary>
    public List<MemberMessage> Send { get; } = [];

    /// <summary>Set if the event was rejected. The sender's stream must be ended with this error.</summary>
    public BrokerError? Refused { get; set; }

    /// <summary>When to apply <see cref="GroupEvent.TimePassed"/> (slightly later is fine); null if no timer is pending.</summary>
    public long? WakeAtMs { get; set; }

    /// <summary>Empties it for the next event.</summary>
    public void Clear()
    {
        Append.Clear();
        Send.Clear();
        Refused = null;
        WakeAtMs = null;
    }
}

/// <summary>A message to a member on its stream. Immutable.</summary>
/// <param name="MemberId">The member.</param>
/// <param name="Stream">The stream; if it is closed, the message is dropped.</param>
public abstract record MemberMessage(string MemberId, long Stream)
{
    /// <summary>The member's full assignment from now on.</summary>
    /// <param name="MemberId">The member.</param>
    /// <param name="Stream">The stream.</param>
    /// <param name="Number">The assignment's sequence number on this stream, from 1.</param>
    /// <param name="Epoch">The member's epoch.</param>
    /// <param name="Topics">The partitions, in order of topic id.</param>
    /// <param name="HeartbeatIntervalMs">How often it is to send a heartbeat.</param>
    public sealed record Assigned(
        string MemberId, long Stream, int Number, int Epoch, IReadOnlyList<GroupTopicPartitions> Topics, int HeartbeatIntervalMs)
        : MemberMessage(MemberId, Stream)
    {
        /// <summary>True if the interval is shortened, because the member waits for partitions.</summary>
        public bool PollsFast { get; init; }

        /// <summary>The partitions as a set.</summary>
        public GroupPartitionSet Partitions =>
            GroupPartitionSet.Of(Topics.SelectMany(t => t.Partitions.Select(p => new PartitionId(t.Id, p))));
    }

    /// <summary>Acknowledges a heartbeat when nothing has changed.</summary>
    public sealed record Alive(string MemberId, long Stream, int Epoch) : MemberMessage(MemberId, Stream);

    /// <summary>The stream ends with this error; the member revokes all partitions and rejoins.</summary>
    public sealed record Fenced(string MemberId, long Stream, BrokerError Error) : MemberMessage(MemberId, Stream);

    /// <summary>The stream ends without an error: the member left.</summary>
    public sealed record Ended(string MemberId, long Stream) : MemberMessage(MemberId, Stream);
}

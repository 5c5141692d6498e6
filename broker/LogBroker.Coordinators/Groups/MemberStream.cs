using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Partitions of one topic as a member names them.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Id">Its id, or null to look it up by name.</param>
/// <param name="Partitions">The indexes.</param>
public sealed record HeldPartitions(string Topic, TopicId? Id, IReadOnlyList<int> Partitions);

/// <summary>The request that opens a member's stream. Its fields match the API; validation errors go to the sink.</summary>
/// <param name="Group">The group.</param>
/// <param name="Member">The member's id, chosen by the client.</param>
/// <param name="MemberEpoch">0 to join; else the epoch it had before its stream broke.</param>
public sealed record OpenMemberStreamRequest(string Group, string Member, int MemberEpoch)
{
    /// <summary>The number of this stream among those the member has opened, from 1; 0 if the client does not number them.</summary>
    public int Attempt { get; init; }

    /// <summary>True if it was in the group before; a newer member with its instance id may have replaced it.</summary>
    public bool WasMember { get; init; }

    /// <summary>The protocol that the member uses.</summary>
    public MemberProtocol Protocol { get; init; }

    /// <summary>Member metadata that is already validated; null to use the fields below.</summary>
    internal GroupMemberMetadata? ValidatedMetadata { get; init; }

    /// <summary>The static membership id, which survives restarts, or "".</summary>
    public string InstanceId { get; init; } = "";

    /// <summary>Its rack, or "".</summary>
    public string Rack { get; init; } = "";

    /// <summary>Its client id, or "".</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The client's address, for display.</summary>
    public string Address { get; init; } = "";

    /// <summary>The topics subscribed to by name.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Topics whose whole name matches are subscribed to as well; "" for none.</summary>
    public string TopicRegex { get; init; } = "";

    /// <summary>Its filter, normalized and allowed by <see cref="IGroups.CheckFilter"/>, or "".</summary>
    public string Filter { get; init; } = "";

    /// <summary>The preferred assignor, or "".</summary>
    public string Assignor { get; init; } = "";

    /// <summary>In milliseconds; 0 for the default.</summary>
    public int SessionTimeoutMs { get; init; }

    /// <summary>In milliseconds; 0 for the default.</summary>
    public int RebalanceTimeoutMs { get; init; }

    /// <summary>The partitions that it owns, when it reconnects with an epoch.</summary>
    public IReadOnlyList<HeldPartitions> Held { get; init; } = [];
}

/// <summary>
/// Receives a member's messages. Called on the coordinator's loop, in order, never after <see cref="Ended"/>. Must not block.
/// </summary>
public interface IMemberSink
{
    /// <summary>Delivers the member's full assignment, which is already committed on a majority.</summary>
    void Assigned(MemberMessage.Assigned assignment);

    /// <summary>Acknowledges a heartbeat when nothing has changed.</summary>
    void Alive(int memberEpoch);

    /// <summary>Ends the stream with an error, or with null if the member left.</summary>
    void Ended(BrokerError? error);
}

/// <summary>The listener's handle for a member's stream. Thread-safe; every call returns immediately.</summary>
public interface IMembership
{
    /// <summary>Reports a heartbeat.</summary>
    /// <param name="memberEpoch">The epoch of the last assignment that the member has seen.</param>
    /// <param name="seen">That assignment's sequence number on this stream; 0 before the first.</param>
    /// <param name="held">All partitions that the member owns, or null if not reported.</param>
    /// <param name="wantsAssignment">True to get the assignment again, because the part that the member may see has changed.</param>
    void Heartbeat(int memberEpoch, int seen, IReadOnlyList<HeldPartitions>? held, bool wantsAssignment = false);

    /// <summary>The stream broke or was closed; the member stays in the group until its session expires.</summary>
    void Close();
}

/// <summary>A membership that was refused before it began.</summary>
internal sealed class RefusedMembership : IMembership
{
    public static RefusedMembership Instance { get; } = new();

    public void Heartbeat(int memberEpoch, int seen, IReadOnlyList<HeldPartitions>? held, bool wantsAssignment = false)
    {
    }

    public void Close()
    {
    }
}

/// <summary>An open stream of a member. Its number and ended flag are used only from the partition's loop.</summary>
internal sealed class MemberStream(PartitionReplica replica, GroupMembers members, string group, string member, IMemberSink sink)
    : IMembership
{
    private bool _hasEnded;

    public string Group => group;

    public string Member => member;

    public IMemberSink Sink => sink;

    /// <summary>Its number at the coordinator; 0 until it is accepted.</summary>
    public long Number { get; set; }

    /// <summary>The number of the last assignment that was produced for this stream, whether or not it was sent yet.</summary>
    public int LastAssignmentNumber { get; set; }

    /// <summary>True if it can take another assignment. The stream of a classic JoinGroup takes only one.</summary>
    public bool AcceptsMore => LastAssignmentNumber == 0 || sink is not ClassicMemberAdapter.JoinSink;

    public void Heartbeat(int memberEpoch, int seen, IReadOnlyList<HeldPartitions>? held, bool wantsAssignment = false) =>
        replica.Post(() => members.OnHeartbeat(this, memberEpoch, seen, held, wantsAssignment));

    public void Close() => replica.Post(() =>
    {
        if (!_hasEnded)
        {
            _hasEnded = true;
            members.OnClosed(this);
        }
    });

    public void Send(MemberMessage message)
    {
        if (_hasEnded)
        {
            return;
        }

        switch (message)
        {
            case MemberMessage.Assigned assigned:
                sink.Assigned(assigned);
                break;
            case MemberMessage.Alive alive:
                sink.Alive(alive.Epoch);
                break;
            case MemberMessage.Fenced fenced:
                End(fenced.Error);
                break;
            case MemberMessage.Ended:
                End(null);
                break;
        }
    }

    public void End(BrokerError? error)
    {
        if (!_hasEnded)
        {
            _hasEnded = true;
            sink.Ended(error);
        }
    }
}

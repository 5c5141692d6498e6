using LogBroker.Kafka;

namespace LogBroker.Coordinators;

/// <summary>
/// An input to a classic group machine. Each request has a unique positive id and gets exactly one <see cref="ClassicResponse"/>, possibly
/// much later. Immutable.
/// </summary>
public abstract record ClassicEvent
{
    /// <summary>A member joins or rejoins.</summary>
    /// <param name="RequestId">The request id.</param>
    /// <param name="Join">The request; its group and host are already validated.</param>
    /// <param name="NewId">A never-used member id, assigned if the request has none.</param>
    public sealed record Joined(long RequestId, ClassicJoin Join, string NewId) : ClassicEvent;

    /// <summary>A SyncGroup request. The leader's carries the assignments of all members.</summary>
    public sealed record Synced(long RequestId, ClassicSync Sync) : ClassicEvent;

    /// <summary>A member sent a heartbeat.</summary>
    public sealed record Heartbeat(long RequestId, ClassicIdentity Member, int Generation) : ClassicEvent;

    /// <summary>Members leave.</summary>
    public sealed record Left(long RequestId, IReadOnlyList<ClassicIdentity> Members) : ClassicEvent;

    /// <summary>The coordinator has no memory left for a member id that was issued and not used.</summary>
    public sealed record IdEvicted(string MemberId) : ClassicEvent;

    /// <summary><see cref="ClassicEffects.WakeAtMs"/> was reached. Applying this event early or repeatedly is harmless.</summary>
    public sealed record TimePassed : ClassicEvent;
}

/// <summary>The response to a request. Immutable.</summary>
public abstract record ClassicResponse(long RequestId)
{
    /// <summary>A JoinGroup response.</summary>
    public sealed record Joined(long RequestId, ClassicJoinResponse Value) : ClassicResponse(RequestId);

    /// <summary>A SyncGroup response.</summary>
    public sealed record Synced(long RequestId, ClassicSyncResponse Value) : ClassicResponse(RequestId);

    /// <summary>A LeaveGroup response, with a code for each member.</summary>
    public sealed record Left(long RequestId, KafkaError[] Members) : ClassicResponse(RequestId);

    /// <summary>A bare error code, for heartbeats and rejected requests.</summary>
    public sealed record Code(long RequestId, KafkaError Error) : ClassicResponse(RequestId);
}

/// <summary>
/// The actions that a coordinator must carry out after an event. Responses are sent in order. If the group's record is written, they wait
/// until it is committed. Reusable across events. Not thread-safe.
/// </summary>
public sealed class ClassicEffects
{
    /// <summary>True if the group's record must be written, as <see cref="ClassicGroupMachine.RecordAt"/> returns it now.</summary>
    public bool MustWriteRecord { get; set; }

    /// <summary>The responses to send, after the record if one is written.</summary>
    public List<ClassicResponse> Responses { get; } = [];

    /// <summary>When to apply <see cref="ClassicEvent.TimePassed"/> (slightly later is fine); null if no timer is pending.</summary>
    public long? WakeAtMs { get; set; }

    /// <summary>Empties it for the next event.</summary>
    public void Clear()
    {
        Responses.Clear();
        MustWriteRecord = false;
        WakeAtMs = null;
    }
}

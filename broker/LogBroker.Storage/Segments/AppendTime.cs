namespace LogBroker.Storage;

/// <summary>How far retention may rely on the time of an append (R60 in docs/internals/replication.md).</summary>
public enum TimeCertainty
{
    /// <summary>The clock may be behind, so the records do not expire until they get another time.</summary>
    Unconfirmed,

    /// <summary>The latest time that it may be. The records expire by it until a final time replaces it.</summary>
    Provisional,

    /// <summary>The time is never lowered.</summary>
    Final,
}

/// <summary>The broker's time for an append, in milliseconds since 1970-01-01.</summary>
public readonly record struct AppendTime(long Ms, TimeCertainty Certainty)
{
    /// <summary>A final time.</summary>
    public static implicit operator AppendTime(long ms) => new(ms, TimeCertainty.Final);
}

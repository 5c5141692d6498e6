namespace LogBroker.Protocol;

/// <summary>
/// Identifies a prefix of a partition's log: the epoch of its last epoch marker and the offset after its last record. Compared
/// lexicographically, so a longer prefix is greater. An offset alone is not enough, because markers take no offset.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LogPosition(Epoch Epoch, Offset Offset) : IComparable<LogPosition>
{
    /// <summary>The position of the empty log.</summary>
    public static LogPosition Zero => default;

    /// <inheritdoc/>
    public int CompareTo(LogPosition other)
    {
        int byEpoch = Epoch.CompareTo(other.Epoch);
        return byEpoch != 0 ? byEpoch : Offset.CompareTo(other.Offset);
    }

    /// <summary>Lexicographic order.</summary>
    public static bool operator <(LogPosition a, LogPosition b) => a.CompareTo(b) < 0;

    /// <summary>Lexicographic order.</summary>
    public static bool operator >(LogPosition a, LogPosition b) => a.CompareTo(b) > 0;

    /// <summary>Lexicographic order.</summary>
    public static bool operator <=(LogPosition a, LogPosition b) => a.CompareTo(b) <= 0;

    /// <summary>Lexicographic order.</summary>
    public static bool operator >=(LogPosition a, LogPosition b) => a.CompareTo(b) >= 0;

    /// <inheritdoc/>
    public override string ToString() => $"({Epoch}, {Offset})";
}

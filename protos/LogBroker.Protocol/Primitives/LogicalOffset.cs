namespace LogBroker.Protocol;

/// <summary>
/// Special values that Kafka clients may commit instead of an offset. A committed <see cref="Latest"/> has a commit time; "nothing
/// committed", which is -1 too, has none.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogicalOffset
{
    /// <summary>The end of the partition, wherever it is when a member starts to read.</summary>
    public const long Latest = -1;

    /// <summary>The log start of the partition.</summary>
    public const long Earliest = -2;

    /// <summary>True if a commit is <see cref="Latest"/> or <see cref="Earliest"/>.</summary>
    public static bool IsCommitted(long offset, long committedAtMs) => offset is Latest or Earliest && committedAtMs > 0;
}

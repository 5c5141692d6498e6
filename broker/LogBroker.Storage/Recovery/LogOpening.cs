using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The inputs of recovery besides the files.</summary>
/// <param name="NowMs">The broker's clock; used for segments whose append times are unknown. -1 leaves them unknown.</param>
/// <param name="EpochMax">The stored epoch of the partition: no marker may be above it. Null when it is not known.</param>
public sealed record LogOpenOptions(long NowMs, Epoch? EpochMax = null)
{
    /// <summary>True if this process has just created the directory, so that no change in it can wait for a sync.</summary>
    public bool IsDirectoryNew { get; init; }

    /// <summary>True if missing first segments are damage, because another replica may have them. Else they are only reported.</summary>
    public bool RequiresStart { get; init; }

    /// <summary>True if a read or an earlier opening has found damage, so that a corrupt last entry is no torn tail.</summary>
    public bool IsDamageKnown { get; init; }

    /// <summary>What happens at a corrupt entry that no checkpoint covers.</summary>
    public CorruptEntryPolicy OnCorruptEntry { get; init; }
}

/// <summary>What recovery does at a corrupt entry above the checkpoint.</summary>
public enum CorruptEntryPolicy
{
    /// <summary>Truncates the log. Unless that is a torn tail, it first saves the bytes in <c>.cut</c> files.</summary>
    SaveAndTruncate,

    /// <summary>The same in the last segment. In an earlier one it reports damage, and changes nothing.</summary>
    TruncateOnlyLastSegment,

    /// <summary>Truncates the log and saves nothing, because a leader has the records.</summary>
    Truncate,

    /// <summary>Reports damage, and changes nothing.</summary>
    Report,
}

/// <summary>An opened log, or why it stays closed. With damage, nothing was changed on disk.</summary>
/// <param name="Log">The log, or null.</param>
/// <param name="CloseReason">Why there is no log, or null.</param>
/// <param name="Report">What recovery did.</param>
public sealed record LogOpening(PartitionLog? Log, CloseReason? CloseReason, RecoveryReport Report);

/// <summary>The findings and actions of one partition's recovery.</summary>
public sealed record RecoveryReport
{
    /// <summary>Bytes of log that were read and checked.</summary>
    public long ScannedBytes { get; init; }

    /// <summary>Bytes above the last known flush that were written again.</summary>
    public long RewrittenBytes { get; init; }

    /// <summary>Where the log was truncated and why, or null.</summary>
    public LogDamage? Truncation { get; init; }

    /// <summary>Files that preserve the truncated bytes, unless those were a torn tail.</summary>
    public IReadOnlyList<string> CutFiles { get; init; } = [];

    /// <summary>True when the log has segments but no entry in the state store.</summary>
    public bool StateWasLost { get; init; }
}

/// <summary>The initial state of a log after recovery.</summary>
internal sealed record RecoveredLog(SegmentMap Map, LogEpochs Epochs, LogBounds Bounds)
{
    /// <summary>A stored log start that <see cref="LogStartFile"/> lacks, or null.</summary>
    public EpochMarker? StartToBackUp { get; init; }

    /// <summary>See <see cref="PartitionLog.MissingBefore"/>.</summary>
    public Offset MissingBefore { get; init; }

    /// <summary>See <see cref="PartitionLog.DeletedBefore"/>.</summary>
    public Offset DeletedBefore { get; init; }

    /// <summary>See <see cref="PartitionLog.RecoveredTransactions"/>.</summary>
    public bool HasTransactions { get; init; }
}

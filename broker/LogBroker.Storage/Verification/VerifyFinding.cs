using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The severity of a verifier finding.</summary>
public enum VerifySeverity
{
    /// <summary>The broker repairs it automatically at its next start, and no acknowledged record is affected.</summary>
    Note,

    /// <summary>Bytes are missing or wrong.</summary>
    Damage,
}

/// <summary>One finding of the verifier.</summary>
/// <param name="Severity">How bad it is.</param>
/// <param name="File">The file.</param>
/// <param name="Position">The byte in it.</param>
/// <param name="Reason">What is wrong, in words.</param>
public sealed record VerifyFinding(VerifySeverity Severity, string File, long Position, string Reason)
{
    public override string ToString() => $"{File} at byte {Position}: {Reason}";
}

/// <summary>The content of one segment file, up to its last good batch.</summary>
/// <param name="Directory">Directory of the partition.</param>
/// <param name="File">The file.</param>
/// <param name="BaseOffset">The base offset in the file's name.</param>
/// <param name="NextOffset">The offset after its last record.</param>
/// <param name="Bytes">Up to the end of the last good batch.</param>
/// <param name="FileBytes">Length of the file; a segment that is written to is longer than its bytes, and sparse.</param>
/// <param name="Batches">Batches with records.</param>
/// <param name="Records">Records.</param>
/// <param name="EpochMarkers">Epoch markers, including the copy that begins the segment.</param>
/// <param name="LastEpoch">Epoch of the last marker.</param>
/// <param name="MaxTimestampMs">Largest record timestamp, -1 without records.</param>
/// <param name="Findings">What is wrong with it and its indexes.</param>
public sealed record SegmentReport(
    string Directory,
    string File,
    Offset BaseOffset,
    Offset NextOffset,
    long Bytes,
    long FileBytes,
    int Batches,
    long Records,
    int EpochMarkers,
    Epoch LastEpoch,
    long MaxTimestampMs,
    IReadOnlyList<VerifyFinding> Findings)
{
    /// <summary>The voter sets of the last epoch marker, if it has any.</summary>
    public VoterSets? LastVoters { get; init; }

    /// <summary>True if a read of the segment or of its indexes has failed.</summary>
    public bool IsUnreadable { get; init; }
}

/// <summary>One batch or epoch marker of a segment file, with memory of its own.</summary>
/// <param name="Position">The byte it begins at.</param>
/// <param name="Bytes">The whole batch, with a verified checksum.</param>
public sealed record DumpedBatch(long Position, byte[] Bytes)
{
    /// <summary>The batch.</summary>
    public RecordBatch Batch => new(Bytes);
}

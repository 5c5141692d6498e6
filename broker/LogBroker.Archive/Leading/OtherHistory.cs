using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>The objects of a partition that its log contradicts (A22 in docs/internals/archive.md).</summary>
/// <param name="Objects">In the order in which they are to be deleted: the contradiction shows until the last one is gone.</param>
public sealed record OtherHistory(IReadOnlyList<StoredObject> Objects)
{
    /// <summary>The prefix and the offset of a start marker that the objects need elsewhere, because the earlier ones stay.</summary>
    public (string Prefix, Offset Offset)? Start { get; init; }

    /// <summary>An object that begins with records of both histories, and the offset from which the local log has them.</summary>
    public (ArchiveObject Object, Offset LocalStart)? Shared { get; init; }
}

/// <summary>The store has records of a partition that its log lacks, or has differently. Only an operator resolves that.</summary>
internal sealed class OtherHistoryException(string prefix, string mismatch) : ArchiveException(
    $"the objects below {prefix} are of another history than the log: {mismatch}. Nothing is uploaded or deleted until you run "
    + "`logbroker archive resolve`, which keeps both");

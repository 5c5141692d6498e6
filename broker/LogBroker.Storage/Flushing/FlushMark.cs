using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The position up to which a flush made one log durable. Void if the log was truncated meanwhile.</summary>
/// <param name="Position">The appended position when its sync began.</param>
/// <param name="Truncations">The log's truncation count at that time.</param>
/// <param name="TailBase">Base offset of the segment that the position lies in.</param>
/// <param name="TailBytes">The position as a byte offset in that segment.</param>
public readonly record struct FlushMark(LogPosition Position, int Truncations, Offset TailBase, long TailBytes);

/// <summary>Called on a flush lane's thread. It must hand the mark to the log's writer and return.</summary>
public interface IFlushListener
{
    /// <summary>Everything up to the mark is durable. The log's writer must now call <see cref="PartitionLog.CompleteFlush"/>.</summary>
    void Flushed(PartitionLog log, FlushMark mark);
}

/// <summary>The bytes at the end of a log that are not durable yet, perhaps none, and the mark that the log reaches with them.</summary>
internal readonly record struct UnsyncedRange(SegmentFile File, int Position, int Length, FlushMark Mark);

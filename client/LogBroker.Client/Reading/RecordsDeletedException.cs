using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Retention or a trim has deleted records before the reader got to them. A read continues with a new call from
/// <see cref="NextOffset"/>. A group's consumer has moved there and committed that, and its next enumeration continues.
/// <see cref="ReadOptions.AllowGaps"/> skips such records without an exception.
/// </summary>
public sealed class RecordsDeletedException : LogBrokerException
{
    internal RecordsDeletedException(TopicPartition partition, long firstOffset, long nextOffset, string wayOut, Exception? cause = null)
        : base(
            ErrorCode.OffsetOutOfRange,
            $"offsets {firstOffset} to {nextOffset - 1} of {partition} were deleted before they were read; {wayOut}",
            cause)
    {
        Topic = partition.Topic;
        Partition = partition.Partition;
        FirstOffset = firstOffset;
        NextOffset = nextOffset;
    }

    /// <summary>For a start that the broker has rejected. It keeps the broker's message and details.</summary>
    internal RecordsDeletedException(LogBrokerException rejection, long firstOffset, long nextOffset)
        : base(ErrorCode.OffsetOutOfRange, rejection.Message, rejection.InnerException)
    {
        Topic = rejection.Topic;
        Partition = rejection.Partition;
        Endpoint = rejection.Endpoint;
        Details = rejection.Details;
        FirstOffset = firstOffset;
        NextOffset = nextOffset;
    }

    /// <summary>The first offset that was missed.</summary>
    public long FirstOffset { get; }

    /// <summary>The offset after the last one that was missed, where reading can continue.</summary>
    public long NextOffset { get; }

    internal static RecordsDeletedException OfRead(TopicPartition partition, long firstOffset, long nextOffset) =>
        new(partition, firstOffset, nextOffset, $"continue at offset {nextOffset}");
}

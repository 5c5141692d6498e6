using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Replaces batches that compaction has emptied. Some clients refetch the same offset forever if a response has no records, and
/// applications that read to the log end must be able to reach it. Every client counts a control batch as a record. kafka-go and
/// kafka-python also pass it to the application, which is why compaction keeps the last record of a log.
/// </summary>
internal static class EmptyBatchPlaceholder
{
    /// <summary>A control batch for the offsets of a slice without records.</summary>
    public static KafkaRecords Of(LogSlice emptied)
    {
        Span<byte> last = stackalloc byte[EmptyBatch.Bytes];
        emptied.CopyTo(emptied.Length - last.Length, last);
        Epoch epoch = new RecordBatch(last).LeaderEpoch;
        Offset from = Offset.Max(emptied.BaseOffset, emptied.NextOffset - EmptyBatch.SpanMax);
        return new KafkaRecords(new ReadOnlySequence<byte>(ControlBatch.CommitOfNothing(epoch, from, emptied.NextOffset)));
    }
}

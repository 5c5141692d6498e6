using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Applies a topic's compression.type to produced batches, and recognises retries of batches that it has changed.</summary>
internal static class Recompression
{
    /// <summary>
    /// Replaces a valid batch by one with the topic's codec. A batch that would exceed a limit stays as it is: it may be the retry of a
    /// batch that was written before the setting changed, and must not be rejected. Any thread.
    /// </summary>
    public static bool TryApply(TopicInfo topic, ref BatchBuffer batch)
    {
        var sent = new RecordBatch(batch.Span);
        if (!topic.IsRecompressionEnabled || topic.Config.Compression is not { } codec || codec == sent.Codec)
        {
            return false;
        }

        using var memory = new RecordMemory();
        if (!BatchRecompressor.TryConvert(sent, codec, topic.Config.CompressionLevel, memory, out ReadOnlyMemory<byte> converted)
            || converted.Length > topic.Config.AppendBytesMax)
        {
            return false;
        }

        batch.Return();
        batch = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(converted));
        return true;
    }

    /// <summary>
    /// True when a batch is a retry although its size or checksum differs from the stored batch with the same sequences. Followers take
    /// size and checksum from the log, so a new leader knows only those of the recompressed batch. On the partition's loop.
    /// </summary>
    public static bool ExplainsMismatch(ReplicaContext replica, BatchBuffer sent, in SequenceVerdict stored)
    {
        if (replica.Topic.IsRecompressionEnabled)
        {
            return true;
        }

        // A new leader can have a recompressed batch before it has the metadata record that enabled recompression.
        if (sent.Length == 0 || stored.NextOffset > replica.Log.Bounds.End
            || replica.Log.Read(stored.BaseOffset, stored.NextOffset, Limits.BatchBytesMax) is not { IsOk: true } read)
        {
            return false;
        }

        using LogSlice slice = read.Value;
        var bytes = new byte[slice.Length];
        slice.CopyTo(0, bytes);
        return bytes.Length >= BatchHeader.Bytes && BatchHeader.ReadTotalBytes(bytes) == bytes.Length
            && BatchRecompressor.IsConversionOf(new RecordBatch(bytes), new RecordBatch(sent.Span));
    }
}

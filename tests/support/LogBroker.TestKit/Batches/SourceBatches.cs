using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>Batches as a mirror fetches them from Kafka: in epoch 57, of producer 0. Keys are kOFFSET, and values vOFFSET.</summary>
public static class SourceBatches
{
    /// <summary>A value for mirror.source.</summary>
    public const string Source = "cluster/topic";

    /// <summary>An offset that does not fit into 32 bits.</summary>
    public const long Far = 5_000_000_000;

    /// <summary>Consecutive records of a committed transaction.</summary>
    public static byte[] At(long offset, int records, CompressionCodec codec = CompressionCodec.None, long timestampMs = 1_000) =>
        Build([.. Enumerable.Range(0, records).Select(i => offset + i)], offset, codec, timestampMs);

    /// <summary>The records that compaction has left of a batch with at most 64 offsets. It has a delete horizon.</summary>
    public static byte[] Compacted(long first, long last, params long[] kept)
    {
        const int OffsetDeltaAt = 3; // after three fields of one byte
        byte[] batch = Build(kept, first, CompressionCodec.None, 1_000);
        int at = BatchHeader.Bytes;
        foreach (long offset in kept)
        {
            batch[at + OffsetDeltaAt] = (byte)(2 * (offset - first));
            at += 1 + (batch[at] / 2);
        }

        batch[BatchHeader.AttributesAt + 1] |= BatchHeader.DeleteHorizonBit;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchHeader.LastOffsetDeltaAt), (int)(last - first));
        BatchHeader.StampCrc(batch);
        return batch;
    }

    /// <summary>A commit marker.</summary>
    public static byte[] Marker(long offset)
    {
        var marker = new byte[TransactionMarker.Bytes];
        TransactionMarker.Write(marker, new ProducerId(0), 0, 0, commits: true, 1_000);
        BatchHeader.StampBaseOffset(marker, new Offset(offset));
        return marker;
    }

    private static byte[] Build(long[] offsets, long first, CompressionCodec codec, long timestampMs)
    {
        byte[] batch = TestBatches.Keyed([.. offsets.Select(offset => ($"k{offset}", (string?)$"v{offset}"))], timestampMs, codec);
        BatchHeader.StampBaseOffset(batch, new Offset(first));
        BatchHeader.StampLeaderEpoch(batch, new Epoch(57));
        BatchHeader.StampProducer(batch, new ProducerId(0), producerEpoch: 3, baseSequence: 9);
        BatchHeader.StampTransactional(batch, isTransactional: true);
        return batch;
    }
}

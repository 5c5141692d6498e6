using System.Buffers.Binary;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Builds valid and malformed record batches.</summary>
internal static class Batches
{
    private const int GzipSystemAt = 9;
    private const byte GzipUnix = 3;

    /// <summary>A batch of numbered records, one millisecond apart, starting at the scenario's base timestamp.</summary>
    public static byte[] Of(
        Scenario scenario, int records, int firstMs = 0, CompressionCodec codec = CompressionCodec.None, bool hasKeys = true,
        int valueBytes = 10)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, codec);
        for (int i = 0; i < records; i++)
        {
            byte[]? key = hasKeys ? Encoding.UTF8.GetBytes($"key {i}") : null;
            Invariant.Require(builder.TryAppend(scenario.BaseMs + firstMs + i, key, Encoding.UTF8.GetBytes(new string('v', valueBytes))));
        }

        // Gzip's header names the operating system, and the recorded responses have checksums of the bytes that Linux makes.
        byte[] batch = builder.Finish().ToArray();
        return codec == CompressionCodec.Gzip ? Changed(batch, b => b[BatchHeader.Bytes + GzipSystemAt] = GzipUnix) : batch;
    }

    /// <summary>A batch of an idempotent producer.</summary>
    public static byte[] OfProducer(Scenario scenario, long producer, short epoch, int sequence, int records = 2)
    {
        byte[] batch = Of(scenario, records);
        BatchHeader.StampProducer(batch, new ProducerId(producer), epoch, sequence);
        BatchHeader.StampCrc(batch);
        return batch;
    }

    /// <summary>A batch with one byte of its header changed, and the right checksum.</summary>
    public static byte[] With8(byte[] batch, int at, byte value) => Changed(batch, b => b[at] = value);

    /// <summary>A batch with two bytes of its header changed, and the right checksum.</summary>
    public static byte[] With16(byte[] batch, int at, short value) =>
        Changed(batch, b => BinaryPrimitives.WriteInt16BigEndian(b.AsSpan(at), value));

    /// <summary>A batch with four bytes of its header changed, and the right checksum.</summary>
    public static byte[] With32(byte[] batch, int at, int value) =>
        Changed(batch, b => BinaryPrimitives.WriteInt32BigEndian(b.AsSpan(at), value));

    /// <summary>A batch with eight bytes of its header changed, and the right checksum.</summary>
    public static byte[] With64(byte[] batch, int at, long value) =>
        Changed(batch, b => BinaryPrimitives.WriteInt64BigEndian(b.AsSpan(at), value));

    private static byte[] Changed(byte[] batch, Action<byte[]> change)
    {
        byte[] changed = [.. batch];
        change(changed);
        BatchHeader.StampCrc(changed);
        return changed;
    }
}

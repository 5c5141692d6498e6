using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Batches of records with keys; a null value is a tombstone.</summary>
internal static class Keyed
{
    public static byte[] Of(params (string Key, string? Value)[] records) => Build(CompressionCodec.None, 1_000, records, -1);

    public static byte[] Gzip(params (string Key, string? Value)[] records) => Build(CompressionCodec.Gzip, 1_000, records, -1);

    public static byte[] At(long timestampMs, params (string Key, string? Value)[] records) =>
        Build(CompressionCodec.None, timestampMs, records, -1);

    /// <summary>A batch of producer 7, epoch 0.</summary>
    public static byte[] Numbered(int sequence, params (string Key, string? Value)[] records) =>
        Build(CompressionCodec.None, 1_000, records, sequence);

    private static byte[] Build(CompressionCodec codec, long timestampMs, (string Key, string? Value)[] records, int sequence)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, codec);
        foreach ((string key, string? value) in records)
        {
            OptionalBytes bytes = value is null ? OptionalBytes.Null : (ReadOnlySpan<byte>)Encoding.UTF8.GetBytes(value);
            Assert.True(builder.TryAppend(timestampMs, (ReadOnlySpan<byte>)Encoding.UTF8.GetBytes(key), bytes));
        }

        return sequence < 0 ? builder.Finish().ToArray() : builder.Finish(new ProducerId(7), 0, sequence).ToArray();
    }
}

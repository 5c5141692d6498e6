using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>Describes the part of a log that an index file was built from (I10). It is all that a node keeps of a file in memory.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The first offset.</param>
/// <param name="Until">The offset after the last one.</param>
/// <param name="LastEpoch">The leader epoch of the last offset.</param>
/// <param name="LastBatchCrc">The checksum of the batch that holds the last offset.</param>
/// <param name="WordsVersion">See <see cref="IRecordWords.Version"/>.</param>
/// <param name="LogBytes">The stored size of the indexed batches.</param>
/// <param name="IsFinal">False for a small file that will be merged with its neighbours.</param>
internal sealed record IndexHeader(
    PartitionId Partition, Offset From, Offset Until, Epoch LastEpoch, uint LastBatchCrc, int WordsVersion, long LogBytes, bool IsFinal)
{
    public const string Extension = ".words";

    public string FileName => string.Create(CultureInfo.InvariantCulture, $"{From.Value:D20}-{Until.Value:D20}{Extension}");

    public static IndexHeader Read(BinaryReader reader) => new(
        new PartitionId(new TopicId(new Guid(reader.ReadBytes(16))), reader.ReadInt32()),
        new Offset(reader.ReadInt64()),
        new Offset(reader.ReadInt64()),
        new Epoch(reader.ReadInt32()),
        reader.ReadUInt32(),
        reader.ReadInt32(),
        reader.ReadInt64(),
        reader.ReadBoolean());

    public void Write(BinaryWriter writer)
    {
        writer.Write(Partition.Topic.Value.ToByteArray());
        writer.Write(Partition.Index);
        writer.Write(From.Value);
        writer.Write(Until.Value);
        writer.Write(LastEpoch.Value);
        writer.Write(LastBatchCrc);
        writer.Write(WordsVersion);
        writer.Write(LogBytes);
        writer.Write(IsFinal);
    }
}

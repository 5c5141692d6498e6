using System.Buffers.Binary;
using System.Globalization;
using LogBroker.Export.Stores;
using ParquetSharp;

namespace LogBroker.Export.Files;

/// <summary>What a file says about itself in the key-value metadata of Parquet's footer.</summary>
/// <param name="Topic">The topic that it was exported from.</param>
/// <param name="End">The offset at which the partition's next file starts.</param>
internal sealed record FileFooter(ExportedTopic Topic, long End)
{
    private const string TopicKey = "logbroker.topic";
    private const string TopicIdKey = "logbroker.topic.id";
    private const string EndKey = "logbroker.end.offset";

    /// <summary>A file ends with its footer, the footer's length, and the four bytes that it also begins with.</summary>
    private const int TrailerBytes = 8;

    private static ReadOnlySpan<byte> Magic => "PAR1"u8;

    /// <summary>Returns null if the file is not a whole file of an export.</summary>
    public static async Task<FileFooter?> ReadAsync(IExportStore store, string name, long fileBytes, CancellationToken ct)
    {
        if (fileBytes <= Magic.Length + TrailerBytes)
        {
            return null;
        }

        byte[] trailer = await store.ReadAsync(name, fileBytes - TrailerBytes, TrailerBytes, ct);
        int footerBytes = trailer.AsSpan().EndsWith(Magic) ? BinaryPrimitives.ReadInt32LittleEndian(trailer) : 0;
        if (footerBytes <= 0 || footerBytes > fileBytes - Magic.Length - TrailerBytes)
        {
            return null;
        }

        byte[] footer = await store.ReadAsync(name, fileBytes - TrailerBytes - footerBytes, footerBytes, ct);
        return Parse([.. Magic, .. footer, .. trailer]);
    }

    public Dictionary<string, string> ToMetadata() => new()
    {
        [TopicKey] = Topic.Name,
        [TopicIdKey] = Topic.Id,
        [EndKey] = End.ToString(CultureInfo.InvariantCulture),
    };

    private static FileFooter? Parse(byte[] fileWithoutRows)
    {
        try
        {
            using var reader = new ParquetFileReader(new MemoryStream(fileWithoutRows));
            IReadOnlyDictionary<string, string> metadata = reader.FileMetaData.KeyValueMetadata;
            return metadata.TryGetValue(TopicKey, out string? topic)
                && metadata.TryGetValue(TopicIdKey, out string? topicId)
                && long.TryParse(metadata.GetValueOrDefault(EndKey), CultureInfo.InvariantCulture, out long end)
                    ? new FileFooter(new ExportedTopic(topic, topicId), end)
                    : null;
        }
        catch (ParquetException)
        {
            return null;
        }
    }
}

using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace LogBroker.Client;

/// <summary>
/// The offsets after a committed one whose records are finished. They are kept in the commit's metadata:
/// <code>
///   finished-v1:TOPIC-ID[-HASH-OF-FILTER]:COMMITTED-OFFSET:BASE64
/// </code>
/// The last part is deflated varints: the leader epoch, then for each range its distance from the previous one and its length. Any other
/// commit replaces the metadata, and a copy of it is ignored at another offset, topic id or filter. Immutable.
/// </summary>
/// <param name="LeaderEpoch">No finished record has a later epoch. One that has was written after the log lost its end.</param>
/// <param name="Ranges">In order, and without overlaps.</param>
internal sealed record FinishedOffsets(int LeaderEpoch, (long First, long End)[] Ranges)
{
    /// <summary>The broker's limit, and Kafka's default.</summary>
    private const int MetadataBytesMax = 4096;

    public static FinishedOffsets None { get; } = new(0, []);

    /// <summary>Names the records that a list is about. Those that a filter has left out count as finished only under it.</summary>
    public static string SourceOf(string topicId, string? filter) => string.IsNullOrEmpty(filter)
        ? topicId
        : $"{topicId}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(filter)), 0, 8)}";

    /// <summary>Returns <see cref="None"/> for any other metadata.</summary>
    public static FinishedOffsets Parse(string metadata, string source, long committed)
    {
        string prefix = PrefixOf(source, committed);
        if (!metadata.StartsWith(prefix, StringComparison.Ordinal))
        {
            return None;
        }

        try
        {
            var bytes = new MemoryStream();
            using var packed = new ZLibStream(
                new MemoryStream(Convert.FromBase64String(metadata[prefix.Length..])), CompressionMode.Decompress);
            packed.CopyTo(bytes);
            bytes.Position = 0;
            using var reader = new BinaryReader(bytes);
            int epoch = reader.Read7BitEncodedInt();
            var ranges = new List<(long, long)>();
            for (long end = committed; bytes.Position < bytes.Length;)
            {
                long first = end + reader.Read7BitEncodedInt64();
                end = first + reader.Read7BitEncodedInt64();
                ranges.Add((first, end));
            }

            return new FinishedOffsets(epoch, [.. ranges]);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or IOException)
        {
            return None;
        }
    }

    public bool Contains(long offset)
    {
        int after = ~Ranges.AsSpan().BinarySearch((offset, long.MaxValue));
        return after > 0 && offset < Ranges[after - 1].End;
    }

    /// <summary>The parts of the ranges from an offset on.</summary>
    public IEnumerable<(long First, long End)> From(long offset) =>
        Ranges.Where(range => range.End > offset).Select(range => (Math.Max(range.First, offset), range.End));

    /// <summary>Leaves out the last ranges if they do not fit. Their records are then delivered again.</summary>
    public string ToMetadata(string source, long committed)
    {
        (long First, long End)[] ranges = [.. From(committed)];
        for (int count = ranges.Length; count > 0; count = count * 3 / 4)
        {
            string metadata = PrefixOf(source, committed) + Encode(ranges.AsSpan(0, count), committed);
            if (metadata.Length <= MetadataBytesMax)
            {
                return metadata;
            }
        }

        return "";
    }

    private static string PrefixOf(string source, long committed) =>
        string.Create(CultureInfo.InvariantCulture, $"finished-v1:{source}:{committed}:");

    private string Encode(ReadOnlySpan<(long First, long End)> ranges, long previousEnd)
    {
        var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(new BufferedStream(new ZLibStream(bytes, CompressionLevel.Optimal))))
        {
            writer.Write7BitEncodedInt(LeaderEpoch);
            foreach ((long first, long end) in ranges)
            {
                writer.Write7BitEncodedInt64(first - previousEnd);
                writer.Write7BitEncodedInt64(end - first);
                previousEnd = end;
            }
        }

        return Convert.ToBase64String(bytes.ToArray());
    }
}

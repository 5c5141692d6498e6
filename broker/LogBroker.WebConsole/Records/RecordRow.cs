using System.Buffers;
using System.Text.Unicode;
using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>A record in a list. It is small, however large the record is.</summary>
internal sealed record RecordRow(int Partition, long Offset, long Time, Preview? Key, Preview? Value)
{
    public static RecordRow Of(in ConsumedRecord record) => new(
        record.Partition,
        record.Offset,
        record.TimestampMs,
        record.Key is { } key ? Preview.Of(key.Span) : null,
        record.Value is { } value ? Preview.Of(value.Span) : null);
}

/// <summary>The beginning of a key or a value.</summary>
/// <param name="Text">As text, or as hex digits.</param>
/// <param name="IsHex">True when the bytes are not text.</param>
/// <param name="Bytes">The full size.</param>
internal sealed record Preview(string Text, bool IsHex, int Bytes)
{
    private const int TextBytesMax = 400;
    private const int HexBytesMax = 64;

    public static Preview Of(ReadOnlySpan<byte> bytes)
    {
        Span<char> text = stackalloc char[TextBytesMax];
        ReadOnlySpan<byte> front = bytes[..Math.Min(bytes.Length, TextBytesMax)];
        OperationStatus status = Utf8.ToUtf16(
            front, text, out _, out int length, replaceInvalidSequences: false, isFinalBlock: front.Length == bytes.Length);

        // Small numbers in binary are well-formed UTF-8 too.
        return status == OperationStatus.InvalidData || front.ContainsAnyInRange((byte)0, (byte)8)
            ? new Preview(Convert.ToHexStringLower(front[..Math.Min(front.Length, HexBytesMax)]), IsHex: true, bytes.Length)
            : new Preview(new string(text[..length]), IsHex: false, bytes.Length);
    }
}

using System.Buffers;
using System.Text.Unicode;

namespace LogBroker.WebConsole;

/// <summary>A record in a list. It is small, however large the record is.</summary>
internal sealed record RecordRow(int Partition, long Offset, long Time, Preview? Key, Preview? Value)
{
    /// <summary>The text in each of the list's columns; null where the record lacks the field.</summary>
    public string?[] Cells { get; init; } = [];

    /// <summary>The fields that no earlier row of the response has. The page offers them as columns.</summary>
    public string[] NewFields { get; init; } = [];

    /// <summary>The field that has the searched word, if the previews and cells lack it.</summary>
    public FoundField? Found { get; init; }

    /// <summary>The reason, if the record is a dead letter.</summary>
    public string? Failure { get; init; }
}

/// <summary>A field, and its text around a searched word.</summary>
internal sealed record FoundField(string Name, string Text);

/// <summary>The beginning of a key or a value.</summary>
/// <param name="Text">As text, or as hex digits.</param>
/// <param name="IsHex">True when the bytes are not text.</param>
/// <param name="Bytes">The full size in the log.</param>
internal sealed record Preview(string Text, bool IsHex, int Bytes)
{
    private const int TextBytesMax = 400;
    private const int HexBytesMax = 64;

    /// <summary>Set for a key whose text is a number or UUID that is stored in binary.</summary>
    public KeyType? Type { get; init; }

    /// <summary>Previews a key or value, which is shown either as it is stored, or decoded.</summary>
    public static Preview? OfDecoded(ReadOnlyMemory<byte>? stored, ReadOnlyMemory<byte>? shown) =>
        stored is { } bytes ? Of(shown.GetValueOrDefault().Span) with { Bytes = bytes.Length } : null;

    public static Preview Of(ReadOnlySpan<byte> bytes, bool asHex = false)
    {
        Span<char> text = stackalloc char[TextBytesMax];
        ReadOnlySpan<byte> front = bytes[..Math.Min(bytes.Length, TextBytesMax)];
        OperationStatus status = Utf8.ToUtf16(
            front, text, out _, out int length, replaceInvalidSequences: false, isFinalBlock: front.Length == bytes.Length);

        // Small numbers in binary are well-formed UTF-8 too.
        return asHex || status == OperationStatus.InvalidData || front.ContainsAnyInRange((byte)0, (byte)8)
            ? new Preview(Convert.ToHexStringLower(front[..Math.Min(front.Length, HexBytesMax)]), IsHex: true, bytes.Length)
            : new Preview(new string(text[..length]), IsHex: false, bytes.Length);
    }
}

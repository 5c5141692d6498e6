using System.Buffers;

namespace LogBroker.Server.Search;

/// <summary>A key, value or header in the form from which words are cut: JSON escapes resolved (I3), and in upper case (I2).</summary>
internal readonly ref struct NormalizedText
{
    private readonly byte[] _buffer;

    /// <param name="bytes">The text.</param>
    /// <param name="asDisplayed">True to blank terminal codes and compose accents, as for words. Text and <c>=</c> are literal.</param>
    public NormalizedText(ReadOnlySpan<byte> bytes, bool asDisplayed)
    {
        int upperBytes = UpperCase.BytesMax(bytes.Length);
        _buffer = ArrayPool<byte>.Shared.Rent(upperBytes + bytes.Length);
        Span<byte> scratch = _buffer.AsSpan(upperBytes);
        ReadOnlySpan<byte> text = bytes.Contains((byte)'\\') ? JsonEscapes.Unescape(bytes, scratch) : bytes;
        IsLiteral = !asDisplayed || (!text.Contains(TerminalCodes.Escape) && Composition.IndexOfMark(text) < 0);
        if (!IsLiteral)
        {
            text.CopyTo(scratch);
            TerminalCodes.Blank(scratch[..text.Length]);
            text = Composition.Apply(scratch[..text.Length]);
        }

        Bytes = UpperCase.Of(text, _buffer.AsSpan(0, upperBytes));
    }

    /// <summary>False if terminal codes or accents may have been changed.</summary>
    public bool IsLiteral { get; }

    /// <summary>Valid until disposal.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
}

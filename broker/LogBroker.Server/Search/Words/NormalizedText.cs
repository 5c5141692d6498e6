using System.Buffers;

namespace LogBroker.Server;

/// <summary>A key, value or header in the form from which words are cut: JSON escapes resolved (I3), and in upper case (I2).</summary>
internal readonly ref struct NormalizedText
{
    private readonly byte[] _buffer;

    public NormalizedText(ReadOnlySpan<byte> bytes)
    {
        int upperBytes = UpperCase.BytesMax(bytes.Length);
        bool hasEscapes = bytes.Contains((byte)'\\');
        _buffer = ArrayPool<byte>.Shared.Rent(upperBytes + (hasEscapes ? bytes.Length : 0));
        Bytes = UpperCase.Of(hasEscapes ? JsonEscapes.Unescape(bytes, _buffer.AsSpan(upperBytes)) : bytes, _buffer.AsSpan(0, upperBytes));
    }

    /// <summary>Valid until disposal.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
}

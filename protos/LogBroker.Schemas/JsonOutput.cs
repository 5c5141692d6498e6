using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace LogBroker.Schemas;

/// <summary>
/// The JSON of one decoded record. It is written into the destination's free space, or into a pooled array if that is too small,
/// and the destination advances only when the record is complete. Past the limit, writes do nothing (G18). The output of a
/// check only counts its bytes, and collects the path to a fault.
/// </summary>
internal ref struct JsonOutput
{
    private const int NumberBytesMax = 40;

    private static readonly SearchValues<byte> Plain =
        SearchValues.Create([.. Enumerable.Range(' ', 0x7f - ' ').Where(c => c is not ('"' or '\\')).Select(c => (byte)c)]);

    private static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(c => (byte)c), (byte)'"', (byte)'\\', 0x7f]);

    private readonly IBufferWriter<byte>? _destination;
    private Span<byte> _buffer;
    private byte[]? _pooled;
    private int _length;
    private int _countedBytes;

    public JsonOutput(IBufferWriter<byte> destination, int payloadBytes)
    {
        _destination = destination;
        BytesMax = SchemaLimits.DecodedBytesMaxOf(payloadBytes);
        _buffer = destination.GetSpan(256);
        _buffer = _buffer[..Math.Min(_buffer.Length, BytesMax)];
    }

    /// <summary>Creates the output of a check.</summary>
    public JsonOutput(int payloadBytes) => BytesMax = SchemaLimits.DecodedBytesMaxOf(payloadBytes);

    public int BytesMax { get; }

    public bool IsFull { get; private set; }

    /// <summary>True if the payload has Protobuf fields that its schema lacks.</summary>
    public bool HasUnknownFields { get; set; }

    public readonly bool IsCheck => _destination is null;

    /// <summary>The path to the value at which a check has failed, such as <c>.lines[2].sku</c>; null for the record itself.</summary>
    public string? FaultPath { get; private set; }

    /// <summary>Returns a name in quotes.</summary>
    public static byte[] Quote(string name) =>
        [(byte)'"', .. JsonEncodedText.Encode(name, JsonInput.Compact.Encoder).EncodedUtf8Bytes, (byte)'"'];

    /// <summary>Hands the JSON to the destination unless decoding failed. Returns the reason for a failure.</summary>
    public string? Finish(string? failure)
    {
        if (IsFull)
        {
            failure = SchemaLimits.TooLarge;
        }

        if (_destination is null)
        {
            return failure;
        }

        if (_pooled is null)
        {
            _destination.Advance(failure is null ? _length : 0);
            return failure;
        }

        _destination.Write(_buffer[..(failure is null ? _length : 0)]);
        ArrayPool<byte>.Shared.Return(_pooled);
        _pooled = null;
        return failure;
    }

    /// <summary>Passes a failure on from a field to its record.</summary>
    public string FailIn(string field, string failure)
    {
        if (IsCheck)
        {
            FaultPath = $".{MessageText.Short(field)}{FaultPath}";
        }

        return failure;
    }

    /// <summary>Passes a failure on from an item to its array or map.</summary>
    public string FailAt(long index, string failure)
    {
        if (IsCheck)
        {
            FaultPath = $"[{index}]{FaultPath}";
        }

        return failure;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(char ascii)
    {
        if (Reserve(1))
        {
            _buffer[_length++] = (byte)ascii;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(scoped ReadOnlySpan<byte> json)
    {
        if (Reserve(json.Length))
        {
            json.CopyTo(_buffer[_length..]);
            _length += json.Length;
        }
    }

    /// <summary>Closes an object or array whose members each end with a comma.</summary>
    public void Close(char bracket)
    {
        if (_length > 0 && _buffer[_length - 1] == ',')
        {
            _length--;
        }

        Write(bracket);
    }

    public void WriteBoolean(bool value) => Write(value ? "true"u8 : "false"u8);

    public void WriteFormatted<T>(T value, string? format = null)
        where T : IUtf8SpanFormattable
    {
        if (Reserve(NumberBytesMax))
        {
            value.TryFormat(_buffer[_length..], out int written, format, CultureInfo.InvariantCulture);
            _length += written;
        }
    }

    /// <summary>Writes the shortest digits that parse to the same value. JSON has no NaN and no infinity, so those are strings.</summary>
    public void WriteFloat<T>(T value)
        where T : IFloatingPointIeee754<T>
    {
        if (T.IsFinite(value))
        {
            WriteFormatted(value);
        }
        else
        {
            Write(T.IsNaN(value) ? "\"NaN\""u8 : T.IsNegative(value) ? "\"-Infinity\""u8 : "\"Infinity\""u8);
        }
    }

    /// <summary>Writes a string. Returns false if the bytes are not UTF-8.</summary>
    public bool TryWriteString(scoped ReadOnlySpan<byte> text)
    {
        if (IsCheck)
        {
            Count(text.Length);
            return Ascii.IsValid(text) || Utf8.IsValid(text);
        }

        if (text.ContainsAnyExcept(Plain))
        {
            return TryWriteEscaped(text);
        }

        if (Reserve(text.Length + 2))
        {
            Span<byte> free = _buffer[_length..];
            free[0] = free[text.Length + 1] = (byte)'"';
            text.CopyTo(free[1..]);
            _length += text.Length + 2;
        }

        return true;
    }

    public void WriteBase64(scoped ReadOnlySpan<byte> bytes)
    {
        Write('"');
        if (Reserve(Base64.GetMaxEncodedToUtf8Length(Math.Min(bytes.Length, BytesMax))))
        {
            Base64.EncodeToUtf8(bytes, _buffer[_length..], out _, out int written);
            _length += written;
        }

        Write('"');
    }

    private bool TryWriteEscaped(scoped ReadOnlySpan<byte> text)
    {
        if (!Utf8.IsValid(text))
        {
            return false;
        }

        Write('"');
        for (int at; (at = text.IndexOfAny(Escaped)) >= 0; text = text[(at + 1)..])
        {
            Write(text[..at]);
            Write('\\');
            int known = "\"\\\n\r\t"u8.IndexOf(text[at]);
            Write(known >= 0 ? "\"\\nrt"[known] : 'u');
            if (known < 0)
            {
                WriteFormatted(text[at], "x4");
            }
        }

        Write(text);
        Write('"');
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Reserve(int bytes) => _buffer.Length - _length >= bytes || (IsCheck ? Count(bytes) : Grow(bytes));

    /// <summary>Returns false, because a check has no space to write into.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Count(int bytes)
    {
        if (bytes > BytesMax - _countedBytes)
        {
            IsFull = true;
        }
        else
        {
            _countedBytes += bytes;
        }

        return false;
    }

    private bool Grow(int bytes)
    {
        if (IsFull || bytes > BytesMax - _length)
        {
            IsFull = true;
            return false;
        }

        byte[] larger = ArrayPool<byte>.Shared.Rent((int)Math.Min(BytesMax, Math.Max(_length + bytes, (2L * _length) + 1024)));
        _buffer[.._length].CopyTo(larger);
        if (_pooled is not null)
        {
            ArrayPool<byte>.Shared.Return(_pooled);
        }

        _pooled = larger;
        _buffer = larger.AsSpan(0, Math.Min(larger.Length, BytesMax));
        return true;
    }
}

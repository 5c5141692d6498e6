using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Schemas;

namespace LogBroker.Export.Shredding;

/// <summary>For a type that has no value but null.</summary>
internal sealed class NullShredder(Column column) : Shredder(column)
{
    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition) => Fit.None;
}

internal sealed class BooleanShredder(ValueColumn<bool> column) : Shredder(column)
{
    private readonly ValueColumn<bool> _column = column;

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (json.TokenType is not (JsonTokenType.True or JsonTokenType.False or JsonTokenType.PropertyName))
        {
            return Fit.None;
        }

        _column.Add(json.ValueSpan.SequenceEqual("true"u8), repetition);
        return Fit.Exact;
    }
}

/// <summary>Fills a column of text: with a string's content, and with the JSON of all else. An open type's strings are JSON too.</summary>
internal sealed class TextShredder(DecodedKind kind, BytesColumn column, JsonText text) : Shredder(column)
{
    private readonly BytesColumn _column = column;

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (kind is DecodedKind.Any or DecodedKind.Union || json.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName))
        {
            _column.Add(text.Raw(ref json), repetition);
            return ExactIf(kind != DecodedKind.String);
        }

        if (!text.TryGetString(ref json, out ReadOnlySpan<byte> content))
        {
            return Fit.None;
        }

        _column.Add(content, repetition);
        return Fit.Exact;
    }
}

/// <summary>Fills a column of bytes: from base64, or with the UTF-8 of a string that another version has as bytes.</summary>
internal sealed class BytesShredder(DecodedKind kind, BytesColumn column, JsonText text) : Shredder(column)
{
    private readonly BytesColumn _column = column;

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        if (!text.TryGetString(ref json, out ReadOnlySpan<byte> content))
        {
            return Fit.None;
        }

        if (kind != DecodedKind.Bytes)
        {
            _column.Add(content, repetition);
            return Fit.Exact;
        }

        byte[] bytes = ArrayPool<byte>.Shared.Rent(content.Length);
        Base64.DecodeFromUtf8(content, bytes, out _, out int length);
        _column.Add(bytes.AsSpan(0, length), repetition);
        ArrayPool<byte>.Shared.Return(bytes);
        return Fit.Exact;
    }
}

/// <summary>Fills a column of days, or of microseconds. Nanoseconds and a timestamp's offset from UTC do not fit.</summary>
internal sealed class TimeShredder(DecodedKind kind, Column column, JsonText text) : Shredder(column)
{
    private const int CharsMax = 40;
    private const int NanosPerMicro = 1000;

    private readonly Column _column = column;

    protected override Fit TryAdd(ref Utf8JsonReader json, short repetition)
    {
        Span<char> chars = stackalloc char[CharsMax];
        if (!text.TryGetString(ref json, out ReadOnlySpan<byte> ascii)
            || Ascii.ToUtf16(ascii, chars, out int length) != OperationStatus.Done)
        {
            return Fit.None;
        }

        return kind == DecodedKind.Date ? AddDays(chars[..length], repetition) : AddMicroseconds(chars[..length], repetition);
    }

    private Fit AddDays(ReadOnlySpan<char> date, short repetition)
    {
        if (IsoTimeParser.ParseDays(date) is not { } days)
        {
            return Fit.None;
        }

        ((ValueColumn<int>)_column).Add((int)days, repetition);
        return Fit.Exact;
    }

    private Fit AddMicroseconds(ReadOnlySpan<char> time, short repetition)
    {
        bool isUtc = kind == DecodedKind.Timestamp;
        if ((kind == DecodedKind.Time ? IsoTimeParser.ParseTime(time) : IsoTimeParser.ParseTimestamp(time, isUtc)) is not { } nanos)
        {
            return Fit.None;
        }

        (Int128 micros, Int128 rest) = Int128.DivRem(nanos, NanosPerMicro);
        ((ValueColumn<long>)_column).Add((long)(rest < 0 ? micros - 1 : micros), repetition);
        bool hasOffset = isUtc && time[^1] is not ('Z' or 'z') && !time.EndsWith("00:00");
        return ExactIf(rest == 0 && !hasOffset);
    }
}

using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The kind of a <see cref="Position"/>.</summary>
public enum PositionKind
{
    /// <summary>A number of records after the log start.</summary>
    AfterStart = 0,

    /// <summary>A number of records before the end.</summary>
    BeforeEnd = 1,

    /// <summary>An offset.</summary>
    Offset = 2,

    /// <summary>The first record with this time or a later one; the end if there is none.</summary>
    Timestamp = 3,
}

/// <summary>
/// A position in a partition; the default is the start. The broker resolves it to an offset when a read begins. As text:
/// <list type="bullet">
/// <item><c>start</c> or <c>earliest</c>, <c>end</c> or <c>latest</c>;</item>
/// <item><c>47</c> (an offset), <c>+10</c> (ten records after the start), <c>-10</c> (ten before the end);</item>
/// <item><c>2026-02-14</c>, <c>2026-02-14 08:30</c> or <c>2026-02-14T08:30:00+02:00</c>: a time, UTC unless it names its zone; an <c>@</c>
/// prefix is allowed;</item>
/// <item><c>@1771027200000</c>: milliseconds since 1970-01-01, or seconds when it has at most 10 digits;</item>
/// <item><c>@-1h</c>: a duration ago (ms, s, m, h, d, w).</item>
/// </list>
/// </summary>
public readonly record struct Position
{
    /// <summary>The accepted forms, for error messages.</summary>
    internal const string Forms =
        "start, end, an offset such as 47, +10 after the start, -10 before the end, 2026-02-14, '2026-02-14 08:30' (UTC; or with a "
        + "zone, 2026-02-14T08:30+02:00) or @-1h";

    private Position(PositionKind kind, long value)
    {
        Kind = kind;
        Value = value;
    }

    /// <summary>The log start: the oldest record that is still there.</summary>
    public static Position Start => default;

    /// <summary>The end at the time of the call: the offset of the next record to be written.</summary>
    public static Position End => new(PositionKind.BeforeEnd, 0);

    /// <summary>The kind of position.</summary>
    public PositionKind Kind { get; }

    /// <summary>A record count, an offset, or milliseconds since 1970-01-01, depending on <see cref="Kind"/>.</summary>
    public long Value { get; }

    /// <summary>An offset, from 0.</summary>
    public static Position At(long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        return new(PositionKind.Offset, offset);
    }

    /// <summary>The first record with this time or a later one.</summary>
    public static Position At(DateTimeOffset time) => AtTimestampMs(time.ToUnixTimeMilliseconds());

    /// <summary>The first record with this time, in milliseconds since 1970-01-01, or a later one.</summary>
    public static Position AtTimestampMs(long timestampMs) => new(PositionKind.Timestamp, timestampMs);

    /// <summary>This many records after the log start, from 0; at most the end.</summary>
    public static Position AfterStart(long records)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(records);
        return new(PositionKind.AfterStart, records);
    }

    /// <summary>This many records before the end, from 0; at least the log start.</summary>
    public static Position BeforeEnd(long records)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(records);
        return new(PositionKind.BeforeEnd, records);
    }

    /// <summary>Parses the text form; <paramref name="time"/> is the clock that <c>@-1h</c> counts from.</summary>
    /// <exception cref="FormatException">The text has none of the accepted forms; the message lists them.</exception>
    public static Position Parse(string text, TimeProvider? time = null) =>
        TryParse(text, out Position position, time)
            ? position
            : throw new FormatException(
                $"{ShownValue.Of(text ?? string.Empty)} is not a position; expected {Forms}");

    /// <summary>Parses the text form; returns false if the text is not a position.</summary>
    public static bool TryParse(string? text, out Position position, TimeProvider? time = null)
    {
        position = default;
        switch (text)
        {
            case null or "":
                return false;
            case "start" or "earliest":
                return true;
            case "end" or "latest":
                position = End;
                return true;
        }

        if (text[0] == '@')
        {
            bool good = TimeText.TryParse(text.AsSpan(1), time ?? TimeProvider.System, out long timestampMs);
            position = new(PositionKind.Timestamp, timestampMs);
            return good;
        }

        if (TimeText.TryParseDate(text, out long dateMs))
        {
            position = new(PositionKind.Timestamp, dateMs);
            return true;
        }

        PositionKind kind = text[0] switch
        {
            '+' => PositionKind.AfterStart,
            '-' => PositionKind.BeforeEnd,
            _ => PositionKind.Offset,
        };
        ReadOnlySpan<char> digits = kind == PositionKind.Offset ? text : text.AsSpan(1);
        bool isNumber = long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long value);
        position = new(kind, value);
        return isNumber;
    }

    /// <summary>The text form, which <see cref="Parse"/> reads back to an equal position.</summary>
    public override string ToString() => Kind switch
    {
        PositionKind.AfterStart => Value == 0 ? "start" : string.Create(CultureInfo.InvariantCulture, $"+{Value}"),
        PositionKind.BeforeEnd => Value == 0 ? "end" : string.Create(CultureInfo.InvariantCulture, $"-{Value}"),
        PositionKind.Offset => Value.ToString(CultureInfo.InvariantCulture),
        _ => "@" + TimeText.Format(Value),
    };
}

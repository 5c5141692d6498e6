using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Recognizes Avro's logical types, and converts their values from and to the text that people write (G17).</summary>
internal static class AvroLogicalTypes
{
    /// <summary>Sets the type's logical type. One that is unknown or does not fit is ignored, as the specification demands.</summary>
    public static void Apply(AvroType type, Dictionary<string, JsonElement> keys)
    {
        if (!keys.TryGetValue("logicalType", out JsonElement name) || name.ValueKind != JsonValueKind.String)
        {
            return;
        }

        type.Precision = Number(keys, "precision");
        int scale = keys.ContainsKey("scale") ? Number(keys, "scale") : 0;
        (type.Logical, type.Scale) = (name.GetString(), type.Kind) switch
        {
            ("decimal", AvroKind.Bytes or AvroKind.Fixed) when type.Precision > 0 && scale >= 0 && scale <= type.Precision =>
                (AvroLogicalType.Decimal, scale),
            ("uuid", AvroKind.Fixed) when type.Size == 16 => (AvroLogicalType.Uuid, 0),
            ("date", AvroKind.Int) => (AvroLogicalType.Date, 0),
            ("time-millis", AvroKind.Int) => (AvroLogicalType.Time, 3),
            ("time-micros", AvroKind.Long) => (AvroLogicalType.Time, 6),
            ("timestamp-millis", AvroKind.Long) => (AvroLogicalType.Timestamp, 3),
            ("timestamp-micros", AvroKind.Long) => (AvroLogicalType.Timestamp, 6),
            ("timestamp-nanos", AvroKind.Long) => (AvroLogicalType.Timestamp, 9),
            ("local-timestamp-millis", AvroKind.Long) => (AvroLogicalType.LocalTimestamp, 3),
            ("local-timestamp-micros", AvroKind.Long) => (AvroLogicalType.LocalTimestamp, 6),
            ("local-timestamp-nanos", AvroKind.Long) => (AvroLogicalType.LocalTimestamp, 9),
            _ => (AvroLogicalType.None, 0),
        };
    }

    /// <summary>Writes a date or time as text, or as its number if it is out of range.</summary>
    public static void WriteTime(AvroType type, long value, ref JsonOutput json)
    {
        long perSecond = IsoTime.PerSecond(type.Scale);
        (long seconds, long fraction) = Math.DivRem(value, perSecond);
        if (fraction < 0)
        {
            seconds--;
            fraction += perSecond;
        }

        switch (type.Logical)
        {
            case AvroLogicalType.Date when IsoTime.IsInRange(value * IsoTime.SecondsPerDay):
                IsoTime.WriteDate(value, ref json);
                break;
            case AvroLogicalType.Time when seconds is >= 0 and < IsoTime.SecondsPerDay:
                IsoTime.WriteTime(seconds, fraction, type.Scale, ref json);
                break;
            case AvroLogicalType.Timestamp or AvroLogicalType.LocalTimestamp when IsoTime.IsInRange(seconds):
                IsoTime.WriteTimestamp(seconds, fraction, type.Scale, type.Logical == AvroLogicalType.Timestamp, ref json);
                break;
            default:
                json.WriteFormatted(value);
                break;
        }
    }

    /// <summary>Returns the number for a date or time; null if the text is malformed or more precise than the type.</summary>
    public static long? ParseTime(AvroType type, string text)
    {
        if (type.Logical == AvroLogicalType.Date)
        {
            return IsoTimeParser.ParseDays(text);
        }

        Int128? nanoseconds = type.Logical == AvroLogicalType.Time
            ? IsoTimeParser.ParseTime(text)
            : IsoTimeParser.ParseTimestamp(text, type.Logical == AvroLogicalType.Timestamp);
        long unit = IsoTime.PerSecond(9) / IsoTime.PerSecond(type.Scale);
        return nanoseconds is { } n && n % unit == 0 && Int128.Abs(n / unit) <= long.MaxValue ? (long)(n / unit) : null;
    }

    /// <summary>Returns the bytes of a decimal or UUID; null if the value does not fit.</summary>
    public static byte[]? ParseBytes(AvroType type, JsonElement value)
    {
        if (type.Logical == AvroLogicalType.Uuid)
        {
            return value.ValueKind == JsonValueKind.String && value.TryGetGuid(out Guid uuid) ? uuid.ToByteArray(bigEndian: true) : null;
        }

        if (DecimalText.Unscaled(value, type.Precision, type.Scale) is not { } unscaled)
        {
            return null;
        }

        byte[] bytes = unscaled.ToByteArray(isBigEndian: true);
        int padding = type.Kind == AvroKind.Fixed ? Math.Clamp(type.Size - bytes.Length, 0, DecimalText.DigitsMax) : 0;
        return padding == 0 ? bytes : [.. Enumerable.Repeat((byte)(unscaled.Sign < 0 ? 0xff : 0), padding), .. bytes];
    }

    public static string? Describe(AvroType type) => type.Logical switch
    {
        AvroLogicalType.Decimal => $"a decimal with at most {type.Precision} digits, {type.Scale} of them after the point",
        AvroLogicalType.Uuid => "a UUID",
        AvroLogicalType.Date => "a date such as \"2024-01-31\"",
        AvroLogicalType.Time => $"a time such as \"14:30:00\" with at most {type.Scale} decimal places",
        AvroLogicalType.Timestamp => $"a timestamp such as \"2024-01-31T14:30:00Z\" with at most {type.Scale} decimal places",
        AvroLogicalType.LocalTimestamp => $"a timestamp such as \"2024-01-31T14:30:00\" with at most {type.Scale} decimal places",
        _ => null,
    };

    private static int Number(Dictionary<string, JsonElement> keys, string key) =>
        JsonScalars.TryGetInteger(keys.GetValueOrDefault(key), 0, DecimalText.DigitsMax, allowsString: true, out Int128 n) ? (int)n : -1;
}

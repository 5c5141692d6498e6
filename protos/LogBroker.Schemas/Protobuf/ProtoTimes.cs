using System.Numerics;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Converts <c>Timestamp</c> and <c>Duration</c> from and to the strings of Protobuf's JSON mapping.</summary>
internal static class ProtoTimes
{
    private const int NanosPerSecond = 1_000_000_000;
    private const long DurationSecondsMax = 315_576_000_000;

    /// <summary>Returns false, and writes nothing, if the numbers are out of range.</summary>
    public static bool TryWrite(ProtoForm form, long seconds, int nanos, ref JsonOutput json)
    {
        bool isValid = form == ProtoForm.Timestamp
            ? IsoTime.IsInRange(seconds) && nanos is >= 0 and < NanosPerSecond
            : seconds is >= -DurationSecondsMax and <= DurationSecondsMax && nanos is > -NanosPerSecond and < NanosPerSecond
                && Math.Sign(seconds) * Math.Sign(nanos) >= 0;
        if (!isValid)
        {
            return false;
        }

        int fraction = Math.Abs(nanos);
        int places = 9;
        while (places > 0 && fraction % 1000 == 0)
        {
            fraction = fraction / 1000;
            places -= 3;
        }

        if (form == ProtoForm.Timestamp)
        {
            IsoTime.WriteTimestamp(seconds, fraction, places, isUtc: true, ref json);
            return true;
        }

        json.Write(seconds < 0 || nanos < 0 ? "\"-"u8 : "\""u8);
        json.WriteFormatted(Math.Abs(seconds));
        IsoTime.WriteFraction(fraction, places, ref json);
        json.Write("s\""u8);
        return true;
    }

    public static (long Seconds, long Nanos)? Parse(ProtoForm form, JsonElement value)
    {
        string text = value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
        Int128? total = form == ProtoForm.Timestamp ? IsoTimeParser.ParseTimestamp(text, isUtc: true)
            : text.EndsWith('s') && DecimalText.TryParse(text[..^1], 9, out BigInteger n)
                && BigInteger.Abs(n / NanosPerSecond) <= DurationSecondsMax
                ? (Int128)n
                : null;
        if (total is null)
        {
            return null;
        }

        (Int128 seconds, Int128 nanos) = Int128.DivRem(total.Value, NanosPerSecond);
        return form == ProtoForm.Timestamp && nanos < 0 ? ((long)seconds - 1, (long)nanos + NanosPerSecond) : ((long)seconds, (long)nanos);
    }
}

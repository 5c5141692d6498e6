using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>Parses and formats quota limits as people write them, such as <c>1MiB/s</c>. Pure.</summary>
internal static class QuotaText
{
    /// <summary>Formats a limit for display.</summary>
    public static string Shown(string key, double value) =>
        IsBytes(key) ? HumanSize.Bytes((long)value) + "/s" : value.ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses a limit; null unless it is a number above 0.</summary>
    public static double? Parse(string key, string text)
    {
        string amount = text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text;
        double value = IsBytes(key) && HumanUnits.TryParseBytes(amount, out long bytes) ? bytes
            : double.TryParse(amount, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double number) ? number
            : 0;
        return value > 0 && double.IsFinite(value) ? value : null;
    }

    /// <summary>A valid limit, for error messages.</summary>
    public static string ExampleOf(string key) => IsBytes(key) ? "1MiB" : "50";

    private static bool IsBytes(string key) => key is QuotaKeys.ProducerByteRate or QuotaKeys.ConsumerByteRate;
}

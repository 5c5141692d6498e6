using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Writes and reads the values of headers as UTF-8.</summary>
public static class TextHeader
{
    /// <summary>Creates a header. A null value stays null.</summary>
    public static RecordHeader Of(string key, string? value)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new RecordHeader(key, value is null ? null : Encoding.UTF8.GetBytes(value));
    }

    /// <summary>The header's value, or null. Bytes that are not UTF-8 become U+FFFD.</summary>
    public static string? GetText(this RecordHeader header) => header.Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;

    /// <summary>The value of the last header with this key, compared exactly; null if there is none, or if its value is null.</summary>
    public static string? GetText(this IEnumerable<RecordHeader> headers, string key) =>
        headers.LastOrDefault(header => header.Key == key).GetText();
}

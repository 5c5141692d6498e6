using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Formats paths and values for error messages, with a bounded length.</summary>
internal static class MessageText
{
    private const int PathCharsMax = 200;
    private const int ValueCharsMax = 60;

    /// <summary>Appends a field's name to a path.</summary>
    public static string Child(string path, string name) => Tail(path.Length == 0 ? Short(name) : $"{path}.{Short(name)}");

    /// <summary>A long path keeps its end.</summary>
    public static string Tail(string path) => path.Length <= PathCharsMax ? path : "…" + path[^PathCharsMax..];

    public static string Short(string text) => text.Length <= ValueCharsMax * 2 ? text : text[..(ValueCharsMax * 2)] + "…";

    public static string Of(JsonElement value)
    {
        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8Value(value);
        return raw.Length <= ValueCharsMax ? Encoding.UTF8.GetString(raw) : Encoding.UTF8.GetString(raw[..ValueCharsMax]) + "…";
    }

    public static string List(IEnumerable<string> names)
    {
        string[] first = [.. names.Take(13).Select(Short)];
        return first.Length == 0 ? "none" : string.Join(", ", first.Take(12)) + (first.Length > 12 ? ", …" : "");
    }
}

using System.Globalization;
using System.Text;

namespace LogBroker.Inspection;

/// <summary>Makes control characters visible.</summary>
internal static class ControlChars
{
    /// <summary>Escapes them as <c>\n</c>, <c>\t</c> or <c>\xHH</c>.</summary>
    public static string Escape(string text)
    {
        if (!text.Any(char.IsControl))
        {
            return text;
        }

        var shown = new StringBuilder(text.Length + 8);
        foreach (char c in text)
        {
            shown.Append(c switch
            {
                '\n' => "\\n",
                '\t' => "\\t",
                '\r' => "\\r",
                _ when char.IsControl(c) => "\\x" + ((int)c).ToString("x2", CultureInfo.InvariantCulture),
                _ => c.ToString(),
            });
        }

        return shown.ToString();
    }
}

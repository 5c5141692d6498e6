using System.Globalization;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>Gives one spelling to a value that a <c>.proto</c> file can write in several ways, such as 1, 1.0 and 0x1 (G20).</summary>
internal static class ProtoLiterals
{
    /// <summary>Returns a bool and an enum's value as a number. A text that is not of the type stays as it is.</summary>
    public static string Normalize(string text, FieldType type, ProtoEnum? names = null)
    {
        if (names is not null && names.Numbers.TryGetValue(text, out int named))
        {
            return named.ToString(CultureInfo.InvariantCulture);
        }

        bool isNegative = text.StartsWith('-');
        string digits = isNegative ? text[1..] : text;
        string? number = type switch
        {
            FieldType.String or FieldType.Bytes => null,
            FieldType.Bool => text switch { "true" or "True" or "t" => "1", "false" or "False" or "f" => "0", _ => null },
            FieldType.Float => ((float?)Float(digits))?.ToString(CultureInfo.InvariantCulture),
            FieldType.Double => Float(digits)?.ToString(CultureInfo.InvariantCulture),
            _ => Integer(digits)?.ToString(CultureInfo.InvariantCulture),
        };
        return number is null ? text : (isNegative ? "-" : "") + number;
    }

    private static ulong? Integer(string digits)
    {
        if (digits is ['0', _, ..] && digits.Length <= 23 && digits.All(c => c is >= '0' and <= '7'))
        {
            return digits.Aggregate(0UL, (number, digit) => (number * 8) + digit - '0');
        }

        bool isHex = digits is ['0', 'x' or 'X', ..];
        NumberStyles style = isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        return ulong.TryParse(isHex ? digits[2..] : digits, style, CultureInfo.InvariantCulture, out ulong parsed) ? parsed : null;
    }

    private static double? Float(string digits)
    {
        if (digits.Equals("inf", StringComparison.OrdinalIgnoreCase))
        {
            return double.PositiveInfinity;
        }

        if (Integer(digits) is { } whole)
        {
            return whole;
        }

        return double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out double real) ? real : null;
    }
}

using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Reads numbers and bytes from JSON in the forms that <see cref="JsonOutput"/> writes.</summary>
internal static class JsonScalars
{
    /// <summary>Reads a whole number within bounds, also if it is written as 3.0 or 1e3.</summary>
    public static bool TryGetInteger(JsonElement value, Int128 min, Int128 max, bool allowsString, out Int128 number)
    {
        number = 0;
        if (value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long small))
        {
            number = small;
        }
        else if (value.ValueKind != JsonValueKind.Number && !(allowsString && value.ValueKind == JsonValueKind.String))
        {
            return false;
        }
        else if (DecimalText.TryParse(value.ToString(), 0, out BigInteger big) && big.GetBitLength() < 100)
        {
            number = (Int128)big;
        }
        else
        {
            return false;
        }

        return number >= min && number <= max;
    }

    /// <summary>Reads a float or a double, and returns its bits.</summary>
    public static bool TryGetFloat(JsonElement value, bool isSingle, out ulong bits)
    {
        double? read = value.ValueKind switch
        {
            JsonValueKind.Number => isSingle ? value.GetSingle() : value.GetDouble(),
            JsonValueKind.String when value.GetString() is "NaN" or "Infinity" or "-Infinity" =>
                double.Parse(value.GetString()!, CultureInfo.InvariantCulture),
            _ => null,
        };
        bits = 0;
        if (read is not { } number)
        {
            return false;
        }

        bits = isSingle ? BitConverter.SingleToUInt32Bits((float)number) : BitConverter.DoubleToUInt64Bits(number);
        return double.IsFinite(number) || value.ValueKind == JsonValueKind.String;
    }

    /// <summary>Reads base64 in either alphabet, with or without padding.</summary>
    public static byte[]? GetBase64(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.String)
        {
            return null;
        }

        string text = value.GetString()!.Replace('-', '+').Replace('_', '/');
        text = text.PadRight((text.Length + 3) / 4 * 4, '=');
        byte[] bytes = new byte[text.Length / 4 * 3];
        return Convert.TryFromBase64String(text, bytes, out int length) ? bytes[..length] : null;
    }
}

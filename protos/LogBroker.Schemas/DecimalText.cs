using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace LogBroker.Schemas;

/// <summary>Converts between JSON numbers and decimals: a big-endian two's-complement integer with a scale. No digit is rounded.</summary>
internal static partial class DecimalText
{
    public const int DigitsMax = 1000;

    private const int BytesMax = 416;

    /// <summary>Writes the number. It allocates only for more than 38 digits.</summary>
    public static string? Write(scoped ReadOnlySpan<byte> unscaled, int scale, ref JsonOutput json)
    {
        // A fixed type pads the number to its size.
        while (unscaled is [0, < 0x80, ..] or [0xff, >= 0x80, ..])
        {
            unscaled = unscaled[1..];
        }

        if (unscaled.Length > BytesMax || scale is < -DigitsMax or > DigitsMax)
        {
            return "a decimal exceeds the limit of 1000 digits";
        }

        Span<byte> small = stackalloc byte[41];
        scoped ReadOnlySpan<byte> digits;
        if (unscaled.Length <= 16)
        {
            Int128 number = unscaled is [>= 0x80, ..] ? -1 : 0;
            foreach (byte b in unscaled)
            {
                number = (number << 8) | b;
            }

            number.TryFormat(small, out int length, provider: CultureInfo.InvariantCulture);
            digits = small[..length];
        }
        else
        {
            digits = Encoding.ASCII.GetBytes(new BigInteger(unscaled, isBigEndian: true).ToString(CultureInfo.InvariantCulture));
        }

        if (digits[0] == '-')
        {
            json.Write('-');
            digits = digits[1..];
        }

        int whole = Math.Clamp(digits.Length - scale, 0, digits.Length);
        json.Write(whole > 0 ? digits[..whole] : "0"u8);
        if (scale != 0)
        {
            json.Write(scale > 0 ? '.' : 'e');
        }

        if (scale < 0)
        {
            json.WriteFormatted(-scale);
        }

        for (int zeros = scale - digits.Length; zeros > 0; zeros--)
        {
            json.Write('0');
        }

        json.Write(digits[whole..]);
        return null;
    }

    /// <summary>Reads a number, or a string with one. Returns null if it has more digits or decimal places.</summary>
    public static BigInteger? Unscaled(JsonElement value, int precision, int scale)
    {
        if (value.ValueKind == JsonValueKind.Number && precision <= DecodedType.UsualDigitsMax)
        {
            return ExactNumber.Parse(JsonMarshal.GetRawUtf8Value(value))?.Unscaled(precision, scale);
        }

        return TryParse(value.ToString(), scale, out BigInteger unscaled) && Digits(unscaled) <= precision ? unscaled : null;
    }

    /// <summary>Reads a number at a given scale. Fails if it has more decimal places.</summary>
    public static bool TryParse(string text, int scale, out BigInteger unscaled)
    {
        if (!TryParse(text, out unscaled, out int written))
        {
            return false;
        }

        BigInteger rest = 0;
        var factor = BigInteger.Pow(10, Math.Abs(scale - written));
        unscaled = written <= scale ? unscaled * factor : BigInteger.DivRem(unscaled, factor, out rest);
        return rest.IsZero;
    }

    /// <summary>Reads a number with the scale that it is written in.</summary>
    public static bool TryParse(string text, out BigInteger unscaled, out int scale)
    {
        unscaled = 0;
        scale = 0;
        Match parts = Number().Match(text);
        if (!parts.Success)
        {
            return false;
        }

        unscaled = BigInteger.Parse(parts.Groups[1].Value + parts.Groups[2].Value, CultureInfo.InvariantCulture);
        scale = parts.Groups[2].Length - (parts.Groups[3].Success ? int.Parse(parts.Groups[3].Value, CultureInfo.InvariantCulture) : 0);
        return Math.Abs(scale) <= DigitsMax && unscaled.GetByteCount() <= BytesMax;
    }

    public static int Digits(BigInteger number) => BigInteger.Abs(number).ToString(CultureInfo.InvariantCulture).Length;

    [GeneratedRegex(@"^(-?[0-9]{1,1000})(?:\.([0-9]{1,1000}))?(?:[eE]([+-]?[0-9]{1,4}))?\z")]
    private static partial Regex Number();
}

using System.Globalization;

namespace LogBroker.Schemas;

/// <summary>A number as JSON writes it: <c>Digits</c> × 10^<c>Exponent</c>, without trailing zeros. Nothing here allocates.</summary>
/// <param name="Digits">The significant digits, with the sign.</param>
/// <param name="DigitCount">How many they are.</param>
/// <param name="Exponent">The power of ten.</param>
public readonly record struct ExactNumber(Int128 Digits, int DigitCount, long Exponent)
{
    private const int DigitsMax = DecodedType.UsualDigitsMax;

    private static readonly Int128[] PowersOfTen = [.. Enumerable.Range(0, DigitsMax + 1).Select(PowerOfTen)];

    /// <summary>Reads a valid JSON number. Returns null if it has more than 38 significant digits, or a huge exponent.</summary>
    public static ExactNumber? Parse(ReadOnlySpan<byte> text)
    {
        int written = 0;
        int letter = text.IndexOfAny("eE"u8);
        if (letter >= 0 && !int.TryParse(text[(letter + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out written))
        {
            return null;
        }

        ReadOnlySpan<byte> mantissa = letter < 0 ? text : text[..letter];
        int first = mantissa.IndexOfAnyInRange((byte)'1', (byte)'9');
        if (first < 0)
        {
            return default(ExactNumber);
        }

        int last = mantissa.LastIndexOfAnyInRange((byte)'1', (byte)'9');
        Int128 digits = 0;
        int count = 0;
        foreach (byte digit in mantissa[first..(last + 1)])
        {
            if (digit != '.')
            {
                digits = (digits * 10) + (digit - '0');
                count++;
            }
        }

        int point = mantissa.Contains((byte)'.') ? mantissa.IndexOf((byte)'.') : mantissa.Length;
        long exponent = (long)written + (last < point ? point - last - 1 : point - last);
        return count <= DigitsMax ? new ExactNumber(text[0] == '-' ? -digits : digits, count, exponent) : null;
    }

    /// <summary>True if a double's shortest digits are those of a JSON number.</summary>
    public static bool IsWrittenAs(double value, ReadOnlySpan<byte> text)
    {
        Span<byte> shortest = stackalloc byte[32];
        value.TryFormat(shortest, out int length, provider: CultureInfo.InvariantCulture);
        return text.SequenceEqual(shortest[..length]) || Parse(text) == Parse(shortest[..length]);
    }

    /// <summary>Returns the number × 10^scale; null unless that is whole, and has at most this many digits.</summary>
    public Int128? Unscaled(int precision, int scale)
    {
        if (DigitCount == 0)
        {
            return 0;
        }

        long zeros = Exponent + scale;
        return zeros >= 0 && DigitCount + zeros <= precision ? Digits * PowersOfTen[zeros] : null;
    }

    private static Int128 PowerOfTen(int exponent) => exponent == 0 ? 1 : 10 * PowerOfTen(exponent - 1);
}

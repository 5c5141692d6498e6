namespace LogBroker.Protocol;

/// <summary>
/// A decimal number in ASCII, such as <c>-12.50</c> or <c>1e6</c>. It is compared digit by digit, so long ids that would round to the
/// same double still differ. It refers to the parsed bytes and does not copy them.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly ref struct NumberText
{
    private const long ExponentMax = 1_000_000_000_000;

    /// <summary>The number is 0.<see cref="Digits"/> times ten to this power.</summary>
    private readonly long _exponent;
    private readonly int _sign;

    private NumberText(ReadOnlySpan<byte> digits, long exponent, int sign)
    {
        Digits = digits;
        _exponent = exponent;
        _sign = sign;
    }

    /// <summary>The text from the first to the last digit that is not 0; the point may stand in it. Empty for zero.</summary>
    public ReadOnlySpan<byte> Digits { get; }

    /// <summary>False unless all of the text is one number.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out NumberText number)
    {
        number = default;
        int sign = ReadSign(ref text);
        int point = -1;
        int first = -1;
        int last = -1;
        int end = 0;
        for (; end < text.Length; end++)
        {
            if (text[end] is >= (byte)'1' and <= (byte)'9')
            {
                if (first < 0)
                {
                    first = end;
                }

                last = end;
            }
            else if (text[end] == '.' && point < 0)
            {
                point = end;
            }
            else if (text[end] != '0')
            {
                break;
            }
        }

        if (end == (point < 0 ? 0 : 1) || !TryParseExponent(text[end..], out long exponent))
        {
            return false;
        }

        if (first >= 0)
        {
            if (point < 0)
            {
                point = end;
            }

            number = new NumberText(text[first..(last + 1)], exponent + point - first + (first > point ? 1 : 0), sign);
        }

        return true;
    }

    /// <summary>Below 0 when this number is less than the other, 0 when they are equal, else above 0.</summary>
    public int Compare(NumberText other)
    {
        if (_sign != other._sign)
        {
            return _sign - other._sign;
        }

        return _sign * (_exponent != other._exponent ? _exponent.CompareTo(other._exponent) : CompareDigits(Digits, other.Digits));
    }

    private static int CompareDigits(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
    {
        int i = 0;
        int j = 0;
        for (; i < a.Length && j < b.Length; i++, j++)
        {
            if (a[i] == '.')
            {
                i++;
            }

            if (b[j] == '.')
            {
                j++;
            }

            if (a[i] != b[j])
            {
                return a[i] - b[j];
            }
        }

        return a.Length - i - (b.Length - j);
    }

    private static bool TryParseExponent(ReadOnlySpan<byte> text, out long exponent)
    {
        exponent = 0;
        if (text is not [(byte)'e' or (byte)'E', ..])
        {
            return text.IsEmpty;
        }

        text = text[1..];
        int sign = ReadSign(ref text);
        foreach (byte digit in text)
        {
            if (!char.IsAsciiDigit((char)digit))
            {
                return false;
            }

            exponent = Math.Min((exponent * 10) + digit - '0', ExponentMax);
        }

        exponent *= sign;
        return !text.IsEmpty;
    }

    private static int ReadSign(scoped ref ReadOnlySpan<byte> text)
    {
        int sign = text is [(byte)'-', ..] ? -1 : 1;
        if (text is [(byte)'-' or (byte)'+', ..])
        {
            text = text[1..];
        }

        return sign;
    }
}

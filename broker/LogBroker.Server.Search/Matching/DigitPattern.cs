using System.Numerics;
using System.Runtime.Intrinsics;
using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>
/// The digits common to all notations of a number: 4711, 4711.0 and 4.711e3 all contain 4711, ignoring the point. Immutable.
/// </summary>
internal sealed class DigitPattern(NumberText number)
{
    private readonly byte[] _digits = [.. number.Digits.ToArray().Where(static digit => digit != '.')];

    /// <summary>False only when the number is written nowhere in the bytes.</summary>
    public bool MayOccurIn(ReadOnlySpan<byte> bytes)
    {
        int count = _digits.Length;
        if (count < 2)
        {
            return bytes.IndexOf(_digits) >= 0;
        }

        // Candidates match the first digit, and the last digit at its expected position or one further (after a point).
        Vector128<byte> first = Vector128.Create(_digits[0]);
        Vector128<byte> last = Vector128.Create(_digits[^1]);
        int at = 0;
        for (; at <= bytes.Length - count - Vector128<byte>.Count; at += Vector128<byte>.Count)
        {
            Vector128<byte> lastMatches = Vector128.Equals(Vector128.Create(bytes[(at + count - 1)..]), last)
                | Vector128.Equals(Vector128.Create(bytes[(at + count)..]), last);
            uint candidates = (Vector128.Equals(Vector128.Create(bytes[at..]), first) & lastMatches).ExtractMostSignificantBits();
            for (; candidates != 0; candidates &= candidates - 1)
            {
                if (MatchesAtStart(bytes[(at + BitOperations.TrailingZeroCount(candidates))..]))
                {
                    return true;
                }
            }
        }

        for (; at <= bytes.Length - count; at++)
        {
            if (bytes[at] == _digits[0] && MatchesAtStart(bytes[at..]))
            {
                return true;
            }
        }

        return false;
    }

    private bool MatchesAtStart(ReadOnlySpan<byte> bytes)
    {
        int at = 0;
        foreach (byte digit in _digits)
        {
            if (at < bytes.Length && bytes[at] == '.')
            {
                at++;
            }

            if (at == bytes.Length || bytes[at++] != digit)
            {
                return false;
            }
        }

        return true;
    }
}

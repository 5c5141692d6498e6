using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace LogBroker.Server.Search;

/// <summary>
/// One step of a JSON path: a member name, or an array index (-1 for any element). A numeric name such as 0 can be either.
/// </summary>
internal readonly record struct JsonStep(TextPattern? Name, int Index);

/// <summary>
/// Follows a path through JSON and tests the fields at its end against a condition. It validates as little as possible and stops at
/// malformed JSON, for which <c>Utf8JsonReader</c> would throw on every record. It recurses only as deep as the path.
/// </summary>
internal ref struct JsonWalk
{
    /// <summary>Passed instead of a step number, to check only that the member exists.</summary>
    private const int NameOnly = -1;

    private readonly ReadOnlySpan<byte> _json;
    private readonly JsonStep[] _path;
    private readonly FieldMatcher _condition;
    private int _at;

    private JsonWalk(ReadOnlySpan<byte> json, JsonStep[] path, FieldMatcher condition)
    {
        _json = json;
        _path = path;
        _condition = condition;

        // Skip a byte order mark, or a schema registry's prefix: a zero byte and a 4-byte schema id.
        _at = json is [0xEF, 0xBB, 0xBF, ..] ? 3 : json is [0, _, _, _, _, ..] ? 5 : 0;
    }

    /// <summary>True when the condition holds for any field at the end of the path.</summary>
    public static bool AnyFieldMatches(ReadOnlySpan<byte> json, JsonStep[] path, FieldMatcher condition) =>
        new JsonWalk(json, path, condition).Visit(0, expandsArray: true);

    /// <summary>Visits the next value. When it returns false, the position is after that value.</summary>
    /// <param name="step">The number of path steps already matched.</param>
    /// <param name="expandsArray">True to search each element of an array here, although the path has no step for it.</param>
    private bool Visit(int step, bool expandsArray)
    {
        int first = Peek();
        int start = _at;
        if (step == _path.Length)
        {
            SkipValue();
            if (_at > start && _condition.MatchesField(_json[start.._at]))
            {
                return true;
            }

            if (first != '[' || !expandsArray)
            {
                return false;
            }

            _at = start;
            return VisitElements(step, index: -1, expandsArray: false);
        }

        (TextPattern? name, int index) = _path[step];
        switch (first)
        {
            case '{' when name is not null:
                return VisitMembers(step + 1, name);
            case '[' when name is null:
                return VisitElements(step + 1, index, expandsArray: true);
            case '[' when index >= 0:
                return VisitNumbered(step, index, expandsArray);
            case '[' when expandsArray:
                return VisitElements(step, index: -1, expandsArray: false);
            default:
                SkipValue();
                return false;
        }
    }

    /// <summary>
    /// Visits an array for a numeric path step such as 0. In an element that has a member named "0", the step selects that member;
    /// otherwise it selects the element if it is at that index. No element is followed both ways, because nested arrays would then cost
    /// exponential time.
    /// </summary>
    private bool VisitNumbered(int step, int index, bool expandsArray)
    {
        int current = 0;
        do
        {
            _at++;
            bool isAtIndex = current++ == index;
            bool hasMember = expandsArray && Peek() == '{' && HasMember(step);
            if (!hasMember && !isAtIndex)
            {
                SkipValue();
            }
            else if (Visit(hasMember ? step : step + 1, expandsArray: true))
            {
                return true;
            }
        }
        while (Peek() == ',');

        return Leave(']');
    }

    private readonly bool HasMember(int step)
    {
        JsonWalk probe = this;
        return probe.VisitMembers(NameOnly, _path[step].Name!);
    }

    private bool VisitMembers(int step, TextPattern name)
    {
        do
        {
            _at++;
            if (Peek() != '"')
            {
                break;
            }

            int start = _at + 1;
            bool isEscaped = SkipString();
            int end = _at - 1;
            if (Peek() != ':')
            {
                break;
            }

            _at++;
            if (!(isEscaped ? name.EqualsJsonString(_json[start..end]) : name.EqualsBytes(_json[start..end])))
            {
                SkipValue();
            }
            else if (step == NameOnly || Visit(step, expandsArray: true))
            {
                return true;
            }
        }
        while (Peek() == ',');

        return Leave('}');
    }

    private bool VisitElements(int step, int index, bool expandsArray)
    {
        int current = 0;
        do
        {
            _at++;
            if (index >= 0 && current++ != index)
            {
                SkipValue();
            }
            else if (Visit(step, expandsArray))
            {
                return true;
            }
        }
        while (Peek() == ',');

        return Leave(']');
    }

    /// <summary>Skips the expected closing bracket, or to the end if it is missing. Always returns false: nothing was found.</summary>
    private bool Leave(char bracket)
    {
        _at = Peek() == bracket ? _at + 1 : _json.Length;
        return false;
    }

    /// <summary>Skips white space, and returns the byte after it; -1 at the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Peek()
    {
        for (; _at < _json.Length; _at++)
        {
            if (_json[_at] > ' ')
            {
                return _json[_at];
            }
        }

        return -1;
    }

    private void SkipValue()
    {
        switch (Peek())
        {
            case '"':
                SkipString();
                break;
            case '{' or '[':
                SkipNested();
                break;
            default:
                int at = _at;
                while (at < _json.Length && _json[at] is > (byte)' ' and not ((byte)',' or (byte)'}' or (byte)']'))
                {
                    at++;
                }

                _at = at;
                break;
        }
    }

    /// <summary>Skips from an opening bracket past the matching one, visiting only quotes, backslashes and brackets.</summary>
    private void SkipNested()
    {
        ReadOnlySpan<byte> json = _json;
        int depth = 0;
        int escapedAt = -1;
        bool isInString = false;
        for (int block = _at; block < json.Length; block += Vector128<byte>.Count)
        {
            // Setting bit 5 turns [ and ] into { and }, so one comparison finds both kinds of bracket.
            Vector128<byte> bytes = BlockAt(json, block);
            Vector128<byte> curly = bytes | Vector128.Create((byte)0x20);
            uint mask = (Equal(bytes, '"') | Equal(bytes, '\\') | Equal(curly, '{') | Equal(curly, '}')).ExtractMostSignificantBits();
            for (; mask != 0; mask &= mask - 1)
            {
                int at = block + BitOperations.TrailingZeroCount(mask);
                int found = at == escapedAt ? 0 : json[at];
                if (found == '"')
                {
                    isInString = !isInString;
                }
                else if (isInString)
                {
                    if (found == '\\')
                    {
                        escapedAt = at + 1;
                    }
                }
                else if ((depth += (found | 0x20) == '{' ? 1 : -1) == 0)
                {
                    _at = at + 1;
                    return;
                }
            }
        }

        _at = json.Length;
    }

    /// <summary>Skips from an opening quote past the closing one. True when the string has an escape.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool SkipString()
    {
        ReadOnlySpan<byte> json = _json;
        bool isEscaped = false;
        int at = _at + 1;
        while (at < json.Length)
        {
            Vector128<byte> bytes = BlockAt(json, at);
            uint mask = (Equal(bytes, '"') | Equal(bytes, '\\')).ExtractMostSignificantBits();
            if (mask == 0)
            {
                at += Vector128<byte>.Count;
                continue;
            }

            at += BitOperations.TrailingZeroCount(mask);
            if (json[at++] == '"')
            {
                break;
            }

            isEscaped = true;
            at++;
        }

        _at = Math.Min(at, json.Length);
        return isEscaped;
    }

    /// <summary>Loads a vector at an offset, zero-padded past the end. For short strings this is cheaper than IndexOfAny.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> BlockAt(ReadOnlySpan<byte> json, int at) =>
        at <= json.Length - Vector128<byte>.Count ? Vector128.Create(json.Slice(at, Vector128<byte>.Count)) : LastBlock(json, at);

    private static Vector128<byte> LastBlock(ReadOnlySpan<byte> json, int at)
    {
        int lastWhole = json.Length - Vector128<byte>.Count;
        if (lastWhole >= 0)
        {
            Vector128<byte> shifted = Vector128<byte>.Indices + Vector128.Create((byte)(at - lastWhole));
            return Vector128.Shuffle(Vector128.Create(json[lastWhole..]), shifted);
        }

        Span<byte> padded = stackalloc byte[Vector128<byte>.Count];
        padded.Clear();
        json[at..].CopyTo(padded);
        return Vector128.Create<byte>(padded);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> Equal(Vector128<byte> bytes, char sign) => Vector128.Equals(bytes, Vector128.Create((byte)sign));
}

using System.Buffers;
using System.Numerics;
using System.Runtime.Intrinsics;

namespace LogBroker.Server;

/// <summary>One step of a path: a member's name, or else an index; -1 is any element.</summary>
internal readonly record struct JsonStep(SoughtText? Name, int Index);

/// <summary>
/// Follows a path through JSON, and hands the fields at its end to a condition. It checks no more than it must, and just ends where the
/// bytes are no JSON: <c>Utf8JsonReader</c> would throw for every such record. It recurses only as deep as the path goes.
/// </summary>
internal ref struct JsonWalk
{
    private static readonly SearchValues<byte> Structure = SearchValues.Create("\"{}[]"u8);

    private readonly ReadOnlySpan<byte> _json;
    private readonly JsonStep[] _path;
    private readonly ConditionMatcher _condition;
    private int _at;

    private JsonWalk(ReadOnlySpan<byte> json, JsonStep[] path, ConditionMatcher condition)
    {
        _json = json;
        _path = path;
        _condition = condition;

        // A byte order mark, or the zero and the schema's id that the serializers of a schema registry write.
        _at = json is [0xEF, 0xBB, 0xBF, ..] ? 3 : json is [0, _, _, _, _, ..] ? 5 : 0;
    }

    /// <summary>True when the condition holds for any field at the end of the path.</summary>
    public static bool Finds(ReadOnlySpan<byte> json, JsonStep[] path, ConditionMatcher condition) =>
        new JsonWalk(json, path, condition).Visit(0, opensArray: true);

    /// <summary>Looks at the value that comes next. When the answer is false, the walk stands behind it.</summary>
    /// <param name="step">How many steps led here.</param>
    /// <param name="opensArray">True when an array that the path does not name stands for each of its elements.</param>
    private bool Visit(int step, bool opensArray)
    {
        int first = Peek();
        int start = _at;
        if (step == _path.Length)
        {
            SkipValue();
            if (_at > start && _condition.HoldsForField(_json[start.._at]))
            {
                return true;
            }

            if (first != '[' || !opensArray)
            {
                return false;
            }

            _at = start;
            return VisitElements(step, index: -1, opensArray: false);
        }

        (SoughtText? name, int index) = _path[step];
        switch (first)
        {
            case '{' when name is not null:
                return VisitMembers(step + 1, name);
            case '[' when name is null:
                return VisitElements(step + 1, index, opensArray: true);
            case '[' when opensArray:
                return VisitElements(step, index: -1, opensArray: false);
            default:
                SkipValue();
                return false;
        }
    }

    private bool VisitMembers(int step, SoughtText name)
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
            if (!(isEscaped ? name.IsString(_json[start..end]) : name.Is(_json[start..end])))
            {
                SkipValue();
            }
            else if (Visit(step, opensArray: true))
            {
                return true;
            }
        }
        while (Peek() == ',');

        return Leave('}');
    }

    private bool VisitElements(int step, int index, bool opensArray)
    {
        int current = 0;
        do
        {
            _at++;
            if (index >= 0 && current++ != index)
            {
                SkipValue();
            }
            else if (Visit(step, opensArray))
            {
                return true;
            }
        }
        while (Peek() == ',');

        return Leave(']');
    }

    /// <summary>Goes behind the bracket that must come next; if it does not, to the end. Always false: nothing was found.</summary>
    private bool Leave(char bracket)
    {
        _at = Peek() == bracket ? _at + 1 : _json.Length;
        return false;
    }

    /// <summary>Skips white space, and returns the byte behind it; -1 at the end.</summary>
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

    private void SkipNested()
    {
        int depth = 0;
        do
        {
            int plain = _json[_at..].IndexOfAny(Structure);
            if (plain < 0)
            {
                _at = _json.Length;
                return;
            }

            _at += plain;
            if (_json[_at] == '"')
            {
                SkipString();
            }
            else
            {
                depth += _json[_at++] is (byte)'{' or (byte)'[' ? 1 : -1;
            }
        }
        while (depth > 0);
    }

    /// <summary>Goes from an opening quote to behind the closing one. True when the string has an escape.</summary>
    private bool SkipString()
    {
        ReadOnlySpan<byte> json = _json;
        bool isEscaped = false;
        int at = _at + 1;
        while (at < json.Length)
        {
            // Most strings are short: one vector in line is faster than a call of IndexOfAny.
            if (at <= json.Length - Vector128<byte>.Count)
            {
                Vector128<byte> some = Vector128.Create(json[at..]);
                uint stops = (Vector128.Equals(some, Vector128.Create((byte)'"')) | Vector128.Equals(some, Vector128.Create((byte)'\\')))
                    .ExtractMostSignificantBits();
                at += stops == 0 ? Vector128<byte>.Count - 1 : BitOperations.TrailingZeroCount(stops);
            }

            byte found = json[at++];
            if (found == '"')
            {
                break;
            }

            if (found == '\\')
            {
                isEscaped = true;
                at++;
            }
        }

        _at = Math.Min(at, json.Length);
        return isEscaped;
    }
}

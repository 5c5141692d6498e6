using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Schemas;

/// <summary>
/// The text of a <c>.proto</c> file, checked against the limits and without its comments (G16). The parser reads it one statement
/// at a time, so each read can check the depth of the stack.
/// </summary>
internal sealed partial class ProtoSource : TextReader
{
    public const int NameCharsMax = 512;

    /// <summary>The parser compares each name with all earlier ones of its message or file.</summary>
    private const int DeclarationsMax = 5000;

    private const int PairsMax = 50_000_000;

    /// <summary>The parser copies an option's name into each value within it.</summary>
    private const int OptionCharsMax = 32_000_000;

    /// <summary>Each part of a name counts this much more than its length towards <see cref="OptionCharsMax"/>.</summary>
    private const int NamePartOverheadChars = 8;

    private readonly List<(string Text, int Line)> _statements = [];
    private readonly Stack<Block> _blocks = [];
    private readonly List<string> _tokens = [];
    private readonly bool _cutsMessages;
    private int _line = 1;
    private int _next;
    private long _pairs;

    /// <summary>The size of the tokens since the last delimiter, which may be the name of an option.</summary>
    private long _nameChars;

    private long _optionChars;

    /// <param name="text">The file.</param>
    /// <param name="cutsMessages">True to hand the parser large messages in <see cref="ProtoParts"/>.</param>
    public ProtoSource(string text, bool cutsMessages)
    {
        _cutsMessages = cutsMessages;
        Scan(text);
    }

    /// <summary>True if a message was cut into parts.</summary>
    public bool HasParts { get; private set; }

    /// <summary>The imported paths, in order.</summary>
    public List<(string Path, bool IsPublic)> Imports { get; } = [];

    public override string? ReadLine()
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        return _next < _statements.Count ? _statements[_next++].Text : null;
    }

    /// <summary>Translates a line number of the parser to that of the file.</summary>
    public int LineOf(int parserLine) =>
        _statements.Count == 0 ? 1 : _statements[Math.Clamp(parserLine - 1, 0, _statements.Count - 1)].Line;

    [GeneratedRegex("""\s+|//[^\n]*|/\*(?s:.*?)\*/|/\*|"(?>(?:[^"\\\r\n]+|\\[^\r\n])*)"|'(?>(?:[^'\\\r\n]+|\\[^\r\n])*)'|[\w.+-]+|.""")]
    private static partial Regex Token();

    private static bool IsString(string token) => token[0] is '"' or '\'';

    private static bool IsNumber(string token) => token[0] is (>= '0' and <= '9') or '-' or '.';

    private InvalidSchemaException Invalid(string problem) => new($"line {_line}: {problem}");

    private void Scan(string text)
    {
        _blocks.Push(new Block('\0', new Scope()));
        foreach (ValueMatch match in Token().EnumerateMatches(text))
        {
            ReadOnlySpan<char> token = text.AsSpan(match.Index, match.Length);
            if (token is "\"" or "'" or "/*")
            {
                throw Invalid($"the {(token is "/*" ? "comment" : "string")} that begins with {token} has no end");
            }

            if (!char.IsWhiteSpace(token[0]) && !token.StartsWith("//") && !token.StartsWith("/*"))
            {
                Add(token.ToString());
            }
            else if (token.Contains('\n'))
            {
                _line += token.Count('\n');
            }
        }

        if (_blocks.Count > 1)
        {
            throw Invalid($"the file ends, but a {_blocks.Peek().Closer} is missing");
        }

        EndStatement();
    }

    private void Add(string token)
    {
        CheckSizeLimits(token);
        switch (token)
        {
            case ";":
                CountDeclaration();
                AddDelimiter(token);
                EndStatement();
                CutIfLarge(_blocks.Peek());
                break;
            case ",":
                CountDeclaration();
                AddDelimiter(token);
                break;
            case "{":
                CountDeclaration();
                Open('{');
                AddDelimiter(token);
                EndStatement();
                break;
            case "}":
                Close('}');
                AddDelimiter(token);
                EndStatement();
                break;
            case "[":
                Open('[');
                AddDelimiter(token);
                break;
            case "]":
                Close(']');
                AddWord(token); // it may end the name of an extension, as in [my.extension] { ... }
                break;
            default:
                AddWord(token);
                break;
        }
    }

    private void CheckSizeLimits(string token)
    {
        if (token.Length > NameCharsMax && !IsString(token))
        {
            throw Invalid($"a name has {token.Length} characters, but the limit is {NameCharsMax}");
        }

        _optionChars += _blocks.Peek().OptionNameChars;
        if (_optionChars > OptionCharsMax)
        {
            throw Invalid($"written with their full names, the options exceed the limit of {OptionCharsMax} characters");
        }
    }

    private void AddDelimiter(string token)
    {
        _nameChars = 0;
        _tokens.Add(token);
    }

    private void AddWord(string token)
    {
        if (!IsString(token))
        {
            int parts = 1 + token.Count('.');
            _nameChars += token.Length + (parts * NamePartOverheadChars);
        }

        // The parser takes the plus of 1e+30 for a symbol.
        _tokens.Add(IsNumber(token) ? token.Replace("e+", "e", StringComparison.OrdinalIgnoreCase) : token);
    }

    private void CutIfLarge(Block block)
    {
        int declarationsInPart = block.Scope.Declarations - block.Scope.DeclarationsAtCut;
        if (_cutsMessages && block.IsMessage && declarationsInPart >= ProtoParts.DeclarationsPerPart)
        {
            block.Scope.DeclarationsAtCut = block.Scope.Declarations;
            _statements.Add((ProtoParts.Cut(_statements.Count), _line));
            HasParts = true;
        }
    }

    private void CountDeclaration()
    {
        int earlier = _blocks.Peek().Scope.Declarations++;
        bool isEnum = _blocks.Peek().IsEnum;
        if (earlier >= DeclarationsMax && !isEnum)
        {
            throw Invalid($"a message or file has more than the limit of {DeclarationsMax} declarations");
        }

        if (!isEnum || _tokens is ["reserved", ..])
        {
            _pairs += earlier;
        }

        if (_pairs > PairsMax)
        {
            throw Invalid($"the file exceeds the limit of {PairsMax} pairs of declarations in one scope; move large types to other files");
        }
    }

    private void Open(char bracket)
    {
        if (_blocks.Count > SchemaLimits.ProtobufNestingMax)
        {
            throw Invalid($"the schema nests deeper than the limit of {SchemaLimits.ProtobufNestingMax}");
        }

        Block outer = _blocks.Peek();
        bool isOption = bracket == '[' || outer.IsOption || _tokens is [.., "="];
        _blocks.Push(new Block(bracket == '{' ? '}' : ']', _tokens is ["oneof" or "extend", _] ? outer.Scope : new Scope())
        {
            IsMessage = !isOption && _tokens is ["message", _],
            IsEnum = _tokens is ["enum", _],
            IsOption = isOption,
            OptionNameChars = isOption && (outer.IsOption || _tokens is [.., "="]) ? outer.OptionNameChars + _nameChars : 0,
        });
    }

    private void Close(char bracket)
    {
        Block closed = _blocks.Pop();
        if (closed.Closer != bracket)
        {
            throw Invalid($"this {bracket} closes nothing, or another kind of bracket");
        }
    }

    private void EndStatement()
    {
        if (_blocks.Count == 1 && _tokens is ["import", .., ['"' or '\'', .., _] path, ";"])
        {
            Imports.Add((path[1..^1], _tokens[1] == "public"));
            // The parser does not need imports, and knows no weak ones.
            _tokens.Clear();
        }

        _statements.Add((new StringBuilder().AppendJoin(' ', _tokens).ToString(), _line));
        _tokens.Clear();
    }

    /// <summary>An open bracket. The declarations of a oneof or an extend belong to the scope around it.</summary>
    private readonly record struct Block(char Closer, Scope Scope)
    {
        public bool IsMessage { get; init; }

        public bool IsEnum { get; init; }

        public bool IsOption { get; init; }

        public long OptionNameChars { get; init; }
    }

    private sealed class Scope
    {
        public int Declarations { get; set; }

        public int DeclarationsAtCut { get; set; }
    }
}

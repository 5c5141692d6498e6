using System.Globalization;
using System.Text;
using LogBroker.Protocol;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace LogBroker.Cli;

/// <summary>A key of a YAML mapping with its value, and the key's line.</summary>
internal sealed record YamlEntry(string Key, YamlNode Value, int Line);

/// <summary>
/// Reads the nodes of a YAML document. Every scalar is text, whatever it looks like. A node of the wrong shape is added to the problems,
/// and reads as empty or null.
/// </summary>
internal sealed class YamlInput(FileProblems problems)
{
    /// <summary>The library builds nested nodes by recursion.</summary>
    private const int DepthMax = 16;

    public static int LineOf(YamlNode node) => (int)node.Start.Line;

    /// <summary>Returns the root of the only document; null after a problem.</summary>
    public YamlNode? Load(string text)
    {
        text = text.ReplaceLineEndings("\n");
        var stream = new YamlStream();
        try
        {
            CheckEvents(text);
            stream.Load(new StringReader(text));
        }
        catch (YamlException e)
        {
            AddSyntaxError(e, text.Split('\n'));
            return null;
        }

        YamlNode[] roots = [.. stream.Documents.Select(document => document.RootNode).Where(root => !IsEmpty(root))];
        if (roots.Length == 0)
        {
            problems.Add(null, "it is empty; `logbroker cluster export` writes a file to begin with");
        }
        else if (roots.Length > 1)
        {
            problems.Add(LineOf(roots[1]), "a second document begins here; join the sections, and remove the line ---");
        }

        return roots.Length == 1 ? roots[0] : null;
    }

    /// <summary>The entries of a mapping with any keys.</summary>
    public List<YamlEntry> Entries(YamlNode node, string what)
    {
        List<YamlEntry> entries = [];
        if (node is not YamlMappingNode mapping)
        {
            AddUnlessEmpty(node, $"{what} must consist of lines KEY: VALUE");
            return entries;
        }

        foreach ((YamlNode key, YamlNode value) in mapping.Children)
        {
            if (Text(key, $"a key of {what}") is { } name)
            {
                entries.Add(new YamlEntry(name, value, LineOf(key)));
            }
        }

        return entries;
    }

    /// <summary>The entries of a mapping that may have only some keys.</summary>
    public Dictionary<string, YamlEntry> Fields(YamlNode node, string what, params IReadOnlyList<string> keys)
    {
        Dictionary<string, YamlEntry> fields = [];
        foreach (YamlEntry entry in Entries(node, what))
        {
            if (keys.Contains(entry.Key))
            {
                fields[entry.Key] = entry;
                continue;
            }

            string known = Suggestions.Nearest(entry.Key, keys) is { } near ? $"did you mean {near}?" : $"it has {string.Join(", ", keys)}";
            problems.Add(entry.Line, $"unknown key {ShownValue.Of(entry.Key)} in {what}; {known}");
        }

        return fields;
    }

    public IList<YamlNode> Items(YamlNode node, string what)
    {
        if (node is YamlSequenceNode sequence)
        {
            return sequence.Children;
        }

        AddUnlessEmpty(node, $"{what} must be a list, whose items begin with -");
        return [];
    }

    /// <summary>One text, or a list of different ones.</summary>
    public List<string> Texts(YamlEntry entry)
    {
        List<string> texts = [];
        foreach (YamlNode item in entry.Value is YamlSequenceNode sequence ? sequence.Children : [entry.Value])
        {
            if (Text(item, entry.Key) is not { } text)
            {
                continue;
            }

            if (texts.Contains(text))
            {
                problems.Add(LineOf(item), $"{entry.Key} has {ShownValue.Of(text)} twice");
                continue;
            }

            texts.Add(text);
        }

        return texts;
    }

    /// <summary>Null also for an entry that is missing.</summary>
    public string? Text(YamlEntry? entry) => entry is null ? null : Text(entry.Value, entry.Key);

    /// <summary>A number from 1; null also for an entry that is missing.</summary>
    public int? Count(YamlEntry? entry)
    {
        if (Text(entry) is not { } text)
        {
            return null;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0)
        {
            return count;
        }

        problems.Add(entry!.Line, $"{entry.Key}: {ShownValue.Of(text)} is not a whole number from 1 to {int.MaxValue}");
        return null;
    }

    private static bool IsEmpty(YamlNode node) => node is YamlScalarNode { Style: ScalarStyle.Plain, Value: "" };

    /// <summary>Finds what the library's nodes would hide, or report without a name.</summary>
    private static void CheckEvents(string text)
    {
        var parser = new Parser(new StringReader(text));
        for (int depth = 0; MoveNext(parser);)
        {
            ParsingEvent current = parser.Current!;
            depth += current.NestingIncrease;
            if (depth > DepthMax)
            {
                throw new YamlException(current.Start, current.End, $"more than {DepthMax} levels are nested");
            }

            if (current is NodeEvent { Tag.IsEmpty: false })
            {
                throw new YamlException(current.Start, current.End, "a tag is not supported; put text that begins with ! in quotes");
            }
        }
    }

    /// <summary>The library fails without a position at some unclosed brackets.</summary>
    private static bool MoveNext(Parser parser)
    {
        Mark last = parser.Current?.End ?? Mark.Empty;
        try
        {
            return parser.MoveNext();
        }
        catch (InvalidOperationException e)
        {
            throw new YamlException(last, last, "a bracket is not closed", e);
        }
    }

    private static bool IsIndentedWithTab(string line) => line.TrimStart(' ').StartsWith('\t');

    /// <summary>Names a character of a line that YAML does not take for what it looks like; null if there is none.</summary>
    private static string? HintAt(string line)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(line);
        string? disguise = Enumerable.Range(0, bytes.Length)
            .Select(at => SavedText.Disguise(bytes, 0, at)).FirstOrDefault(found => found is not null);
        return line switch
        {
            _ when disguise is not null => $"; the line has {disguise}",
            _ when IsIndentedWithTab(line) => "; indent with spaces, not tabs",
            _ when line.Contains('*') => "; put text that begins with * in quotes",
            _ => null,
        };
    }

    /// <summary>The library reports a tab at the token before it.</summary>
    private void AddSyntaxError(YamlException failure, string[] lines)
    {
        int at = Math.Clamp((int)failure.Start.Line - 1, 0, lines.Length - 1);
        if (failure.Message.Contains(" tab ", StringComparison.Ordinal))
        {
            at = Math.Max(at, Array.FindIndex(lines, at, IsIndentedWithTab));
        }

        problems.Add(at + 1, $"not valid YAML: {failure.Message.TrimEnd('.')}{HintAt(lines[at])}");
    }

    private string? Text(YamlNode node, string what)
    {
        if (node is YamlScalarNode scalar && !IsEmpty(node))
        {
            return scalar.Value;
        }

        problems.Add(LineOf(node), IsEmpty(node) ? $"{what} has no value; write '' for an empty one" : $"{what} must be a single value");
        return null;
    }

    private void AddUnlessEmpty(YamlNode node, string problem)
    {
        if (!IsEmpty(node))
        {
            problems.Add(LineOf(node), problem + HintAt((node as YamlScalarNode)?.Value ?? ""));
        }
    }
}

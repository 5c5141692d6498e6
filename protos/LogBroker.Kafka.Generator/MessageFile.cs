using System.Globalization;
using System.Text.RegularExpressions;

namespace LogBroker.Kafka.Generator;

/// <summary>
/// A file that describes the messages of an API, or a struct. The first line names it, the versions that can be read and written, and the
/// first flexible one; then come <c>request</c> and <c>response</c>, or <c>body</c>, with one field per line:
/// <code>
///   Name: type @versions tag N = default
/// </code>
/// A type is <c>bool int8 int16 uint16 int32 int64 float64 uuid string bytes records</c> or the name of a struct, whose fields follow its
/// first use, indented by four more spaces. Brackets make a type an array. <c>?</c> allows null, <c>?N</c> from version N on. A field
/// without versions exists in every version of its struct. Tagged fields with their default are not written, so a tagged number with
/// <c>?</c> is written whenever it is set. The type <c>flag</c> is a tagged field without content, which is true if it is present.
/// </summary>
internal sealed class MessageFile
{
    private static readonly Regex HeaderLine = new(
        @"^(?:api (?<key>\d+)|struct) (?<name>\w+), versions (?<min>\d+)-(?<max>\d+), flexible (?:never|from (?<flexible>\d+))$");

    private static readonly Regex FieldLine = new(
        @"^(?<in> +)(?<name>\w+): (?<array>\[)?(?<type>\w+)\]?(?<null>\?(?<since>\d+)?)?(?: @(?<versions>[\d+-]+))?(?: tag (?<tag>\d+))?"
        + @"(?: = (?<default>\S+))?$");

    private MessageFile()
    {
    }

    /// <summary>The parse error, or null.</summary>
    public string? Error { get; private set; }

    public string Name { get; private set; } = "";

    /// <summary>The API key; -1 for a struct.</summary>
    public int Key { get; private set; } = -1;

    public int VersionMin { get; private set; }

    public int VersionMax { get; private set; }

    /// <summary>The first version with compact lengths and tagged fields.</summary>
    public int FlexibleFrom { get; private set; } = int.MaxValue;

    public List<Message> Messages { get; } = [];

    public static MessageFile Parse(string fileName, string text)
    {
        var file = new MessageFile();
        string[] lines = [.. text.Replace("\r", "").Split('\n').Where(l => l.Trim().Length > 0 && l[0] != '#')];
        if (lines.Length == 0 || HeaderLine.Match(lines[0]) is not { Success: true } head)
        {
            file.Error = $"{fileName}: the first line is not 'api KEY NAME, versions A-B, flexible from N'";
            return file;
        }

        file.Name = head.Groups["name"].Value;
        file.Key = head.Groups["key"].Success ? Number(head.Groups["key"]) : -1;
        file.VersionMin = Number(head.Groups["min"]);
        file.VersionMax = Number(head.Groups["max"]);
        file.FlexibleFrom = head.Groups["flexible"].Success ? Number(head.Groups["flexible"]) : int.MaxValue;
        for (int at = 1; at < lines.Length && file.Error is null;)
        {
            file.Error = file.ReadMessage(fileName, lines, ref at);
        }

        return file;
    }

    private static int Number(Group group) => int.Parse(group.Value, CultureInfo.InvariantCulture);

    private string? ReadMessage(string fileName, string[] lines, ref int at)
    {
        string? suffix = lines[at] switch { "request" => "Request", "response" => "Response", "body" => "", _ => null };
        if (suffix is null)
        {
            return $"{fileName}: '{lines[at]}' is neither request, response nor body";
        }

        at++;
        var message = new Message(Name + suffix, this);
        var parents = new Stack<(int Indent, List<Field> Fields)>();
        parents.Push((0, message.Fields));
        for (; at < lines.Length && lines[at][0] == ' '; at++)
        {
            Match match = FieldLine.Match(lines[at]);
            int indent = match.Groups["in"].Length;
            while (match.Success && parents.Peek().Indent >= indent)
            {
                parents.Pop();
            }

            if (!match.Success || indent != (parents.Count * 4))
            {
                return $"{fileName}: '{lines[at].Trim()}' is no field, or stands in a wrong column";
            }

            Field field = FieldOf(match);
            parents.Peek().Fields.Add(field);
            if (field.IsStruct)
            {
                bool isNew = !message.Structs.TryGetValue(field.Type, out List<Field>? fields);
                message.Structs[field.Type] = fields ??= [];
                parents.Push((indent, isNew ? fields : []));
            }
        }

        Messages.Add(message);
        return null;
    }

    private static Field FieldOf(Match match) => new(
        match.Groups["name"].Value,
        match.Groups["type"].Value,
        match.Groups["array"].Success,
        NullableFrom(match),
        match.Groups["versions"].Success ? match.Groups["versions"].Value : "",
        match.Groups["tag"].Success ? Number(match.Groups["tag"]) : -1,
        match.Groups["default"].Success ? match.Groups["default"].Value : null);

    private static int NullableFrom(Match match)
    {
        if (!match.Groups["null"].Success)
        {
            return -1;
        }

        return match.Groups["since"].Success ? Number(match.Groups["since"]) : 0;
    }
}

/// <summary>A message, with its nested structs by name.</summary>
internal sealed class Message(string name, MessageFile file)
{
    public string Name { get; } = name;

    public MessageFile File { get; } = file;

    public List<Field> Fields { get; } = [];

    public SortedDictionary<string, List<Field>> Structs { get; } = new(StringComparer.Ordinal);
}

/// <summary>A field of a message or struct.</summary>
internal sealed class Field(string name, string type, bool isArray, int nullableFrom, string versions, int tag, string? @default)
{
    public string Name { get; } = name;

    public string Type { get; } = type;

    public bool IsArray { get; } = isArray;

    /// <summary>The first version in which it may be null, or -1.</summary>
    public int NullableFrom { get; } = nullableFrom;

    public bool IsNullable => NullableFrom >= 0 || (IsTagged && IsStruct && !IsArray);

    /// <summary>Its tag, or -1.</summary>
    public int Tag { get; } = tag;

    public bool IsTagged => Tag >= 0;

    public string? Default { get; } = @default;

    public bool IsStruct => char.IsUpper(Type[0]);

    /// <summary>A C# condition on <c>version</c> that holds for the versions with this field; "" for all versions.</summary>
    public string Condition
    {
        get
        {
            if (versions.Length == 0)
            {
                return "";
            }

            string[] bounds = versions.TrimEnd('+').Split('-');
            if (versions.EndsWith("+", StringComparison.Ordinal))
            {
                return $"version >= {bounds[0]}";
            }

            return bounds.Length == 1 ? $"version == {bounds[0]}" : $"version is >= {bounds[0]} and <= {bounds[1]}";
        }
    }
}

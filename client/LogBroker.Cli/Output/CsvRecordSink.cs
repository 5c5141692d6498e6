using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Writes a CSV header and a row per record, with its parts (key, offset, …) or fields of its JSON value. Null becomes an empty cell, and
/// binary data hex.
/// </summary>
internal sealed partial class CsvRecordSink : RecordSink
{
    private const string AllFields = "*";

    private static readonly Dictionary<string, (string Name, Func<ShownRecord, string> Cell)> Parts = new()
    {
        ["%t"] = ("topic", r => r.Topic),
        ["%p"] = ("partition", r => OutputText.Plain(r.Partition)),
        ["%o"] = ("offset", r => OutputText.Plain(r.Offset)),
        ["%d"] = ("timestamp", r => TimestampText.Of(r.TimestampMs)),
        ["%T"] = ("timestampMs", r => OutputText.Plain(r.TimestampMs)),
        ["%k"] = ("key", r => Text(r.Key)),
        ["%v"] = ("value", r => Text(r.Value)),
        ["%h"] = ("headers", r => string.Join(',', r.Headers.Select(h => $"{h.Key}:{Text(h.Value)}"))),
    };

    private readonly CommandContext _context;
    private readonly CsvRowWriter _rows;
    private readonly string[] _requested;
    private readonly HashSet<string> _warned = [];
    private readonly HashSet<string> _unseen;
    private readonly JsonFields _fields = new();
    private readonly Dictionary<string, int> _paths;
    private (string Name, Func<ShownRecord, string> Cell)[] _columns = [];
    private HashSet<string>? _firstFields;

    /// <param name="context">Provides stdout, and stderr for warnings.</param>
    /// <param name="columns">The value of <c>--columns</c>; null for the parts of a record.</param>
    /// <param name="separator">The cell separator.</param>
    /// <exception cref="CliException">A column is invalid.</exception>
    public CsvRecordSink(CommandContext context, string? columns = null, char separator = ',')
        : base(context.Host.Stdout)
    {
        _context = context;
        _rows = new CsvRowWriter(separator, context.IsForSpreadsheet);
        _requested = [.. Column().Matches(columns ?? "%t,%p,%o,%d,%k,%v,%h").Select(m => m.Value.Trim())];
        _unseen = [.. _requested.Where(c => c != AllFields && !Parts.ContainsKey(c))];
        if (_unseen.FirstOrDefault(c => c is "" or ['%', _]) is { } wrong)
        {
            throw CliException.Usage(
                $"--columns: {ShownValue.Of(wrong)} is not a column", $"expected names of fields, '*', or {string.Join(' ', Parts.Keys)}");
        }

        _paths = _unseen.ToDictionary(path => path, path => _fields.AddPath(path, "--columns"));
    }

    protected override void Append(in ShownRecord record)
    {
        ShownRecord shown = record;
        if (Count == 1)
        {
            _firstFields = _requested.Contains(AllFields) ? [.. FieldsOf(shown)] : null;
            WriteHeader(_firstFields is null ? [] : FieldsOf(shown).Distinct());
        }
        else if (_firstFields is { } known && FieldsOf(shown).Find(name => !known.Contains(name)) is { } other)
        {
            WarnOnce("other", shown, $"has the field {ShownValue.Of(other)}, which the first record lacks; --columns '*,NAME' adds one");
        }

        ReadFields(shown);
        _rows.Write(_columns.Select(c => c.Cell(shown)), Pending);
    }

    protected override void AppendEnd()
    {
        if (Count == 0)
        {
            WriteHeader([]);
        }
        else if (_unseen.Count > 0)
        {
            _context.Info($"warning: no record has the field {string.Join(" or ", _unseen.Select(name => ShownValue.Of(name)))}");
        }
    }

    /// <summary>Matches one entry of <c>--columns</c>: everything up to the next comma that is not in a quoted name.</summary>
    [GeneratedRegex("""(?<=^|,)(?:(?<=^|[,.\[ ])(?:"(?:\\.|[^"\\])*"|'[^']*')(?=$|[,.\[\] ])|[^,])*""")]
    private static partial Regex Column();

    private static string Text(ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is not { } some)
        {
            return "";
        }

        return OutputText.IsText(some.Span) ? Encoding.UTF8.GetString(some.Span) : OutputText.Hex(some.Span);
    }

    private void WriteHeader(IEnumerable<string> fields)
    {
        _columns =
        [
            .. _requested.SelectMany(c => c == AllFields ? fields.Except(_requested).Select(name => Field(name, _fields.AddName(name)))
                : [Parts.TryGetValue(c, out (string, Func<ShownRecord, string>) part) ? part : Field(c, _paths[c])]),
        ];
        _firstFields?.UnionWith(_requested);
        if (_columns.Length > 0)
        {
            _rows.Write(_columns.Select(c => c.Name), Pending);
        }
    }

    private (string Name, Func<ShownRecord, string> Cell) Field(string name, int field) => (name, _ => Text(_fields.TextOf(field)));

    private void ReadFields(ShownRecord record)
    {
        try
        {
            _fields.Read(record.Value is { } value ? value.Span : "{}"u8);
        }
        catch (JsonException)
        {
            WarnNotJsonObject(record);
        }

        _unseen.RemoveWhere(path => _fields.KindOf(_paths[path]) != JsonTokenType.None);
    }

    private List<string> FieldsOf(ShownRecord record)
    {
        try
        {
            return record.Value is { } value ? JsonFields.NamesOf(value.Span) : [];
        }
        catch (JsonException)
        {
            WarnNotJsonObject(record);
            return [];
        }
    }

    private void WarnNotJsonObject(ShownRecord record) =>
        WarnOnce("json", record, "is not a JSON object, so its fields are empty; %v is the value");

    private void WarnOnce(string kind, ShownRecord record, string what)
    {
        if (_warned.Add(kind))
        {
            _context.Info($"warning: the value at {record.Topic}/{record.Partition}, offset {record.Offset}, {what}");
        }
    }
}

using System.Collections;
using System.Text;

namespace LogBroker.Cli;

/// <summary>One named value of an <see cref="OutputRecord"/>.</summary>
/// <param name="Name">The proto JSON name.</param>
/// <param name="Value">A string, long, int, bool, double, null, binary data, a record, or a list of strings, numbers or records.</param>
/// <param name="Human">How a table shows it, when that differs from the plain value.</param>
/// <param name="InTable">False for a field that tables omit.</param>
/// <param name="InJson">False for a field that JSON omits, such as a summary of data that JSON has in full.</param>
internal sealed record OutputField(string Name, object? Value, string? Human, bool InTable, bool InJson);

/// <summary>
/// The named fields that a command prints about one item, such as a topic or a node; not a Kafka record. JSON uses the names and values, a
/// table the human-readable forms, and TSV the plain values.
/// </summary>
internal sealed class OutputRecord : IEnumerable<OutputField>
{
    private readonly List<OutputField> _fields = [];

    /// <summary>
    /// Adds a field; see <see cref="OutputField"/>. Collection initializers call this: <c>{ name, value, human, inTable }</c>.
    /// </summary>
    public void Add(string name, object? value, string? human = null, bool inTable = true, bool inJson = true) =>
        _fields.Add(new OutputField(name, value, human, inTable, inJson));

    /// <summary>Adds a key or value. Tables show binary data as hex; JSON has UTF-8 as a string, and other bytes in NAMEBase64.</summary>
    public void AddBytes(string name, ReadOnlyMemory<byte>? content, int shownCharsMax = int.MaxValue)
    {
        if (content is not { } bytes)
        {
            Add(name, null);
            return;
        }

        bool isText = OutputText.IsText(bytes.Span);
        string shown = isText ? Encoding.UTF8.GetString(bytes.Span) : OutputText.Hex(bytes.Span);
        Add(name, isText ? shown : bytes, shown.Length > shownCharsMax ? shown[..shownCharsMax] + "…" : null, inJson: isText);
        if (!isText)
        {
            bool isUtf8 = RecordJson.IsText(bytes.Span);
            string inJson = isUtf8 ? Encoding.UTF8.GetString(bytes.Span) : Convert.ToBase64String(bytes.Span);
            Add(isUtf8 ? name : name + "Base64", inJson, inTable: false);
        }
    }

    /// <summary>Adds a key or value that may have been decoded, with the fields that <see cref="RecordJson"/> gives it.</summary>
    public void AddDecoded(string name, ReadOnlyMemory<byte>? content, Decoding? decoding, int shownCharsMax = int.MaxValue)
    {
        if (decoding?.Json is { } json)
        {
            string text = Encoding.UTF8.GetString(json);
            Add(name, text, text.Length > shownCharsMax ? text[..shownCharsMax] + "…" : null, inJson: false);
            Add(name + "SchemaId", decoding.Id.Number, inTable: false);
            Add(name, decoding, inTable: false);
            return;
        }

        if (decoding is not null)
        {
            Add(name + "Error", decoding.Failure, inTable: false);
        }

        AddBytes(name, content, shownCharsMax);
    }

    /// <summary>The fields that are not records or lists of records.</summary>
    public IEnumerable<OutputField> Scalars => _fields.Where(f => f.Value is not (OutputRecord or IReadOnlyList<OutputRecord>));

    /// <summary>The fields that are lists of records.</summary>
    public IEnumerable<(string Name, IReadOnlyList<OutputRecord> Items)> Lists =>
        _fields.Where(f => f.Value is IReadOnlyList<OutputRecord>).Select(f => (f.Name, (IReadOnlyList<OutputRecord>)f.Value!));

    public IEnumerator<OutputField> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

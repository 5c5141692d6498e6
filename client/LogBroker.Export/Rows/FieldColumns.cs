using System.Text;
using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Export.Shredding;
using LogBroker.Schemas;

namespace LogBroker.Export.Rows;

/// <summary>The columns for the fields of all values in a file. A value that is no record is the field <c>value</c>.</summary>
internal sealed class FieldColumns
{
    /// <summary>A type that would take a file past this many columns gets none, and its records keep their JSON.</summary>
    private const int ColumnsMax = 5000;

    private readonly Dictionary<PayloadType, PayloadColumns> _byType = new(ReferenceEqualityComparer.Instance);
    private readonly GroupColumn _root;
    private readonly JsonText _text;

    /// <param name="types">The types of the values.</param>
    /// <param name="root">The root of the file's schema.</param>
    /// <param name="reserved">The names of the file's other columns, each with one underscore in front.</param>
    /// <param name="text">Holds the JSON of each value.</param>
    public FieldColumns(IEnumerable<PayloadType> types, ColumnPlace root, string[] reserved, JsonText text)
    {
        _text = text;
        var common = DecodedType.Record([]);
        HashSet<PayloadType> included = new(ReferenceEqualityComparer.Instance);
        foreach (PayloadType type in types)
        {
            DecodedType wider = CommonType.Of(common, AsRecord(type));
            if (wider.Leaves.Count() <= ColumnsMax)
            {
                common = wider;
                included.Add(type);
            }
        }

        _root = GroupColumn.Struct(
            root, [.. ColumnTypes.Named(common).Select(field => ColumnTypes.Create(field.Type, root.Child(Escape(field.Name, reserved))))]);
        foreach (PayloadType type in types)
        {
            _byType[type] = new PayloadColumns(
                type.Name is null ? null : Encoding.UTF8.GetBytes(type.Name),
                type.Type.Leaves.Any(leaf => leaf.Kind == DecodedKind.Union),
                included.Contains(type) ? new RecordShredder(AsRecord(type), common, _root, text) : null);
        }
    }

    public Column[] Columns => _root.Children;

    public PayloadColumns this[PayloadType type] => _byType[type];

    /// <summary>Adds a row without fields.</summary>
    public void AddNulls() => _root.AddEmpty(0);

    /// <summary>Adds the decoded value. False if the columns lack some of it.</summary>
    public bool Add(PayloadType type, PayloadColumns columns)
    {
        var json = new Utf8JsonReader(_text.Buffer.WrittenSpan, new JsonReaderOptions { MaxDepth = SchemaLimits.RecordDepthMax + 1 });
        json.Read();
        bool isRecord = type.Type.Kind == DecodedKind.Record;
        if (columns.Shredder is not { } shredder || (isRecord && json.TokenType != JsonTokenType.StartObject))
        {
            AddNulls();
            return false;
        }

        return isRecord ? shredder.Add(ref json, 0) : shredder.AddOnlyField(ref json, 0);
    }

    private static DecodedType AsRecord(PayloadType type) =>
        type.Type.Kind == DecodedKind.Record ? type.Type : DecodedType.Record([new DecodedField("value", type.Type)]);

    /// <summary>A reserved name in any case gets one more underscore, and so does each name that this could result in.</summary>
    private static string Escape(string name, string[] reserved) =>
        name.StartsWith('_') && reserved.Contains("_" + name.TrimStart('_'), StringComparer.OrdinalIgnoreCase) ? "_" + name : name;
}

/// <summary>What a file knows about one type of values.</summary>
/// <param name="Name">The type's name in UTF-8, or null.</param>
/// <param name="HasUnion">True if the JSON of a value may not show all its branches.</param>
/// <param name="Shredder">Null if the type has no columns.</param>
internal sealed record PayloadColumns(byte[]? Name, bool HasUnion, RecordShredder? Shredder);

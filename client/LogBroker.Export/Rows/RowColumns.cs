using System.Text;
using System.Text.Json;
using LogBroker.Export.Columns;
using LogBroker.Export.Shredding;
using LogBroker.Inspection;
using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Export.Rows;

/// <summary>All columns of a file, with a row for each record. docs/guides/export.md lists them. For one thread at a time.</summary>
internal sealed class RowColumns
{
    private const long NoTimestamp = -1;

    private static readonly long TimestampMsMin = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long TimestampMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly JsonText _text = new();
    private readonly FileSchemas _schemas;
    private readonly ValueColumn<int> _partition;
    private readonly ValueColumn<long> _offset;
    private readonly ValueColumn<long> _timestamp;
    private readonly TextOrBytes _key;
    private readonly HeaderColumns _headers;
    private readonly ValueColumn<bool> _tombstone;
    private readonly ValueColumn<int> _schemaId;
    private readonly BytesColumn _type;
    private readonly TextOrBytes _value;
    private readonly BytesColumn _json;
    private readonly BytesColumn _error;
    private readonly FieldColumns _fields;

    public RowColumns(FileSchemas schemas)
    {
        var root = ColumnPlace.Root(new RowGroupSize());
        _schemas = schemas;
        _partition = ColumnTypes.Int32(root.Child("_partition"));
        _offset = ColumnTypes.Int64(root.Child("_offset"));
        _timestamp = ColumnTypes.Timestamp(root.Child("_timestamp"), isUtc: true);
        _key = new TextOrBytes(root, "_key");
        _headers = new HeaderColumns(root.Child("_headers"));
        _tombstone = ColumnTypes.Boolean(root.Child("_tombstone"));
        _schemaId = ColumnTypes.Int32(root.Child("_schema_id"));
        _type = ColumnTypes.Text(root.Child("_type"));
        _value = new TextOrBytes(root, "_value");
        _json = ColumnTypes.Text(root.Child("_json"));
        _error = ColumnTypes.Text(root.Child("_error"));
        Column[] first = [_partition, _offset, _timestamp, _key.Text];
        Column[] last = [_value.Text, _headers.List, _tombstone, _schemaId, _type, _json, _key.Bytes, _value.Bytes, _error];
        _fields = new FieldColumns(schemas.ValueTypes, root, [.. first.Concat(last).Select(column => column.Place.Name)], _text);
        Root = GroupColumn.Struct(root, [.. first, .. _fields.Columns, .. last]);
    }

    public GroupColumn Root { get; }

    public Column Offsets => _offset;

    public Column Timestamps => _timestamp;

    /// <summary>Adds a row. Returns null, or why a part of the record could not be decoded.</summary>
    public string? Add(int partition, in LogRecord record)
    {
        RecordParts parts = record.ToParts();
        _partition.Add(partition, 0);
        _offset.Add(record.Offset.Value, 0);
        _headers.Add(parts.Headers);
        _tombstone.Add(record.IsTombstone, 0);
        string? error = Join(Join(AddTimestamp(record.TimestampMs), AddKey(record, parts.Key)), AddValue(record, parts.Value));
        _error.AddOrNull(error is null ? OptionalBytes.Null : Utf8Of(error));
        return error;
    }

    private static string? Join(string? first, string? second) => first is null || second is null ? first ?? second : $"{first}; {second}";

    private static ReadOnlySpan<byte> Utf8Of(string text) => Encoding.UTF8.GetBytes(text);

    private string? AddTimestamp(long ms)
    {
        bool isInRange = ms >= TimestampMsMin && ms <= TimestampMsMax;
        _timestamp.AddOrNull(isInRange && ms != NoTimestamp ? ms * TimeSpan.MicrosecondsPerMillisecond : null);
        return isInRange ? null : $"timestamp: {ms} ms is outside the years 1 to 9999";
    }

    /// <summary>A key with a schema is its JSON, or its content if that is a string. It also keeps its bytes, which identify it.</summary>
    private string? AddKey(in LogRecord record, OptionalBytes key)
    {
        if (_schemas.Raw.HasFlag(RawParts.Key))
        {
            _key.AddBytes(key);
            return null;
        }

        if (!SchemaFrame.TryReadKey(record, out SchemaFrame frame))
        {
            _key.Add(key);
            return null;
        }

        if (Decode(frame, _schemas[frame.Id], out _) is { } failure)
        {
            _key.AddBytes(key);
            return $"key: {failure}";
        }

        var json = new Utf8JsonReader(_text.Buffer.WrittenSpan);
        json.Read();
        _key.Text.Add(_text.TryGetString(ref json, out ReadOnlySpan<byte> content) ? content : _text.Buffer.WrittenSpan, 0);
        _key.Bytes.Add(key.Span, 0);
        return null;
    }

    private string? AddValue(in LogRecord record, OptionalBytes value)
    {
        if (_schemas.Raw.HasFlag(RawParts.Value))
        {
            _value.AddBytes(value);
            AddNoFields();
            return null;
        }

        if (!SchemaFrame.TryReadValue(record, out SchemaFrame frame))
        {
            _value.Add(value);
            AddNoFields();
            return null;
        }

        FoundSchema found = _schemas[frame.Id];
        if (Decode(frame, found, out bool hasUnknownFields) is { } failure)
        {
            _value.AddBytes(value);
            AddNoFields();
            return $"value: {failure}";
        }

        LoadedSchema schema = found.Schema!;
        PayloadType type = schema.Parsed.TypeOf(frame)!;
        PayloadColumns columns = _fields[type];
        ReadOnlySpan<byte> json = _text.Buffer.WrittenSpan;
        bool isExact = _fields.Add(type, columns);
        bool needsBytes = hasUnknownFields || (columns.HasUnion && schema.TypesOf(frame, json) is not { Branches: null });
        _schemaId.Add(schema.Id.Number, 0);
        _type.AddOrNull(columns.Name is { } name ? (ReadOnlySpan<byte>)name : OptionalBytes.Null);
        _json.AddOrNull(isExact ? OptionalBytes.Null : json);
        _value.AddBytes(needsBytes ? value : OptionalBytes.Null);
        return null;
    }

    private void AddNoFields()
    {
        _fields.AddNulls();
        _schemaId.AddNull(0);
        _type.AddNull(0);
        _json.AddNull(0);
    }

    /// <summary>Replaces the JSON that is being shredded. Returns null, or the reason for a failure.</summary>
    private string? Decode(in SchemaFrame frame, FoundSchema found, out bool hasUnknownFields)
    {
        hasUnknownFields = false;
        if (found.Schema is not { } schema)
        {
            return found.Failure;
        }

        _text.Buffer.ResetWrittenCount();
        return schema.Parsed.TryDecode(frame, _text.Buffer, out string? reason, out hasUnknownFields)
            ? null
            : $"not a record of schema {schema.Id}: {reason}";
    }
}

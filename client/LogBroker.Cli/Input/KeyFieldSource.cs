using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>--key-field</c>: takes each record's key from a field of its JSON value. Skips empty lines.</summary>
internal sealed class KeyFieldSource(IRecordSource source, string path, bool isTombstone) : IRecordSource
{
    private const int NamesShownMax = 20;
    private const int KeyField = 0;

    private readonly JsonFields _fields = FieldsOf(path);
    private long _number;

    public long BytesRead => source.BytesRead;

    public TypeNames ValueTypes => source.ValueTypes;

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        while (await source.ReadAsync(ct).ConfigureAwait(false) is { } record)
        {
            _number++;
            if (record.Value is not { } value)
            {
                return record; // a tombstone of -i jsonl has no field, and keeps its key
            }

            // With -i jsonl an empty value is not an empty line.
            if (source is not DelimitedRecordSource || value.Span.IndexOfAnyExcept(" \t\r\n"u8) >= 0)
            {
                return record with { Key = KeyOf(value.Span), Value = isTombstone ? null : record.Value };
            }
        }

        return null;
    }

    private static JsonFields FieldsOf(string path)
    {
        var fields = new JsonFields();
        fields.AddPath(path, "--key-field");
        return fields;
    }

    private ReadOnlyMemory<byte> KeyOf(ReadOnlySpan<byte> value)
    {
        try
        {
            _fields.Read(value);
            ReadOnlyMemory<byte> key = _fields.TextOf(KeyField);
            return _fields.KindOf(KeyField) switch
            {
                JsonTokenType.None => throw CliException.BadRecord(
                    $"record {_number} has no field {ShownValue.Of(path)}", FieldsHint(JsonFields.NamesOf(value))),
                JsonTokenType.Null or JsonTokenType.StartObject or JsonTokenType.StartArray => throw CliException.BadRecord(
                    $"record {_number}: the field {ShownValue.Of(path)} is not a string, number or boolean",
                    "a field inside another is named with a dot: customer.id"),
                _ when key.IsEmpty => throw CliException.BadRecord($"record {_number}: the field {ShownValue.Of(path)} is empty"),
                _ => key,
            };
        }
        catch (JsonException)
        {
            throw CliException.BadRecord(
                $"record {_number} is not one JSON object: {DelimitedRecordSource.Preview(value)}",
                "--key-field needs one whole object in each line (jq -c writes that), or -i csv");
        }
    }

    private string FieldsHint(List<string> names) => Suggestions.Nearest(path, names) is { } near
        ? $"did you mean {ShownValue.Of(near)}?"
        : "it has: " + OutputText.EscapeControlChars(string.Join(", ", names.Take(NamesShownMax)))
            + (names.Count > NamesShownMax ? ", …" : "");
}

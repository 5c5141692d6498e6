using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>--key-field</c>: gives records the key that stands in their JSON value. Empty lines are left out.</summary>
internal sealed class KeyFieldSource(IRecordSource source, JsonField key, bool isTombstone) : IRecordSource
{
    private const int NamesShownMax = 20;

    private long _number;

    /// <inheritdoc/>
    public long BytesRead => source.BytesRead;

    /// <inheritdoc/>
    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        while (await source.ReadAsync(ct).ConfigureAwait(false) is { } record)
        {
            _number++;
            if (record.Value is not { } value)
            {
                return record; // a tombstone of -i jsonl has no field, and keeps its key
            }

            // With -i jsonl an empty value is no empty line.
            if (source is not DelimitedRecordSource || value.Span.IndexOfAnyExcept(" \t\r\n"u8) >= 0)
            {
                return record with { Key = KeyOf(value.Span), Value = isTombstone ? null : record.Value };
            }
        }

        return null;
    }

    private ReadOnlyMemory<byte> KeyOf(ReadOnlySpan<byte> value)
    {
        try
        {
            return key.Find(value) switch
            {
                JsonTokenType.None => throw CliException.BadRecord(
                    $"record {_number} has no field {ShownValue.Of(key.Path)}", Fields(JsonField.NamesOf(value))),
                JsonTokenType.Null or JsonTokenType.StartObject or JsonTokenType.StartArray => throw CliException.BadRecord(
                    $"record {_number}: the field {ShownValue.Of(key.Path)} is no string, number or boolean",
                    "a field inside another is named with a dot: customer.id"),
                _ when key.Text.IsEmpty => throw CliException.BadRecord($"record {_number}: the field {ShownValue.Of(key.Path)} is empty"),
                _ => key.Text,
            };
        }
        catch (JsonException)
        {
            throw CliException.BadRecord(
                $"record {_number} is no JSON object: {DelimitedRecordSource.Start(value)}",
                "--key-field needs a whole object in each line (jq -c writes that), or -i csv");
        }
    }

    private string Fields(List<string> names) => Suggestions.Nearest(key.Path, names) is { } near
        ? $"did you mean {ShownValue.Of(near)}?"
        : "it has: " + OutputText.Visible(string.Join(", ", names.Take(NamesShownMax))) + (names.Count > NamesShownMax ? ", …" : "");
}

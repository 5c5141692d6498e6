using System.Text.Json;
using System.Text.Json.Serialization;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>
/// Writes the records of a request. All are parsed and encoded before the first is sent, so bad input writes nothing. From then on nothing
/// throws, and the response has the result of each record.
/// </summary>
internal sealed class RecordWrites(HttpCall call, WriteTarget target)
{
    private const int RecordsMax = 10_000;

    private readonly List<ProducerRecord> _records = [];

    private static ReadOnlySpan<byte> Whitespace => " \t\r\n"u8;

    /// <summary>Writes JSON objects in the form of <see cref="RecordJson"/>, one after the other or in an array.</summary>
    public static Task WriteJsonAsync(HttpCall call) => WriteAsync(call, static (writes, body) => writes.AddJson(body));

    /// <summary>Writes the body as the value of one record.</summary>
    public static Task WriteRawAsync(HttpCall call) => WriteAsync(call, static (writes, body) => writes.AddRaw(body));

    private static Task WriteAsync(HttpCall call, Action<RecordWrites, ReadOnlyMemory<byte>> add) =>
        call.Bodies.UseAsync(call, call.Bodies.Limit, async body =>
        {
            var writes = new RecordWrites(call, await WriteTarget.OfAsync(call));
            add(writes, body);
            await writes.SendAsync();
        });

    private void AddRaw(ReadOnlyMemory<byte> body)
    {
        RecordHeader[] headers = RawHeaders.Of(call);
        Add(new ProducerRecord(call.Key, null) { Value = body, Partition = target.Partition, Headers = headers }, default, default);
    }

    private void AddJson(ReadOnlyMemory<byte> body)
    {
        var parser = new RecordJsonParser
        {
            Defaults = new ProducerRecord { Partition = target.Partition },
            KeepsPartitions = call.Flag("keepPartitions") ?? false,
            DecodedKeyRefusal = target.Keys is null ? "its key was decoded; add keySchema=SUBJECT, or read without decode" : null,
            DecodedValueRefusal = target.Values is null ? "its value was decoded; add schema=SUBJECT, or read without decode" : null,
        };
        ReadOnlyMemory<byte> text = body.Span.StartsWith(SavedText.Utf8Mark) ? body[SavedText.Utf8Mark.Length..] : body;
        if (text.Span.TrimStart(Whitespace).StartsWith((byte)'['))
        {
            AddArray(parser, text);
        }
        else
        {
            AddObjects(parser, text);
        }

        if (_records.Count == 0)
        {
            throw new LogBrokerException(ErrorCode.EmptyBatch, """the body is empty; send records such as {"key": "k", "value": "v"}""");
        }
    }

    private void AddArray(RecordJsonParser parser, ReadOnlyMemory<byte> array)
    {
        try
        {
            var json = new Utf8JsonReader(array.Span, RecordJsonParser.ReaderOptions);
            json.Read();
            while (json.Read() && json.TokenType != JsonTokenType.EndArray)
            {
                int start = (int)json.TokenStartIndex;
                json.Skip();
                AddObjects(parser, array[start..(int)json.BytesConsumed]);
            }

            json.Read(); // throws if anything follows the array
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"the array is not valid JSON at record {_records.Count + 1}: {e.Message}");
        }
    }

    /// <summary>Objects may span lines, or share one: people indent their JSON, and <c>curl -d</c> removes line ends.</summary>
    private void AddObjects(RecordJsonParser parser, ReadOnlyMemory<byte> rest)
    {
        while (!(rest = rest.TrimStart(Whitespace)).IsEmpty)
        {
            if (_records.Count == RecordsMax)
            {
                throw new LogBrokerException(ErrorCode.LimitExceeded, $"the body has more than {RecordsMax} records; split the request");
            }

            Add(ParseNext(parser, ref rest), parser.KeyTypes, parser.ValueTypes);
        }
    }

    private ProducerRecord ParseNext(RecordJsonParser parser, ref ReadOnlyMemory<byte> rest)
    {
        try
        {
            return parser.ParseFirst(ref rest);
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            ReadOnlySpan<byte> text = rest.Span;
            int lineEnd = text.IndexOf((byte)'\n');
            string cause = RecordJsonParser.Cause(lineEnd < 0 ? text : text[..lineEnd], e).TrimEnd('.');
            throw new ArgumentException(
                $"record {_records.Count + 1} is not valid: {cause} (send one object for each record, such as "
                    + """{"key": "k", "value": "v"}, or post any body to records/raw)""");
        }
    }

    private void Add(ProducerRecord record, TypeNames keyTypes, TypeNames valueTypes)
    {
        record = record with
        {
            Key = Encode(target.Keys, record.Key, keyTypes, "the key of record"),
            Value = Encode(target.Values, record.Value, valueTypes, "record"),
        };
        RecordChecks.Check(record);
        _records.Add(SchemaEncoder.WithoutSchemaHeaders(record, ofKey: target.Keys is not null, ofValue: target.Values is not null));
    }

    private ReadOnlyMemory<byte>? Encode(SchemaEncoder? encoder, ReadOnlyMemory<byte>? bytes, TypeNames types, string what)
    {
        if (encoder is null || bytes is not { } json)
        {
            return bytes;
        }

        return encoder.EncodeJsonOrText(json, types) is { } problem
            ? throw new ArgumentException($"{what} {_records.Count + 1} {problem}")
            : encoder.Bytes.ToArray();
    }

    private async Task SendAsync()
    {
        TopicMetadata known = await target.RefreshAsync();
        foreach (int partition in _records.Select(record => record.Partition).OfType<int>())
        {
            OffsetFinder.CheckPartition(known, partition);
        }

        // No record waits for another to enter the producer, or their timeouts would add up.
        var pending = new PendingRecords(call.Api.Session.Producer, call.Topic);
        await Task.WhenAll(_records.Select((record, index) => pending.SendAsync(index + 1, target.Place(record, known)).AsTask()));
        Outcome[] outcomes = [.. (await pending.WaitAsync()).Select(Outcome.Of)];
        int first = Array.FindIndex(outcomes, outcome => outcome.Failure is not null);
        if (first < 0)
        {
            await HttpResponses.WriteAsync(call.Context, StatusCodes.Status200OK, new { Records = outcomes });
            return;
        }

        int failed = outcomes.Count(outcome => outcome.Failure is not null);
        string written = failed < outcomes.Length ? "some" : "none";
        if (outcomes.Any(outcome => outcome.Failure?.Code == ErrorCode.OutcomeUnknown))
        {
            written = "unknown";
        }

        var error = HttpApiException.Of(outcomes[first].Failure!);
        string message = outcomes.Length == 1
            ? error.Message
            : $"{failed} of {outcomes.Length} records failed, first record {first + 1}: {error.Message}";
        await HttpResponses.WriteAsync(call.Context, error.Status, new { Error = message, error.Code, written, Records = outcomes });
    }

    private sealed record Outcome(int? Partition, long? Offset, [property: JsonIgnore] BrokerError? Failure)
    {
        public string? Error => Failure?.Message;

        public string? Code => Failure is null ? null : ErrorCatalogue.Get(Failure.Code).Reason;

        public static Outcome Of(PendingRecords.Result result) =>
            result.Failure is { } failure ? new(null, null, failure) : new(result.Partition, result.Offset, null);
    }
}

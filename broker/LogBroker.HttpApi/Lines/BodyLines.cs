using System.Text.Json;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>Splits the body of a collector into the values of its records, without copying them.</summary>
internal sealed class BodyLines
{
    private static readonly JsonReaderOptions ManyValues = RecordJsonParser.ReaderOptions with { AllowMultipleValues = true };

    private readonly Form _form;
    private ReadOnlyMemory<byte> _rest;

    /// <exception cref="HttpApiException">The body is not text.</exception>
    /// <exception cref="ArgumentException">It is a JSON array that is cut off.</exception>
    public BodyLines(ReadOnlyMemory<byte> body, string? contentType)
    {
        string mediaType = (contentType ?? "").Split(';')[0].Trim().ToLowerInvariant();
        CheckIsText(body.Span, mediaType);
        _rest = body.Span.StartsWith(SavedText.Utf8Mark) ? body[SavedText.Utf8Mark.Length..] : body;
        _form = FormOf(_rest.Span, mediaType);
    }

    private enum Form
    {
        Lines,

        /// <summary>One JSON array.</summary>
        Array,

        /// <summary>Only JSON objects, which may span lines or share one.</summary>
        Objects,
    }

    /// <summary>The number of the last line, element or object that was read, from 1. Blank lines count.</summary>
    public int Number { get; private set; }

    private static ReadOnlySpan<byte> Whitespace => " \t\r\n"u8;

    /// <summary>Returns the next value, or null at the end.</summary>
    public ReadOnlyMemory<byte>? Next() => _form == Form.Lines ? NextLine() : NextJson();

    /// <summary>Split at its line ends, such a body would be stored as records that nobody can read.</summary>
    private static void CheckIsText(ReadOnlySpan<byte> body, string mediaType)
    {
        string? problem = mediaType switch
        {
            "application/msgpack" or "application/x-msgpack" or "application/protobuf" or "application/x-protobuf" =>
                $"the Content-Type is {mediaType}; set the collector's format to JSON or text",
            _ when body.StartsWith(Gzip.Magic) => "the body is gzip data; compress it once, and send the header Content-Encoding: gzip",
            _ when SavedText.HasUtf16Mark(body) => "the body is UTF-16; send it as UTF-8",
            _ => null,
        };
        if (problem is not null)
        {
            string code = ErrorCatalogue.Get(ErrorCode.InvalidArgument).Reason;
            throw new HttpApiException(StatusCodes.Status415UnsupportedMediaType, code, problem);
        }
    }

    /// <summary>Some collectors send lines as application/json, or with the default type of curl, so those types decide nothing.</summary>
    private static Form FormOf(ReadOnlySpan<byte> body, string mediaType)
    {
        if (mediaType is "text/plain" or "application/x-ndjson" or "application/ndjson" or "application/jsonl")
        {
            return Form.Lines;
        }

        try
        {
            return body.TrimStart(Whitespace) switch
            {
                [(byte)'[', ..] when IsOneArray(body, mustEnd: mediaType == "application/json") => Form.Array,
                [(byte)'{', ..] when IsOnlyObjects(body) => Form.Objects,
                _ => Form.Lines,
            };
        }
        catch (JsonException)
        {
            return Form.Lines;
        }
    }

    private static bool IsOneArray(ReadOnlySpan<byte> body, bool mustEnd)
    {
        var json = new Utf8JsonReader(body, isFinalBlock: false, new JsonReaderState(RecordJsonParser.ReaderOptions));
        json.Read();
        if (json.TrySkip())
        {
            return body[(int)json.BytesConsumed..].TrimStart(Whitespace).IsEmpty;
        }

        return mustEnd ? throw new ArgumentException("the body is a JSON array that is cut off; send it whole") : false;
    }

    private static bool IsOnlyObjects(ReadOnlySpan<byte> body)
    {
        var json = new Utf8JsonReader(body, ManyValues);
        while (json.Read())
        {
            if (json.TokenType != JsonTokenType.StartObject)
            {
                return false;
            }

            json.Skip();
        }

        return true;
    }

    private ReadOnlyMemory<byte>? NextLine()
    {
        while (!_rest.IsEmpty)
        {
            int end = _rest.Span.IndexOf((byte)'\n');
            ReadOnlyMemory<byte> line = end < 0 ? _rest : _rest[..end];
            _rest = end < 0 ? default : _rest[(end + 1)..];
            Number++;
            if (line.Span.ContainsAnyExcept(Whitespace))
            {
                return line.Span[^1] == '\r' ? line[..^1] : line;
            }
        }

        return null;
    }

    /// <summary>The body is known to be valid, so each value follows one bracket or comma of the array.</summary>
    private ReadOnlyMemory<byte>? NextJson()
    {
        _rest = _rest.TrimStart(Whitespace);
        if (_form == Form.Array && !_rest.IsEmpty)
        {
            _rest = _rest[1..].TrimStart(Whitespace);
        }

        if (_rest.Span is [] or [(byte)']', ..])
        {
            return null;
        }

        var json = new Utf8JsonReader(_rest.Span, RecordJsonParser.ReaderOptions);
        json.Read();
        json.Skip();
        ReadOnlyMemory<byte> value = _rest[..(int)json.BytesConsumed];
        _rest = _rest[value.Length..];
        Number++;
        return value;
    }
}

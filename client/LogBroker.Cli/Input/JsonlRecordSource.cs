using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Reads one record per line with <see cref="RecordJsonParser"/>. Also reads the output of <c>consume -o json</c>, which has one such line
/// per record.
/// </summary>
internal sealed class JsonlRecordSource(ChunkReader chunks, RecordTemplate template, bool keepsPartitions) : IRecordSource
{
    /// <summary>The longest line allowed. One byte of a record may take six bytes as a JSON escape.</summary>
    public const int LineBytesMax = 6 * Limits.BatchBytesMax;

    private bool _isInDocument;
    private bool _hasWarnedOfSeconds;

    /// <summary>Names the input in messages.</summary>
    public string InputName { get; init; } = "the input";

    /// <summary>Receives warnings.</summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>True with <c>--key-schema</c>, which a key that <c>consume --decode</c> wrote needs.</summary>
    public bool EncodesKeys { get; init; }

    /// <summary>True with <c>--schema</c>, which a value that <c>consume --decode</c> wrote needs.</summary>
    public bool EncodesValues { get; init; }

    public long BytesRead => chunks.BytesRead;

    public TypeNames KeyTypes => Parser.KeyTypes;

    public TypeNames ValueTypes => Parser.ValueTypes;

    private RecordJsonParser Parser => field ??= new RecordJsonParser
    {
        Defaults = new ProducerRecord(template.Key, null) { Partition = template.Partition, Headers = template.Headers },
        KeepsPartitions = keepsPartitions,
        AllowsMissingValue = template.IsTombstone,
        DecodedKeyRefusal = EncodesKeys ? null : "its key was decoded; add --key-schema SUBJECT, or consume without --decode",
        DecodedValueRefusal = EncodesValues ? null : "its value was decoded; add --schema SUBJECT, or consume without --decode",
    };

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        while (await chunks.ReadAsync(ct).ConfigureAwait(false) is { } read)
        {
            // A file with a byte-order mark may have been appended to one without.
            ReadOnlyMemory<byte> line = read.Span.StartsWith(SavedText.Utf8Mark) ? read[SavedText.Utf8Mark.Length..] : read;
            line = line.TrimEnd(" \t\r\u001a"u8);
            if (line.Span.SequenceEqual(_isInDocument ? "]}"u8 : "{\"records\":["u8))
            {
                _isInDocument = !_isInDocument;
            }
            else if (!line.IsEmpty)
            {
                return Parse(_isInDocument ? line.TrimEnd((byte)',') : line);
            }
        }

        return _isInDocument ? throw CliException.Usage($"the document of consume -o json is truncated after line {chunks.Count}") : null;
    }

    private ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        try
        {
            ProducerRecord record = Parser.Parse(line);
            WarnOfSeconds(record.TimestampMs);
            return template.IsTombstone ? record with { Value = null } : record;
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            string cause = RecordJsonParser.Cause(line.Span, e);
            throw CliException.BadRecord($"line {chunks.Count} is not a record: {cause}", HintFor(line.Span));
        }
    }

    private string HintFor(ReadOnlySpan<byte> line) => line switch
    {
        _ when line.StartsWith(GzipInput.Magic) => GzipInput.PipeHint,
        _ when !OutputText.IsText(line) => $"save {InputName} as UTF-8",
        _ when line.StartsWith("{\"records\":["u8) => "for the document of consume -o json: jq -c '.records[]'",
        [(byte)'[', ..] => "for a JSON array: jq -c '.[]'",
        _ => "expected one object per line, in the form of consume -o jsonl",
    };

    private void WarnOfSeconds(long? timestampMs)
    {
        if (timestampMs is >= 1_000_000_000 and < 4_000_000_000 && !_hasWarnedOfSeconds)
        {
            _hasWarnedOfSeconds = true;
            OnWarning?.Invoke(
                $"warning: timestampMs {timestampMs} in line {chunks.Count} is {TimestampText.Of(timestampMs.Value)}: is it seconds?");
        }
    }
}

using System.Text;
using System.Text.RegularExpressions;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>One record per piece of the input between delimiters; the key comes from <c>-k</c>, <c>-K</c> or <c>--key-regex</c>.</summary>
internal sealed class DelimitedRecordSource(
    ChunkReader chunks, RecordTemplate template, byte[]? keyDelimiter, Regex? keyRegex, InputWarnings? warnings = null)
    : IRecordSource
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(1);

    public long BytesRead => chunks.BytesRead;

    /// <summary>Compiles <c>--key-regex</c>: ^ and $ match per line.</summary>
    /// <exception cref="CliException">The pattern is invalid.</exception>
    public static Regex CompileKeyRegex(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.Multiline | RegexOptions.CultureInvariant, MatchTimeout);
        }
        catch (ArgumentException e)
        {
            throw CliException.Usage($"--key-regex: {e.Message}");
        }
    }

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        if (await chunks.ReadAsync(ct).ConfigureAwait(false) is not { } piece)
        {
            return null;
        }

        if (chunks.IsUnterminated && warnings?.DropsCtrlZ(piece.Span) == true)
        {
            piece = piece[..^1];
            if (piece.IsEmpty)
            {
                return null;
            }
        }

        warnings?.Check(chunks.Count, piece.Span);
        return Record(piece);
    }

    private ProducerRecord Record(ReadOnlyMemory<byte> piece)
    {
        // A bare `null` would be typed as byte[], and a null array converts to an empty key instead of a null one.
        ReadOnlyMemory<byte>? key = template.Key is { } fixedKey ? fixedKey : default(ReadOnlyMemory<byte>?);
        ReadOnlyMemory<byte>? value = piece;
        if (keyDelimiter is not null)
        {
            int at = piece.Span.IndexOf(keyDelimiter);
            if (at < 0)
            {
                throw CliException.BadRecord(
                    $"record {chunks.Count} has no key delimiter: {Preview(piece.Span)}", "-K sets the delimiter between key and value");
            }

            key = piece[..at];
            value = piece[(at + keyDelimiter.Length)..];
        }
        else if (keyRegex is not null)
        {
            key = Match(keyRegex, piece);
        }
        else if (template.IsTombstone && key is null)
        {
            key = piece;
        }

        return new ProducerRecord(key, template.IsTombstone ? null : value) { Partition = template.Partition, Headers = template.Headers };
    }

    private byte[] Match(Regex regex, ReadOnlyMemory<byte> piece)
    {
        try
        {
            Match match = regex.Match(Encoding.UTF8.GetString(piece.Span));
            return match.Success
                ? Encoding.UTF8.GetBytes(match.Groups[match.Groups.Count > 1 ? 1 : 0].Value)
                : throw CliException.BadRecord($"record {chunks.Count} does not match --key-regex: {Preview(piece.Span)}");
        }
        catch (RegexMatchTimeoutException)
        {
            throw CliException.BadRecord($"record {chunks.Count}: --key-regex took longer than a second", "make the expression simpler");
        }
    }

    /// <summary>The beginning of a record, for a message.</summary>
    public static string Preview(ReadOnlySpan<byte> piece)
    {
        string text = OutputText.EscapeControlChars(Encoding.UTF8.GetString(piece[..Math.Min(64, piece.Length)]));
        return $"'{text}{(piece.Length > 64 ? "…" : "")}'";
    }
}

/// <summary>A single record that needs no input: <c>produce TOPIC -k KEY --tombstone</c>.</summary>
internal sealed class SingleRecordSource(ProducerRecord record) : IRecordSource
{
    private bool _isRead;

    public long BytesRead => 0;

    public ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        bool wasRead = _isRead;
        _isRead = true;
        return ValueTask.FromResult<ProducerRecord?>(wasRead ? null : record);
    }
}

using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace LogBroker.Cli;

/// <summary>
/// The input of <c>produce</c>. After a byte-order mark it is text, and is returned as UTF-8 without the mark. Other input passes byte for
/// byte. Not thread-safe.
/// </summary>
/// <remarks>
/// A <see cref="StreamReader"/> does not fit a pipe or a followed file: it misses a mark that arrives in pieces, waits for more input
/// while it holds complete lines, and replaces invalid UTF-16 without an error.
/// </remarks>
/// <param name="input">The bytes.</param>
/// <param name="name">Names the input in messages.</param>
internal sealed class TextFileInput(Stream input, string name) : InputStream
{
    private const int MarkBytesMax = 4;

    /// <summary>The mark of UTF-32 starts with that of UTF-16, so UTF-32 comes first.</summary>
    private static readonly Encoding[] Encodings =
    [
        Encoding.UTF8,
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    private Stream? _content;

    /// <summary>The file's path, or "the input".</summary>
    public string Name => name;

    /// <summary>The encoding that the byte-order mark names; null without a mark, and before the first read.</summary>
    public Encoding? MarkedEncoding { get; private set; }

    /// <exception cref="CliException">The input is not valid in the UTF-16 or UTF-32 that its mark names.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _content ??= await SkipMarkAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await _content.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (DecoderFallbackException)
        {
            throw CliException.Usage(
                $"{name} begins with the byte-order mark of {MarkedEncoding!.WebName}, but is not valid in that encoding",
                "files in two encodings were joined, or it is truncated; save it as UTF-8, or add -i bytes if it is not text");
        }
    }

    private async ValueTask<Stream> SkipMarkAsync(CancellationToken ct)
    {
        var pipe = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: 64 * 1024, leaveOpen: true));
        while (true)
        {
            ReadResult read = await pipe.ReadAsync(ct).ConfigureAwait(false);
            byte[] start = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MarkBytesMax)).ToArray();
            if (!read.IsCompleted && Array.Exists(Encodings, e => e.Preamble.Length > start.Length && e.Preamble.StartsWith(start)))
            {
                pipe.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            MarkedEncoding = Array.Find(Encodings, e => start.AsSpan().StartsWith(e.Preamble));
            pipe.AdvanceTo(read.Buffer.GetPosition(MarkedEncoding?.Preamble.Length ?? 0));
            return MarkedEncoding is null or UTF8Encoding
                ? pipe.AsStream()
                : Encoding.CreateTranscodingStream(pipe.AsStream(), MarkedEncoding, Encoding.UTF8);
        }
    }
}

using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// The input of <c>produce</c>, which may be a text file from Windows. Input with a byte-order mark is text: UTF-16 becomes UTF-8, and
/// <see cref="TextCleaner"/> removes BOMs and CRs. Other input passes byte for byte. It waits for no more bytes than it needs
/// to decide. Not thread-safe.
/// </summary>
/// <param name="input">The bytes.</param>
/// <param name="isJson">True for JSON or CSV: UTF-16 is detected even without a byte-order mark, and the parser drops BOMs.</param>
/// <param name="keepsCr">True when the records' delimiter contains a carriage return.</param>
internal sealed class TextFileInput(Stream input, bool isJson, bool keepsCr) : InputStream
{
    private static readonly Encoding StrictUtf8 = new UTF8Encoding(false, throwOnInvalidBytes: true);

    private readonly byte[] _raw = new byte[32 * 1024];
    private ReadOnlyMemory<byte> _pending;
    private Decoder? _decoder;
    private TextCleaner? _cleaner;
    private bool _isDetected;

    /// <summary>The detected text encoding, worded for the user; null for bytes.</summary>
    public string? DetectedEncoding { get; private set; }

    /// <exception cref="CliException">The input stops being valid UTF-16.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_isDetected)
        {
            await DetectAsync(cancellationToken).ConfigureAwait(false);
        }

        while (_pending.IsEmpty && (_decoder is not null || _cleaner is not null))
        {
            int read = await input.ReadAsync(_raw, cancellationToken).ConfigureAwait(false);
            _pending = Converted(_raw.AsSpan(0, read));
            if (read == 0 && _pending.IsEmpty)
            {
                return 0;
            }
        }

        if (_pending.IsEmpty)
        {
            return await input.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }

        int count = Math.Min(buffer.Length, _pending.Length);
        _pending[..count].CopyTo(buffer);
        _pending = _pending[count..];
        return count;
    }

    private async ValueTask DetectAsync(CancellationToken ct)
    {
        int count = 0;
        int read;
        do
        {
            read = await input.ReadAsync(_raw.AsMemory(count), ct).ConfigureAwait(false);
            count += read;
        }
        while (read > 0 && (isJson ? count < 2 : NeedsMore(_raw.AsSpan(0, count))));

        _isDetected = true;
        byte[] start = _raw[..count];
        Encoding? utf16 = isJson ? SavedText.Utf16OfAscii(start) : SavedText.Utf16ByMark(start);
        if (utf16 is not null && (isJson || IsText(utf16, start)))
        {
            DetectedEncoding = "UTF-16";
            _decoder = utf16.GetDecoder();
        }
        else if (!isJson && start.AsSpan().StartsWith(SavedText.Utf8Mark) && IsText(StrictUtf8, start))
        {
            DetectedEncoding = "UTF-8 with a byte-order mark";
        }

        _cleaner = DetectedEncoding is null || isJson ? null : new TextCleaner(keepsCr);
        _pending = DetectedEncoding is null ? start : Converted(start);
    }

    private byte[] Converted(ReadOnlySpan<byte> bytes)
    {
        byte[] utf8 = bytes.ToArray();
        if (_decoder is not null)
        {
            try
            {
                char[] chars = new char[(bytes.Length / 2) + 2];
                utf8 = Encoding.UTF8.GetBytes(chars, 0, _decoder.GetChars(bytes, chars, flush: bytes.IsEmpty));
            }
            catch (DecoderFallbackException)
            {
                throw CliException.Usage(
                    "the input begins in UTF-16 but does not continue in it",
                    "files in two encodings were joined, or it is truncated; save it as UTF-8");
            }
        }

        return _cleaner is null ? utf8 : _cleaner.Clean(utf8, isAtEnd: bytes.IsEmpty);
    }

    /// <summary>
    /// True if detection needs more bytes. A byte-order mark alone is weak evidence: a full line or 1 KiB must confirm it.
    /// </summary>
    private static bool NeedsMore(ReadOnlySpan<byte> start)
    {
        bool isUtf16 = SavedText.Utf16ByMark(start) is not null;
        return start is [0xef] or [0xef, 0xbb] or [0xff] or [0xfe]
            || ((isUtf16 || start.StartsWith(SavedText.Utf8Mark)) && start.Length < 1024
                && start[..^(isUtf16 ? 1 : 0)].IndexOf((byte)'\n') < 0);
    }

    /// <summary>
    /// Rejects binary data that happens to start like a byte-order mark: it fails to decode, or has unprintable characters.
    /// </summary>
    private static bool IsText(Encoding strict, ReadOnlySpan<byte> start)
    {
        char[] chars = new char[start.Length];
        try
        {
            Span<char> text = chars.AsSpan(0, strict.GetDecoder().GetChars(start, chars, flush: false));
            foreach (char c in text)
            {
                bool isPrintable = char.GetUnicodeCategory(c) is not (UnicodeCategory.OtherNotAssigned or UnicodeCategory.PrivateUse)
                    && (!char.IsControl(c) || c is '\t' or '\n' or '\r' or '\f' or '\e' or CsvDecoder.CtrlZ);
                if (!isPrintable)
                {
                    return false;
                }
            }

            // Half of all byte pairs decode to some CJK character, but few decode to a line end.
            return strict == StrictUtf8 || text.Contains('\n') || !text[1..].ContainsAnyExceptInRange('\0', '\u024f');
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }
}

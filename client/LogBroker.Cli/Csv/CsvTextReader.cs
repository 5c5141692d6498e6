using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Feeds CSV characters to the parser. It passes on what has arrived without waiting for more, so rows of a pipe or of a followed
/// file are not held back. The first lines can be peeked before the parser reads them. A byte-order mark overrides
/// <c>--encoding</c>, and a final Ctrl-Z is dropped. Not thread-safe.
/// </summary>
internal sealed class CsvTextReader(TextFileInput input, Encoding? configured, Action<string> note, int rowCharsMax = Limits.BatchBytesMax)
    : TextReader
{
    /// <summary>Replaces bytes that are invalid in the encoding. It is a Unicode noncharacter, so no text contains it.</summary>
    public const char Undecodable = '\uffff';

    /// <summary>Ctrl-Z, with which DOS programs and <c>copy</c> on Windows end a text file.</summary>
    public const char CtrlZ = '\u001a';

    private const int PeekedCharsMax = 1024 * 1024;

    private readonly byte[] _bytes = new byte[32 * 1024];
    private readonly char[] _chars = new char[(32 * 1024) + 8];
    private ReadOnlyMemory<char> _pending;
    private ReadOnlyMemory<char> _pushedBack;
    private long _rowBeganAt;
    private long _charsDelivered;
    private bool _isInLongRow;
    private bool _isAtEnd;
    private bool _isAfterCr;
    private bool _holdsCtrlZ;
    private bool _isLineStart = true;
    private Decoder? _decoder;

    /// <summary>Names the input in messages.</summary>
    public string InputName => input.Name;

    /// <summary>Bytes of input so far.</summary>
    public long BytesRead { get; private set; }

    /// <summary>Cancels a pending read. It is a property because the parser's calls take no token.</summary>
    public CancellationToken Cancellation { get; set; }

    /// <summary>Marks that the parser starts a row after this many characters. The row length limit counts from there.</summary>
    public void BeginRow(long charsParsed) => _rowBeganAt = charsParsed;

    /// <summary>Returns the next raw row, without its line end; null at the end.</summary>
    /// <exception cref="InvalidDataException">The row is too long. The next read begins in the next line.</exception>
    public async ValueTask<string?> ReadRowAsync(bool hasQuotes)
    {
        var row = new StringBuilder();
        bool isQuoted = false;
        while (await FillAsync().ConfigureAwait(false))
        {
            CheckCapacity(rowCharsMax - row.Length);
            char c = _pending.Span[0];
            _pending = _pending[1..];
            _isAfterCr = c == '\r' && !isQuoted;
            isQuoted ^= hasQuotes && CsvSeparator.TogglesQuote(c, row.Length == 0 ? ' ' : row[^1], isQuoted);
            if (!isQuoted && c is '\r' or '\n')
            {
                return row.ToString();
            }

            row.Append(c == '\ufeff' ? "" : c.ToString());
        }

        return row.Length > 0 ? row.ToString() : null;
    }

    /// <summary>Peeks at the complete rows that have arrived. Waits for more until they satisfy <paramref name="areEnough"/>.</summary>
    public async ValueTask<List<string>> PeekRowsAsync(bool hasQuotes, Func<List<string>, bool> areEnough)
    {
        while (true)
        {
            string text = _pending.ToString();
            List<string> rows = RowsOf(_isAfterCr && text.StartsWith('\n') ? text[1..] : text, hasQuotes);
            if (_isAtEnd || text.Length > PeekedCharsMax || areEnough(rows))
            {
                return rows;
            }

            _pending = (text + (await ReadChunkAsync().ConfigureAwait(false)).ToString()).AsMemory();
        }
    }

    /// <summary>Pushes rows back, so that a new parser reads them first.</summary>
    public void PushBack(string rows)
    {
        _pushedBack = (rows + "\n").AsMemory();
        _charsDelivered = 0;
    }

    /// <exception cref="InvalidDataException">The row is too long. The next read begins in the next line.</exception>
    public override async Task<int> ReadAsync(char[] buffer, int index, int count)
    {
        // The limit is exact to the character, so that a later run counts the same rows however the input arrives.
        int capacity = (int)Math.Min(count, _rowBeganAt + rowCharsMax - _charsDelivered);
        CheckCapacity(capacity);
        int moved = !_pushedBack.IsEmpty ? Move(ref _pushedBack, buffer.AsSpan(index, capacity))
            : await FillAsync().ConfigureAwait(false) ? Move(ref _pending, buffer.AsSpan(index, capacity))
            : 0;
        _charsDelivered += moved;
        return moved;
    }

    private List<string> RowsOf(string text, bool hasQuotes)
    {
        var rows = new List<string>();
        bool isQuoted = false;
        int start = 0;
        for (int at = 0; at < text.Length; at++)
        {
            isQuoted ^= hasQuotes && CsvSeparator.TogglesQuote(text[at], at == 0 ? ' ' : text[at - 1], isQuoted);
            if (!isQuoted && text[at] is '\r' or '\n')
            {
                rows.Add(text[start..at]);
                if (text.AsSpan(at).StartsWith("\r\n"))
                {
                    at++;
                }

                start = at + 1;
            }
        }

        return _isAtEnd && start < text.Length ? [.. rows, text[start..]] : rows;
    }

    private void CheckCapacity(int capacity)
    {
        if (capacity <= 0)
        {
            _isInLongRow = true;
            throw new InvalidDataException($"is longer than {HumanSize.Bytes(rowCharsMax)}");
        }
    }

    private static int Move(ref ReadOnlyMemory<char> from, Span<char> to)
    {
        int count = Math.Min(from.Length, to.Length);
        from.Span[..count].CopyTo(to);
        from = from[count..];
        return count;
    }

    private async ValueTask<bool> FillAsync()
    {
        while (true)
        {
            if (_isInLongRow)
            {
                int end = _pending.Span.IndexOfAny('\r', '\n');
                _isInLongRow = end < 0;
                _isAfterCr = end >= 0 && _pending.Span[end] == '\r';
                _pending = end < 0 ? default : _pending[(end + 1)..];
            }

            if (_isAfterCr && !_pending.IsEmpty)
            {
                _isAfterCr = false;
                if (_pending.Span[0] == '\n')
                {
                    _pending = _pending[1..];
                }
            }

            if (!_pending.IsEmpty || _isAtEnd)
            {
                return !_pending.IsEmpty;
            }

            _pending = await ReadChunkAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask<ReadOnlyMemory<char>> ReadChunkAsync()
    {
        // A terminal or pipe cannot be interrupted while it is read: abandon the read instead.
        int read = await input.ReadAsync(_bytes, Cancellation).AsTask().WaitAsync(Cancellation).ConfigureAwait(false);
        BytesRead += read;
        _isAtEnd = read == 0;
        _decoder ??= CreateDecoder();

        // A Ctrl-Z is passed on only when something follows it.
        int count = _holdsCtrlZ ? 1 : 0;
        _chars[0] = CtrlZ;
        count += _decoder.GetChars(_bytes.AsSpan(0, read), _chars.AsSpan(count), flush: _isAtEnd);
        count = RemoveMarks(count);
        _holdsCtrlZ = count > 0 && _chars[count - 1] == CtrlZ;
        return _chars.AsMemory(0, _holdsCtrlZ ? count - 1 : count);
    }

    /// <summary>Removes the byte-order marks that joined files have at line starts. Returns the new character count.</summary>
    private int RemoveMarks(int count)
    {
        int kept = 0;
        foreach (char c in _chars.AsSpan(0, count))
        {
            if (c != '\ufeff' || !_isLineStart)
            {
                _chars[kept++] = c;
                _isLineStart = c is '\r' or '\n';
            }
        }

        return kept;
    }

    private Decoder CreateDecoder()
    {
        Encoding? marked = input.MarkedEncoding;
        if (marked is not null && configured is not null && marked.CodePage != configured.CodePage)
        {
            note($"the input is read as {marked.WebName}, as its byte-order mark says, and not as {configured.WebName}");
        }

        // Marked input arrives as UTF-8.
        Encoding used = marked is null && configured is not null ? configured : Encoding.UTF8;
        return Encoding.GetEncoding(used.CodePage, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{Undecodable}"))
            .GetDecoder();
    }
}

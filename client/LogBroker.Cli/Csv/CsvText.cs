using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// The characters of CSV input, for the parser. It hands on what has arrived without waiting for more, so rows of a pipe or of a followed
/// file are not held back. Its first lines can be looked at before the parser reads them. Not thread-safe.
/// </summary>
internal sealed class CsvText(Stream input, Encoding encoding) : TextReader
{
    /// <summary>Stands for bytes that the encoding does not have. It is no character, so no text has it.</summary>
    public const char Undecodable = '\uffff';

    private readonly Decoder _decoder =
        Encoding.GetEncoding(encoding.CodePage, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{Undecodable}"))
            .GetDecoder();

    private readonly byte[] _bytes = new byte[32 * 1024];
    private readonly char[] _chars = new char[(32 * 1024) + 8];
    private ReadOnlyMemory<char> _pending;
    private ReadOnlyMemory<char> _returned;
    private long _rowBeganAt;
    private long _rowLine = 1;
    private bool _isAtEnd;
    private bool _isAfterReturn;

    /// <summary>Bytes of input so far.</summary>
    public long BytesRead { get; private set; }

    /// <summary>Ends a wait; the parser's calls have no token.</summary>
    public CancellationToken Cancellation { get; set; }

    /// <summary>A row begins in this line: its limit counts from here.</summary>
    public void BeginRow(long line) => (_rowBeganAt, _rowLine) = (BytesRead, line);

    /// <summary>The next row as it stands there, without its line end; null at the end.</summary>
    public async ValueTask<string?> TakeRowAsync()
    {
        var row = new StringBuilder();
        bool isQuoted = false;
        while (await FillAsync().ConfigureAwait(false))
        {
            char c = _pending.Span[0];
            _pending = _pending[1..];
            _isAfterReturn = c == '\r' && !isQuoted;
            isQuoted ^= c == '"' && (isQuoted || row.Length == 0 || !char.IsLetterOrDigit(row[^1]));
            if (!isQuoted && c is '\r' or '\n')
            {
                return row.ToString();
            }

            row.Append(c == '\ufeff' ? "" : c.ToString());
        }

        return row.Length > 0 ? row.ToString() : null;
    }

    /// <summary>Lets the parser begin with a row that was taken.</summary>
    public void Return(string row) => _returned = (row + "\n").AsMemory();

    /// <inheritdoc/>
    public override async Task<int> ReadAsync(char[] buffer, int index, int count) =>
        !_returned.IsEmpty ? Move(ref _returned, buffer.AsSpan(index, count))
        : await FillAsync().ConfigureAwait(false) ? Move(ref _pending, buffer.AsSpan(index, count))
        : 0;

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
            if (_isAfterReturn && !_pending.IsEmpty)
            {
                _isAfterReturn = false;
                _pending = _pending.Span[0] == '\n' ? _pending[1..] : _pending;
            }

            if (!_pending.IsEmpty || _isAtEnd)
            {
                return !_pending.IsEmpty;
            }

            if (BytesRead - _rowBeganAt > Limits.BatchBytesMax)
            {
                throw CliException.Usage(
                    $"the row in line {_rowLine} is longer than {HumanSize.Bytes(Limits.BatchBytesMax)}", "is a quote not closed?");
            }

            // A terminal or pipe cannot be interrupted while it is read: abandon the read instead.
            int read = await input.ReadAsync(_bytes, Cancellation).AsTask().WaitAsync(Cancellation).ConfigureAwait(false);
            BytesRead += read;
            _isAtEnd = read == 0;
            _pending = _chars.AsMemory(0, _decoder.GetChars(_bytes.AsSpan(0, read), _chars, flush: _isAtEnd));
        }
    }
}

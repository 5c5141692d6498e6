using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Splits a stream at a delimiter, with memory bounded by the longest piece. A trailing delimiter ends the last piece and does not
/// start another. In text with a byte-order mark, \r\n counts as \n, and the marks of joined files are dropped. Not thread-safe.
/// </summary>
internal sealed class ChunkReader(Stream input, byte[] delimiter, int pieceBytesMax = Limits.BatchBytesMax)
{
    private byte[] _buffer = new byte[64 * 1024];
    private int _start;
    private int _searched;
    private int _end;
    private bool _isAtEnd;
    private bool _isSkippingOversized;
    private bool _isText;

    /// <summary>Bytes of input consumed so far.</summary>
    public long BytesRead { get; private set; }

    /// <summary>Pieces returned or refused so far.</summary>
    public long Count { get; private set; }

    /// <summary>True when the input ended with the last piece, without a delimiter.</summary>
    public bool IsUnterminated { get; private set; }

    /// <summary>The next piece without its delimiter, valid until the next call; null at the end.</summary>
    /// <exception cref="CliException">A piece is longer than allowed. The next call continues after it.</exception>
    public async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(CancellationToken ct)
    {
        while (true)
        {
            while (_isText && _buffer.AsSpan(_start, _end - _start).StartsWith(SavedText.Utf8Mark))
            {
                _start += SavedText.Utf8Mark.Length;
                _searched = Math.Max(_searched, _start);
            }

            int found = _buffer.AsSpan(_searched, _end - _searched).IndexOf(delimiter);
            if (_isSkippingOversized)
            {
                int next = found >= 0 ? _searched + found + delimiter.Length
                    : _isAtEnd ? _end
                    : Math.Max(_start, _end - delimiter.Length + 1);
                BytesRead += next - _start;
                _start = _searched = next;
                _isSkippingOversized = found < 0;
                if (!_isSkippingOversized)
                {
                    continue;
                }
            }

            if (found >= 0)
            {
                return NextChunk(_searched + found, delimiter.Length);
            }

            if (_isAtEnd)
            {
                // A bare null would convert to an empty piece instead of a null one.
                return _start == _end ? default(ReadOnlyMemory<byte>?) : NextChunk(_end, 0);
            }

            _searched = Math.Max(_start, _end - delimiter.Length + 1);
            await FillAsync(ct).ConfigureAwait(false);
        }
    }

    private ReadOnlyMemory<byte> NextChunk(int end, int delimiterLength)
    {
        ReadOnlyMemory<byte> piece = _buffer.AsMemory(_start, end - _start);
        BytesRead += piece.Length + delimiterLength;
        _start = end + delimiterLength;
        _searched = _start;
        IsUnterminated = delimiterLength == 0;
        Count++;
        return piece;
    }

    private async ValueTask FillAsync(CancellationToken ct)
    {
        int length = _end - _start;
        if (length > pieceBytesMax)
        {
            _isSkippingOversized = true;
            throw CliException.BadRecord(
                $"record {++Count}, at byte {BytesRead} of the input, is longer than {HumanSize.Bytes(pieceBytesMax)}",
                "is -D the right delimiter?");
        }

        if (_start > 0)
        {
            _buffer.AsSpan(_start, length).CopyTo(_buffer);
            _searched -= _start;
            _end = length;
            _start = 0;
        }

        if (_end == _buffer.Length)
        {
            Array.Resize(ref _buffer, _buffer.Length * 2);
        }

        // A terminal or pipe cannot be interrupted while it is read: abandon the read instead.
        Task<int> reading = input.ReadAsync(_buffer.AsMemory(_end), ct).AsTask();
        int read = reading.IsCompleted ? await reading.ConfigureAwait(false) : await reading.WaitAsync(ct).ConfigureAwait(false);
        _isAtEnd = read == 0;
        _end += read;
        _isText = input is TextFileInput { MarkedEncoding: not null };
        if (_isText && !delimiter.Contains((byte)'\r'))
        {
            // The previous read may have ended between \r and \n.
            RemoveCrBeforeLf(Math.Max(_start, _end - read - 1));
            _searched = Math.Max(_start, _searched - 1);
        }
    }

    private void RemoveCrBeforeLf(int from)
    {
        int kept = from;
        for (int at = from; at < _end; at++)
        {
            bool isCrLf = _buffer[at] == '\r' && at + 1 < _end && _buffer[at + 1] == '\n';
            if (!isCrLf)
            {
                _buffer[kept++] = _buffer[at];
            }
        }

        _end = kept;
    }
}

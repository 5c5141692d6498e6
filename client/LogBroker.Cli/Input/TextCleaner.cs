using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Removes what Windows adds to UTF-8 text: byte-order marks at line starts (several if files were concatenated), and
/// the carriage return before each line end. Works piece by piece. Not thread-safe.
/// </summary>
internal sealed class TextCleaner(bool keepsReturns)
{
    private bool _isLineStart = true;
    private int _markBytes;
    private bool _hasReturn;

    /// <summary>Returns the cleaned piece. A possible partial mark or line end is held back for the next piece.</summary>
    public byte[] Clean(ReadOnlySpan<byte> text, bool isAtEnd)
    {
        ReadOnlySpan<byte> mark = SavedText.Utf8Mark;
        byte[] clean = new byte[text.Length + mark.Length + 1];
        int count = 0;
        foreach (byte b in text)
        {
            if (_hasReturn && b != '\n')
            {
                clean[count++] = (byte)'\r';
            }

            _hasReturn = false;
            if (_markBytes > 0 || _isLineStart)
            {
                if (b == mark[_markBytes])
                {
                    _markBytes = (_markBytes + 1) % mark.Length;
                    continue;
                }

                count = PutMark(clean, count);
            }

            _isLineStart = b == '\n';
            _hasReturn = b == '\r' && !keepsReturns;
            if (!_hasReturn)
            {
                clean[count++] = b;
            }
        }

        if (isAtEnd)
        {
            count = PutMark(clean, count);
            if (_hasReturn)
            {
                clean[count++] = (byte)'\r';
                _hasReturn = false;
            }
        }

        return clean[..count];
    }

    /// <summary>Emits the held-back bytes that turned out not to be a byte-order mark.</summary>
    private int PutMark(byte[] clean, int count)
    {
        SavedText.Utf8Mark[.._markBytes].CopyTo(clean.AsSpan(count));
        count += _markBytes;
        _markBytes = 0;
        return count;
    }
}

using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Removes what Windows adds to UTF-8 text: byte-order marks at line starts (several if files were concatenated), and
/// the carriage return before each line end. Works piece by piece. Not thread-safe.
/// </summary>
internal sealed class TextCleaner(bool keepsCr)
{
    private bool _isLineStart = true;
    private int _bomBytes;
    private bool _hasPendingCr;

    /// <summary>Returns the cleaned piece. Bytes that may begin a byte-order mark or a CRLF are held back for the next piece.</summary>
    public byte[] Clean(ReadOnlySpan<byte> text, bool isAtEnd)
    {
        ReadOnlySpan<byte> bom = SavedText.Utf8Mark;
        byte[] clean = new byte[text.Length + bom.Length + 1];
        int count = 0;
        foreach (byte b in text)
        {
            if (_hasPendingCr && b != '\n')
            {
                clean[count++] = (byte)'\r';
            }

            _hasPendingCr = false;
            if (_bomBytes > 0 || _isLineStart)
            {
                if (b == bom[_bomBytes])
                {
                    _bomBytes = (_bomBytes + 1) % bom.Length;
                    continue;
                }

                count = EmitHeldBytes(clean, count);
            }

            _isLineStart = b == '\n';
            _hasPendingCr = b == '\r' && !keepsCr;
            if (!_hasPendingCr)
            {
                clean[count++] = b;
            }
        }

        if (isAtEnd)
        {
            count = EmitHeldBytes(clean, count);
            if (_hasPendingCr)
            {
                clean[count++] = (byte)'\r';
                _hasPendingCr = false;
            }
        }

        return clean[..count];
    }

    /// <summary>Emits the held-back bytes that turned out not to be a byte-order mark.</summary>
    private int EmitHeldBytes(byte[] clean, int count)
    {
        SavedText.Utf8Mark[.._bomBytes].CopyTo(clean.AsSpan(count));
        count += _bomBytes;
        _bomBytes = 0;
        return count;
    }
}

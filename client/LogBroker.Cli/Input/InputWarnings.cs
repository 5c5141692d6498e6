using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Warns on stderr, once per kind, when the input may not have been read as the user intended: it was converted as text, or it was passed
/// byte for byte although it looks like text from Windows.
/// </summary>
internal sealed class InputWarnings(CommandContext context, TextFileInput input, byte[] delimiter)
{
    private readonly bool _isLines = delimiter is [.., (byte)'\n'];
    private readonly bool _keepsCr = !delimiter.Contains((byte)'\r');
    private bool _hasWarnedOfBom;
    private bool _hasWarnedOfCr;
    private bool _hasWarnedOfBlank;
    private bool _hasWarnedOfBinary;

    /// <summary>False when empty lines are skipped.</summary>
    public bool WritesEmptyLines { get; init; }

    /// <summary>Returns true, and notifies the user, if the last record is text that ends in Ctrl-Z, the end-of-file mark of DOS.</summary>
    public bool DropsCtrlZ(ReadOnlySpan<byte> rest)
    {
        bool drops = _isLines && !_hasWarnedOfBinary && rest is [.., (byte)CsvTextReader.CtrlZ]
            && OutputText.IsText(rest) && !rest.ContainsAnyInRange((byte)1, (byte)8);
        if (drops)
        {
            context.Info("the Ctrl-Z at the end of the input is dropped; -i bytes keeps it");
        }

        return drops;
    }

    /// <summary>Checks a record as split from the input. <paramref name="number"/> counts from 1.</summary>
    public void Check(long number, ReadOnlySpan<byte> record)
    {
        if (number == 1 && input.MarkedEncoding is { } encoding)
        {
            context.Info($"the input is {encoding.WebName.ToUpperInvariant()} with a byte-order mark: "
                + "it is read as text, without marks and with plain line ends; -i bytes takes it as it is");
        }

        if (_isLines && !_hasWarnedOfBinary)
        {
            CheckLine(number, record);
        }

        if (!_hasWarnedOfBom && record.StartsWith(SavedText.Utf8Mark) && RecordJson.IsText(record))
        {
            _hasWarnedOfBom = true;
            context.Info($"record {number} begins with a byte-order mark, which stays in it: was another file joined there?");
        }
    }

    private void CheckLine(long number, ReadOnlySpan<byte> record)
    {
        bool isPlain = !record.ContainsAnyExceptInRange((byte)' ', (byte)'~');
        if (!isPlain && !OutputText.IsText(record))
        {
            _hasWarnedOfBinary = true;
            context.Info(record.StartsWith(GzipInput.Magic)
                ? $"warning: record {number} is compressed with gzip, and is written as it is; for its lines, {GzipInput.PipeHint}"
                : $"record {number} is not UTF-8 text, and is written as it is: is the input compressed, or in another encoding?");
        }
        else if (!isPlain && _keepsCr && !_hasWarnedOfCr && record.Contains((byte)'\r'))
        {
            _hasWarnedOfCr = true;
            string crlf = string.Concat(Enumerable.Repeat("\\r\\n", delimiter.Count(b => b == '\n')));
            context.Info(
                record[..^1].Contains((byte)'\r') && record.IndexOf("\r\n"u8) < 0
                    ? $"record {number} has a \\r in it; if the lines of the input end in \\r alone, add -D '\\r'"
                : number == 1
                    ? $"the lines of the input end in \\r\\n, as in Windows, and the \\r stays in the records; -D '{crlf}' removes it"
                    : $"the input has mixed line ends: record {number} is the first with \\r\\n, and the \\r stays in it");
        }
        else if (!isPlain && !_hasWarnedOfCr && delimiter is [(byte)'\r', (byte)'\n'] && record.Contains((byte)'\n'))
        {
            _hasWarnedOfCr = true;
            context.Info($"the input has mixed line ends: record {number} has several lines, because \\n alone does not end it");
        }
        else if (WritesEmptyLines && !_hasWarnedOfBlank && !record.ContainsAnyExcept(" \t\r"u8))
        {
            _hasWarnedOfBlank = true;
            context.Info($"record {number} is a blank line; blank lines are records too");
        }
    }
}

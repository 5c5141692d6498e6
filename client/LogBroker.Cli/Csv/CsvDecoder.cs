using System.Buffers;
using System.Text;
using System.Text.Unicode;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Decodes CSV input incrementally. A byte-order mark overrides <c>--encoding</c>, and a final Ctrl-Z is dropped. Not thread-safe.
/// </summary>
internal sealed class CsvDecoder(Encoding configured, Action<string> note)
{
    /// <summary>Replaces bytes that are invalid in the encoding. It is a Unicode noncharacter, so no text contains it.</summary>
    public const char Undecodable = '\uffff';

    /// <summary>Ctrl-Z, with which DOS programs and <c>copy</c> on Windows end a text file.</summary>
    public const char CtrlZ = '\u001a';

    /// <summary>The byte-order mark of UTF-32 begins with that of UTF-16, so UTF-32 is tried first.</summary>
    private static readonly Encoding[] BomEncodings = [Encoding.UTF8, Encoding.UTF32, Encoding.Unicode, Encoding.BigEndianUnicode];

    private byte[] _start = [];
    private Decoder? _decoder;
    private bool _holdsCtrlZ;
    private bool _checksForUtf8;

    /// <summary>Reads <c>--encoding</c>, also as PowerShell, Python and Notepad spell it.</summary>
    /// <exception cref="CliException">It is unknown.</exception>
    public static Encoding EncodingOf(string name)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        try
        {
            return string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant() switch
            {
                "utf8" or "utf8bom" or "utf8nobom" or "utf8sig" or "utf8mb4" => Encoding.UTF8,
                "utf16" or "utf16le" => Encoding.Unicode,
                "utf16be" or "bigendianunicode" => Encoding.BigEndianUnicode,
                "utf32" => Encoding.UTF32,
                "latin1" => Encoding.Latin1,
                "ansi" => Encoding.GetEncoding(OperatingSystem.IsWindows() ? 0 : 1252),
                ['c', 'p', .. var digits] when ushort.TryParse(digits, out ushort page) && page is 932 or 936 or (>= 949 and <= 1258) =>
                    Encoding.GetEncoding(page),
                _ => Encoding.GetEncoding(name),
            };
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw CliException.Usage($"--encoding: {ShownValue.Of(name)} is not known", "for example ansi, windows-1250 or shift_jis");
        }
    }

    /// <summary>
    /// Decodes the next bytes; pass none at the end. Returns the character count, which is at most the byte count plus 8.
    /// </summary>
    public int Decode(ReadOnlySpan<byte> bytes, Span<char> chars)
    {
        bool isAtEnd = bytes.IsEmpty;
        if (_decoder is null)
        {
            bytes = _start = [.. _start, .. bytes];
            if (!isAtEnd && Array.Exists(BomEncodings, e => e.Preamble.StartsWith(_start)))
            {
                return 0;
            }

            _decoder = CreateDecoder();
        }

        if (_checksForUtf8 && !Ascii.IsValid(bytes))
        {
            _checksForUtf8 = false;
            if (Utf8.ToUtf16(bytes, chars, out int read, out int written, false, false) != OperationStatus.InvalidData && written < read)
            {
                note($"warning: the input looks like UTF-8, but is read as {configured.WebName}; "
                    + "if letters are garbled, leave out --encoding");
            }
        }

        int count = _holdsCtrlZ ? 1 : 0;
        chars[0] = CtrlZ;
        count += _decoder.GetChars(bytes, chars[count..], flush: isAtEnd);
        _holdsCtrlZ = count > 0 && chars[count - 1] == CtrlZ;
        return _holdsCtrlZ ? count - 1 : count;
    }

    private Decoder CreateDecoder()
    {
        Encoding used = Array.Find(BomEncodings, e => _start.AsSpan().StartsWith(e.Preamble)) ?? configured;
        if (used.CodePage != configured.CodePage)
        {
            note($"the input is read as {used.WebName}, as its byte-order mark says, and not as {configured.WebName}");
        }

        _checksForUtf8 = used.Preamble.IsEmpty;
        return Encoding.GetEncoding(used.CodePage, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{Undecodable}"))
            .GetDecoder();
    }
}

namespace LogBroker.Server.Search;

/// <summary>The escape sequences of terminals, such as colours. They are signs, although they have letters (I2). Pure.</summary>
internal static class TerminalCodes
{
    public const byte Escape = 0x1B;

    /// <summary>Overwrites each sequence with spaces.</summary>
    public static void Blank(Span<byte> text)
    {
        while (text.IndexOf(Escape) is >= 0 and var at)
        {
            int length = LengthOf(text[at..]);
            text.Slice(at, length).Fill((byte)' ');
            text = text[(at + length)..];
        }
    }

    /// <summary>Knows ECMA-48's control sequences, and the choice of a character set with which <c>tput sgr0</c> begins.</summary>
    private static int LengthOf(ReadOnlySpan<byte> text)
    {
        if (text is [_, (byte)'(', (byte)'B', ..])
        {
            return 3;
        }

        int parameters = text is [_, (byte)'[', ..] ? text[2..].IndexOfAnyExceptInRange((byte)'0', (byte)'?') : -1;
        return parameters >= 0 && text[2 + parameters] is >= (byte)'@' and <= (byte)'~' ? parameters + 3 : 1;
    }
}

using System.CommandLine;
using System.CommandLine.Parsing;

namespace LogBroker.Cli;

/// <summary>The words after <c>--</c> on a command line.</summary>
internal static class TrailingWords
{
    /// <summary>Returns their number, or null if the line has no <c>--</c>.</summary>
    public static int? CountIn(ParseResult parsed)
    {
        int withDashes = parsed.Tokens.SkipWhile(t => t.Type != TokenType.DoubleDash).Count();
        return withDashes > 0 ? withDashes - 1 : null;
    }
}

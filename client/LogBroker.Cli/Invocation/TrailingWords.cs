using System.CommandLine;
using System.CommandLine.Parsing;

namespace LogBroker.Cli;

/// <summary>The words after <c>--</c> on a command line.</summary>
internal static class TrailingWords
{
    /// <summary>Returns their number, or null if the line has no <c>--</c>.</summary>
    public static int? CountIn(ParseResult parsed) =>
        parsed.Tokens.SkipWhile(t => t.Type != TokenType.DoubleDash).Count() is > 0 and var withDashes ? withDashes - 1 : null;
}

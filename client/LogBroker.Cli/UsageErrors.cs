using System.CommandLine;
using System.CommandLine.Parsing;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Reports a command line error: one line, the nearest valid word, and the usage.</summary>
internal static class UsageErrors
{
    /// <summary>Maps the options of Kafka's tools to ours.</summary>
    private static readonly Dictionary<string, string> KafkaNames = new()
    {
        ["--bootstrap-server"] = "--servers",
        ["--from-beginning"] = "--from start",
        ["--max-messages"] = "--count",
        ["--to-earliest"] = "--to start",
        ["--to-latest"] = "--to end",
        ["--command-config"] = "--profile",
        ["--password"] = "--password-stdin",
        ["--token"] = "--token-file",
        ["--execute"] = "--apply",
        ["--add-config"] = "--set",
        ["--delete-config"] = "--unset",
    };

    /// <summary>Writes the error and returns the exit code.</summary>
    public static ExitCode Write(TextWriter stderr, ParseResult parsed, CommandTree tree)
    {
        Command command = parsed.CommandResult.Command;
        string? unknown = UnknownOption(parsed) ?? parsed.UnmatchedTokens.FirstOrDefault();
        string message = unknown is null ? Reword(MostRelevant(parsed).Message) : Unknown(unknown, command, tree);
        stderr.WriteLine("logbroker: " + message);
        stderr.WriteLine("usage: " + HelpWriter.Usage(command));
        stderr.WriteLine($"try '{HelpWriter.Path(command, null)} --help'");
        return ExitCode.Usage;
    }

    /// <summary>Prefers an error in a given option to a missing argument, because it is more informative.</summary>
    private static ParseError MostRelevant(ParseResult parsed) =>
        parsed.Errors.FirstOrDefault(e => e.SymbolResult is OptionResult { IdentifierToken: not null }) ?? parsed.Errors[0];

    /// <summary>
    /// Finds an unknown option that the parser took for an argument. Words after <c>--</c> may begin with a dash.
    /// </summary>
    public static string? UnknownOption(ParseResult parsed)
    {
        IEnumerable<string> arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(a => a.Tokens)
            .Select(t => t.Value);
        int? trailing = TrailingWords.CountIn(parsed);
        if (parsed.CommandResult.Command is CliCommand { Trailing: not null })
        {
            // Without "--" the command reports that it is missing.
            arguments = trailing is { } count ? arguments.SkipLast(count) : [];
        }
        else if (trailing is not null)
        {
            return null;
        }

        return arguments.Concat(parsed.UnmatchedTokens).FirstOrDefault(t => t.StartsWith('-') && t.Length > 1);
    }

    private static string Unknown(string token, Command command, CommandTree tree)
    {
        bool isOption = token.StartsWith('-') && token.Length > 1;
        string word = isOption ? token.Split('=')[0] : token;
        if (!isOption && command.Options.Any(o => o.Name == "--password-stdin"))
        {
            return "unexpected argument, which is not shown: a password is prompted for, or read by --password-stdin or --password-file";
        }

        IEnumerable<string> candidates = isOption
            ? command.Options.Concat(tree.Globals.All).SelectMany(o => o.Aliases.Append(o.Name))
                .Where(n => n.StartsWith("--", StringComparison.Ordinal))
            : command.Subcommands.Select(c => c.Name);
        string? near = KafkaNames.GetValueOrDefault(word) is { } ours && candidates.Contains(ours.Split(' ')[0])
            ? ours
            : Suggestions.Nearest(word, candidates);
        string what = isOption ? "unknown option" : command.Subcommands.Count > 0 ? "unknown command" : "unexpected argument";
        return $"{what} {ShownValue.Of(word)}" + (near is null ? "" : $"; did you mean '{near}'?");
    }

    private static string Reword(string message)
    {
        string text = message.TrimEnd('.').Replace("\r", "").Replace('\n', ' ').Trim();
        return text switch
        {
            "Required command was not provided" => "which command?",
            _ when text.StartsWith("Required argument missing for command", StringComparison.Ordinal) => "an argument is missing",
            _ when text.StartsWith("Required argument missing for option: ", StringComparison.Ordinal) =>
                $"option {text[(text.IndexOf(": ", StringComparison.Ordinal) + 2)..].Trim('\'')} needs a value",
            _ => text,
        };
    }
}

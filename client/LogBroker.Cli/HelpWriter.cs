using System.CommandLine;
using System.CommandLine.Help;

namespace LogBroker.Cli;

/// <summary>Writes the help of a command: description, examples, then everything else.</summary>
internal static class HelpWriter
{
    /// <summary>The meaning of the exit codes.</summary>
    public const string ExitCodes = "0 ok, 1 unexpected, 2 usage, 3 not found, 4 conflict, 5 not allowed, 6 unavailable, 7 timeout, "
        + "8 done in part, 9 damaged data found, 10 check: warning, 11 check: critical, 12 check: drift, 130 interrupted.";

    private const int WidthMax = 110;

    /// <summary>Writes the help of one command.</summary>
    public static void Write(TextWriter output, Command command, GlobalOptions globals)
    {
        output.WriteLine(command.Description);
        output.WriteLine();
        IReadOnlyList<(string Line, string Explanation)> examples = command switch
        {
            CliCommand some => some.Examples,
            RootCommand => CommandTree.Examples,
            _ => [],
        };
        if (examples.Count > 0)
        {
            output.WriteLine("Examples:");
            WritePairs(output, [.. examples.Select(e => ("logbroker " + e.Line, e.Explanation))], 60);
            output.WriteLine();
        }

        output.WriteLine("Usage:");
        output.WriteLine("  " + Usage(command));
        output.WriteLine();
        if (command.Subcommands.Count > 0)
        {
            output.WriteLine("Commands:");
            WritePairs(output, [.. Leaves(command).Select(c => (Path(c, command), c.Description ?? ""))], 34);
            output.WriteLine();
        }

        Section(output, "Arguments:", command.Arguments.Select(a => (a.HelpName ?? a.Name, a.Description ?? "")));
        Section(output, "Options:", command.Options.Where(o => !globals.All.Contains(o) && !IsBuiltIn(o)).Select(DescribeOption));
        if ((command as CliCommand)?.Details is { } details)
        {
            output.WriteLine(details);
            output.WriteLine();
        }

        Section(output, "Options of every command:", [.. globals.All.Select(DescribeOption), ("-h, --help", "Show this help.")]);
        if (command is RootCommand)
        {
            output.WriteLine("Exit codes: " + string.Join(output.NewLine + new string(' ', 12), Wrapped(ExitCodes, 95)));
        }
    }

    /// <summary>The one-line synopsis.</summary>
    public static string Usage(Command command)
    {
        Argument? trailing = (command as CliCommand)?.Trailing;
        string arguments = string.Concat(command.Arguments.Where(a => a != trailing).Select(a =>
        {
            string name = a.HelpName ?? a.Name;
            string many = a.Arity.MaximumNumberOfValues > 1 ? "…" : "";
            return a.Arity.MinimumNumberOfValues == 0 ? $" [{name}{many}]" : $" {name}{many}";
        }));
        string sub = command.Subcommands.Count > 0 ? " COMMAND" : "";
        return Path(command, null) + sub + arguments + " [options]" + (trailing is null ? "" : $" -- {trailing.HelpName}…");
    }

    /// <summary>Returns a command's path, relative to <paramref name="root"/> or starting with the program's name.</summary>
    public static string Path(Command command, Command? root)
    {
        var words = new List<string>();
        for (Command? at = command; at is not null && at != root; at = at.Parents.OfType<Command>().FirstOrDefault())
        {
            words.Insert(0, at is RootCommand ? "logbroker" : at.Name);
        }

        return string.Join(' ', words);
    }

    /// <summary>Returns all visible leaf commands.</summary>
    public static IEnumerable<Command> Leaves(Command command) =>
        command.Subcommands.SelectMany(c => c.Subcommands.Count > 0 ? Leaves(c) : [c]).Where(c => !c.Hidden);

    private static bool IsBuiltIn(Option option) => option is HelpOption or VersionOption || option.Hidden;

    /// <summary>Returns an option's names and description, as the help shows them.</summary>
    public static (string Name, string Description) DescribeOption(Option option)
    {
        string aliases = string.Join(", ", option.Aliases.Where(a => a.Length == 2).Append(option.Name));
        return ((aliases.StartsWith("--", StringComparison.Ordinal) ? "    " : "") + aliases
            + (option.HelpName is { } value ? " " + value : ""), option.Description ?? "");
    }

    private static void Section(TextWriter output, string title, IEnumerable<(string Name, string Text)> rows)
    {
        (string Name, string Text)[] all = [.. rows];
        if (all.Length > 0)
        {
            output.WriteLine(title);
            WritePairs(output, all, 34);
            output.WriteLine();
        }
    }

    private static void WritePairs(TextWriter output, IReadOnlyList<(string Name, string Text)> rows, int nameColumnsMax)
    {
        int column = Math.Min(nameColumnsMax, rows.Max(r => r.Name.Length)) + 4;
        foreach ((string name, string text) in rows)
        {
            output.Write("  " + name);
            int at = name.Length + 2;
            if (at >= column + 1)
            {
                output.WriteLine();
                at = 0;
            }

            foreach (string line in Wrapped(text, Math.Max(30, WidthMax - column)))
            {
                output.WriteLine(new string(' ', column - at) + line);
                at = 0;
            }

            if (text.Length == 0)
            {
                output.WriteLine();
            }
        }
    }

    /// <summary>Wraps text at spaces.</summary>
    public static IEnumerable<string> Wrapped(string text, int columns)
    {
        while (text.Length > columns)
        {
            int space = text.LastIndexOf(' ', columns);
            if (space <= 0)
            {
                break;
            }

            yield return text[..space];
            text = text[(space + 1)..];
        }

        if (text.Length > 0)
        {
            yield return text;
        }
    }
}

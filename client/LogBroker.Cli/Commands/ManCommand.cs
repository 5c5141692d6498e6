using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>man</c>: the help of all commands as one manual page in roff.</summary>
internal static class ManCommand
{
    private static readonly (string Name, string Text)[] Variables =
    [
        ("LOGBROKER_SERVERS", "The bootstrap servers, as --servers."),
        ("LOGBROKER_PROFILE", "The profile, in place of the current one."),
        ("LOGBROKER_PROFILES", "The file of profiles. Default: logbroker/profiles.json below XDG_CONFIG_HOME or ~/.config."),
        ("LOGBROKER_TIMEOUT", "As --timeout."),
        ("LOGBROKER_TLS, LOGBROKER_TLS_DIR, LOGBROKER_TLS_CA, LOGBROKER_USER", "As the options of these names."),
        ("LOGBROKER_SASL_PLAINTEXT", "true sends the password or token without TLS, to a SASL_PLAINTEXT listener."),
        ("LOGBROKER_TLS_CERT, LOGBROKER_TLS_KEY", "The PEM files of a client certificate."),
        ("LOGBROKER_PASSWORD, LOGBROKER_PASSWORD_FILE", "The user's password."),
        ("LOGBROKER_TOKEN, LOGBROKER_TOKEN_FILE", "An access token."),
        ("NO_COLOR", "As --no-color."),
    ];

    /// <summary>The command.</summary>
    public static CliCommand Create() => new("man", "Write the manual page, in roff.")
    {
        Examples = [("man | man -l -", "read it"), ("man > ~/.local/share/man/man1/logbroker.1", "install it")],
        Details = "Its date is today, or SOURCE_DATE_EPOCH when that is set.",
        Run = (context, _) =>
        {
            DateTimeOffset date = uint.TryParse(context.Host.Environment("SOURCE_DATE_EPOCH"), out uint seconds)
                ? DateTimeOffset.FromUnixTimeSeconds(seconds)
                : context.Host.Time.GetUtcNow();
            using var page = new StreamWriter(context.Host.Stdout, leaveOpen: true) { NewLine = "\n" };
            Write(page, new CommandTree(), date);
            return Task.FromResult(ExitCode.Ok);
        },
    };

    private static void Write(TextWriter page, CommandTree tree, DateTimeOffset date)
    {
        string day = date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        page.WriteLine($".TH LOGBROKER 1 {day} \"LogBroker {VersionCommand.Version}\" \"User Commands\"\n.nh\n.ad l");
        page.WriteLine(".SH NAME\nlogbroker \\- the command line of the LogBroker log broker");
        page.WriteLine($".SH SYNOPSIS\n{Text(HelpWriter.Usage(tree.Root))}");
        page.WriteLine(".SH DESCRIPTION\nWrites and reads records, and manages topics, groups and the cluster.");
        page.WriteLine("Data goes to stdout, everything else to stderr.");
        Examples(page, CommandTree.Examples);
        page.WriteLine(".SH OPTIONS\nEvery command takes these, anywhere on the line.");
        Terms(page, tree.Globals.All.Select(HelpWriter.DescribeOption));
        page.WriteLine(".SH COMMANDS");
        foreach (CliCommand command in HelpWriter.Leaves(tree.Root).Cast<CliCommand>())
        {
            Describe(page, command);
        }

        page.WriteLine(".SH ENVIRONMENT");
        Terms(page, Variables);
        page.WriteLine($".SH EXIT STATUS\n{Text(HelpWriter.ExitCodes)}");
    }

    private static void Describe(TextWriter page, CliCommand command)
    {
        page.WriteLine($".SS \"{Escaped(HelpWriter.Usage(command))}\"\n{Text(command.Description ?? "")}");
        Terms(page, command.Arguments.Select(a => (a.HelpName ?? a.Name, a.Description ?? "")));
        Terms(page, command.Options.Where(o => !o.Hidden).Select(HelpWriter.DescribeOption));
        if (command.Details is { } details)
        {
            page.WriteLine(".PP");
            string[] lines = details.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            for (int i = 0; i < lines.Length; i++)
            {
                // A line that ends in a colon is a heading of the indented lines below it.
                bool isHeading = lines[i].EndsWith(':') && i > 0 && lines[i - 1].StartsWith(' ');
                page.WriteLine((isHeading ? ".PP\n" : "") + Text(lines[i]));
            }
        }

        Examples(page, command.Examples);
    }

    private static void Terms(TextWriter page, IEnumerable<(string Name, string Text)> terms)
    {
        foreach ((string name, string text) in terms)
        {
            page.WriteLine($".TP\n\\fB{Escaped(name.Trim())}\\fR\n{Text(text)}");
        }
    }

    private static void Examples(TextWriter page, IEnumerable<(string Line, string Explanation)> examples)
    {
        foreach ((string line, string explanation) in examples)
        {
            page.WriteLine($".TP\n$ {Escaped("logbroker " + line)}\n{Text(explanation)}");
        }
    }

    /// <summary>Escapes text so that roff cannot read it as a request, and wraps it at spaces to under 80 bytes.</summary>
    private static string Text(string text) => text.Length == 0
        ? "\\&"
        : string.Join('\n', HelpWriter.Wrapped(Escaped(text.Trim()), 76).Select(l => (l.StartsWith('.') ? "\\&" : "") + l.Trim()));

    /// <summary>Keeps hyphens and quotes ASCII, so that commands copied from the page run.</summary>
    private static string Escaped(string text)
    {
        var escaped = new StringBuilder();
        foreach (Rune rune in text.EnumerateRunes())
        {
            escaped.Append(rune.Value switch
            {
                '\\' => "\\e",
                '-' => "\\-",
                '\'' => "\\(aq",
                '"' => "\\(dq",
                '`' => "\\(ga",
                '~' => "\\(ti",
                '^' => "\\(ha",
                '…' => "...",
                > 127 => string.Create(CultureInfo.InvariantCulture, $"\\[u{rune.Value:X4}]"),
                _ => rune.ToString(),
            });
        }

        return escaped.ToString();
    }
}

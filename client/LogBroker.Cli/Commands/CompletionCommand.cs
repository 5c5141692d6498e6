using System.CommandLine;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>completion</c>, which writes a shell's script, and <c>__complete</c>, which that script calls.</summary>
internal static class CompletionCommand
{
    /// <summary>The first argument of a completion request. It is not in the command tree, so it is never shown or suggested.</summary>
    public const string HiddenCommand = "__complete";

    private static readonly string[] Shells = ["bash", "zsh", "fish", "powershell"];

    public static CliCommand Create()
    {
        var shell = new Argument<string>("shell") { HelpName = "SHELL", Description = "bash, zsh, fish or powershell." };
        shell.CompletionSources.Add(Shells);
        return new CliCommand("completion", "Write the script that lets a shell complete commands, options, topics and groups.")
        {
            Arguments = { shell },
            Examples =
            [
                ("completion bash > ~/.local/share/bash-completion/completions/logbroker", "once"),
                ("completion zsh > \"${fpath[1]}/_logbroker\"", "once"),
                ("completion fish > ~/.config/fish/completions/logbroker.fish", "once"),
                ("completion powershell | Out-String | Invoke-Expression", "in $PROFILE"),
            ],
            Details = "Topics and groups come from the broker that the typed line, the environment or the profile names.\n"
                + "If it does not respond within a second, none are offered.",
            Run = (context, _) =>
            {
                string typed = context.Arguments.GetRequiredValue(shell);
                string name = typed == "pwsh" ? "powershell" : typed;
                context.Host.Stdout.Write(Encoding.UTF8.GetBytes(Shells.Contains(name)
                    ? CompletionScripts.Of(name)
                    : throw CliException.Usage($"SHELL: {ShownValue.Of(name)} is none of {string.Join(", ", Shells)}")));
                return Task.FromResult(ExitCode.Ok);
            },
        };
    }

    /// <summary>Writes the completions at the cursor, in the form that the shell's script reads.</summary>
    /// <param name="host">The environment.</param>
    /// <param name="shell">The calling shell.</param>
    /// <param name="words">The line up to the cursor; for bash also the suffix of that line that a candidate will replace.</param>
    /// <param name="ct">Cancels the request.</param>
    public static async Task<ExitCode> CompleteAsync(CliHost host, string shell, string[] words, CancellationToken ct)
    {
        string text = words.FirstOrDefault() ?? host.Environment("LOGBROKER_COMPLETE_LINE") ?? "";
        var line = TypedLine.Parse(text, shell == "powershell" ? '`' : '\\', host.Environment("HOME"));
        CompletionResponse offer = await new Completer(new CommandTree(), host).CompleteAsync(line, ct);
        var response = new StringBuilder(offer.Kind).Append('\n');
        foreach ((string word, string description) in offer.Candidates)
        {
            string shown = description.Split(". ")[0].TrimEnd('.');
            response.Append(shell switch
            {
                "bash" => ForBash(word, line, words.ElementAtOrDefault(1)),
                "zsh" => word.Replace("\\", "\\\\").Replace(":", "\\:") + (shown.Length > 0 ? ":" + shown : ""),
                "powershell" => $"{ForPowerShell(word)}\t{word}\t{(shown.Length > 0 ? shown : word)}",
                _ => $"{word}\t{shown}",
            }).Append('\n');
        }

        host.Stdout.Write(Encoding.UTF8.GetBytes(response.ToString()));
        return ExitCode.Ok;
    }

    /// <summary>Escapes a candidate, which bash does not do. Bash replaces only the text after the last =, : or open quote.</summary>
    private static string ForBash(string word, TypedLine line, string? replaced)
    {
        string end = replaced is null ? line.Current : TypedLine.Parse($"{line.OpenQuote}{replaced}", '\\', null).Current;
        string rest = line.Current.EndsWith(end, StringComparison.Ordinal) ? word[(line.Current.Length - end.Length)..] : word;
        return line.OpenQuote switch
        {
            '\'' => rest.Replace("'", "'\\''"),
            '"' => string.Concat(rest.Select(c => c == '!' ? "\"\\!\"" : "\"$`\\".Contains(c) ? "\\" + c : c.ToString())),
            _ => string.Concat(rest.Select(c => IsPlain(c) || !char.IsAscii(c) ? c.ToString() : "\\" + c)),
        };
    }

    /// <summary>Quotes a candidate. Typographic quotes are escaped too, because PowerShell treats them as plain ones.</summary>
    private static string ForPowerShell(string word) => word.All(IsPlain)
        ? word
        : $"'{string.Concat(word.Select(c => c is '\'' or (>= '\u2018' and <= '\u201b') ? new string(c, 2) : c.ToString()))}'";

    private static bool IsPlain(char c) => char.IsAsciiLetterOrDigit(c) || "-_./=:".Contains(c);
}

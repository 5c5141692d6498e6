using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text;

namespace LogBroker.Cli;

/// <summary>
/// Rebuilds this run's command line, with some options changed, for the user to resume with. Servers and timeout from the environment
/// become options, so that the command also works in another terminal.
/// </summary>
internal static class ShellCommandLine
{
    /// <summary>Returns the command line.</summary>
    /// <param name="context">The run.</param>
    /// <param name="arguments">The arguments after the command's name.</param>
    /// <param name="changes">New values by option name. Null omits the option; for a flag, any other value sets it.</param>
    public static string Of(CommandContext context, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string?> changes)
    {
        ParseResult parsed = context.Arguments;
        Command command = parsed.CommandResult.Command;
        var words = new List<string>();
        var changed = new List<string>();
        foreach (Option option in command.Options.Concat(context.Globals.All))
        {
            OptionResult? given = parsed.GetResult(option) is { Implicit: false } some ? some : null;
            if (option is Option<bool> && changes.GetValueOrDefault(option.Name) is not null)
            {
                words.Add(option.Name);
            }
            else if (changes.TryGetValue(option.Name, out string? value))
            {
                changed.AddRange(value is null ? [] : [option.Name, Quoted(value)]);
            }
            else if (given is not null)
            {
                string name = given.IdentifierToken?.Value ?? option.Name;
                words.AddRange(given.Tokens.Count == 0 ? [name] : given.Tokens.SelectMany(t => (string[])[name, Quoted(t.Value)]));
            }
            else if (context.FromEnvironment(option) is { } text)
            {
                words.AddRange([option.Aliases.FirstOrDefault() ?? option.Name, Quoted(text)]);
            }
        }

        words.AddRange(changed);
        IEnumerable<string> names = arguments.Select(Quoted);
        bool hasDash = arguments.Any(a => a.Length > 1 && a[0] == '-');
        return string.Join(' ', [HelpWriter.Path(command, null), .. hasDash ? [.. words, "--", .. names] : names.Concat(words)]);
    }

    /// <summary>Quotes a word for a POSIX shell. Control characters use <c>$'\n'</c>, which bash, zsh and ksh support.</summary>
    internal static string Quoted(string word)
    {
        if (word.Length > 0 && word[0] is not ('=' or '~' or '#')
            && word.All(c => char.IsAsciiLetterOrDigit(c) || "_-@%+=:,./~#".Contains(c)))
        {
            return word;
        }

        if (!word.Any(char.IsControl))
        {
            return "'" + word.Replace("'", "'\\''") + "'";
        }

        var escaped = new StringBuilder("$'");
        foreach (char c in word)
        {
            escaped.Append(c switch
            {
                _ when char.IsControl(c) => "\\u" + ((int)c).ToString("x4", CultureInfo.InvariantCulture),
                '\'' or '\\' => "\\" + c,
                _ => c.ToString(),
            });
        }

        return escaped.Append('\'').ToString();
    }
}

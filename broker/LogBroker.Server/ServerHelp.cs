using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text.RegularExpressions;
using LogBroker.Server.Process;

namespace LogBroker.Server;

/// <summary>
/// Writes the help of logbrokerd. Each description is below its flag, because the longest flags would leave no width for a second column.
/// </summary>
internal sealed partial class ServerHelp : SynchronousCommandLineAction
{
    /// <summary>Help is shown even if a required argument is missing.</summary>
    public override bool ClearsParseErrors => true;

    /// <summary>Returns the words that select a command, such as <c>logbrokerd config list</c>.</summary>
    public static string PathOf(Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{PathOf(parent)} {command.Name}" : "logbrokerd";

    public override int Invoke(ParseResult parseResult)
    {
        TextWriter output = parseResult.InvocationConfiguration.Output;
        Command command = parseResult.CommandResult.Command;
        WriteWrapped(output, "", command.Description);
        output.WriteLine();
        output.WriteLine($"Usage: {Usage(command)} [flags]");
        WriteSection(output, "Commands:", command.Subcommands.Select(sub => (sub.Name, sub.Description)));
        WriteSection(output, "Arguments:", command.Arguments.Select(argument => (argument.Name, Describe(argument))));
        ILookup<bool, Option> byKeyName = command.Options.ToLookup(option => option.Name.Contains(':', StringComparison.Ordinal));
        WriteSection(output, "Flags:", byKeyName[false].Select(Row));
        WriteSection(output, "Flags for the other configuration keys:", byKeyName[true].Select(Row));
        if (command is not RootCommand)
        {
            output.WriteLine();
            output.WriteLine("The broker's configuration flags apply too; see logbrokerd --help.");
        }

        return ServerExit.Ok;
    }

    private static string Usage(Command command) =>
        PathOf(command)
        + (command.Subcommands.Count == 0 ? "" : command.Action is null ? " COMMAND" : " [COMMAND]")
        + string.Concat(command.Arguments.Select(argument => argument.HasDefaultValue ? $" [{argument.Name}]" : $" {argument.Name}"));

    private static string? Describe(Argument argument)
    {
        string choices = string.Join(", ", argument.GetCompletions(System.CommandLine.Completions.CompletionContext.Empty));
        return argument.Description
            + (choices.Length > 0 ? $" One of: {choices}." : "")
            + (argument.HasDefaultValue ? $" [default: {argument.GetDefaultValue()}]" : "");
    }

    private static (string Name, string? Text) Row(Option option) => option is HelpOption
        ? ("-h, --help", "Show this help.")
        : ($"{string.Join(", ", option.Aliases.Prepend(option.Name))} {option.HelpName}".TrimEnd(), option.Description);

    private static void WriteSection(TextWriter output, string title, IEnumerable<(string Name, string? Text)> rows)
    {
        foreach ((int index, (string name, string? text)) in rows.Index())
        {
            if (index == 0)
            {
                output.WriteLine();
                output.WriteLine(title);
            }

            output.WriteLine("  " + name);
            WriteWrapped(output, "      ", text);
        }
    }

    private static void WriteWrapped(TextWriter output, string indent, string? text)
    {
        foreach (Match line in Line().Matches(text ?? ""))
        {
            output.WriteLine(indent + line.Value);
        }
    }

    /// <summary>Matches as many words as fit into 80 columns after the indent, or one longer word.</summary>
    [GeneratedRegex(@"\S.{0,73}(?<=\S)(?=\s|$)|\S+")]
    private static partial Regex Line();
}

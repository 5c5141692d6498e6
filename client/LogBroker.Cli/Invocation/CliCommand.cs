using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Runs a command. Failures are thrown.</summary>
internal delegate Task<ExitCode> CommandAction(CommandContext context, CancellationToken ct);

/// <summary>A command with examples for its help.</summary>
internal sealed class CliCommand(string name, string description) : Command(name, description)
{
    /// <summary>Command lines without the program's name, each with a few words of explanation.</summary>
    public IReadOnlyList<(string Line, string Explanation)> Examples { get; init; } = [];

    /// <summary>More text below the options, or null.</summary>
    public string? Details { get; init; }

    /// <summary>The last argument, if it is another program's command line and must follow <c>--</c>; otherwise null.</summary>
    public Argument? Trailing { get; init; }

    /// <summary>The command's action; null for a group of commands.</summary>
    public CommandAction? Run { get; init; }
}

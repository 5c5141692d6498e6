using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>A failure with a message of the command's own: one line on stderr, perhaps a hint below, and an exit code.</summary>
internal sealed class CliException(ExitCode exit, string message, string? hint = null) : Exception(message)
{
    /// <summary>The exit code of the process.</summary>
    public ExitCode Exit { get; } = exit;

    /// <summary>What to do about it, or null.</summary>
    public string? Hint { get; } = hint;

    /// <summary>True when one record of the input is malformed, and those behind it can be read.</summary>
    public bool IsOfOneRecord { get; private init; }

    /// <summary>One record of the input is malformed.</summary>
    public static CliException BadRecord(string message, string? hint = null) =>
        new(ExitCode.Usage, message, hint) { IsOfOneRecord = true };

    /// <summary>The command or an input is wrong.</summary>
    public static CliException Usage(string message, string? hint = null) => new(ExitCode.Usage, message, hint);
}

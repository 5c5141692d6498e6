using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>A command failure: a one-line message on stderr, an optional hint, and an exit code.</summary>
internal sealed class CliException(ExitCode exit, string message, string? hint = null) : Exception(message)
{
    /// <summary>The exit code of the process.</summary>
    public ExitCode Exit { get; } = exit;

    /// <summary>The suggested remedy, or null.</summary>
    public string? Hint { get; } = hint;

    /// <summary>True if a single input record is malformed and the records after it can still be read.</summary>
    public bool IsRecordError { get; private init; }

    /// <summary>One record of the input is malformed.</summary>
    public static CliException BadRecord(string message, string? hint = null) =>
        new(ExitCode.Usage, message, hint) { IsRecordError = true };

    /// <summary>The command or an input is invalid.</summary>
    public static CliException Usage(string message, string? hint = null) => new(ExitCode.Usage, message, hint);
}

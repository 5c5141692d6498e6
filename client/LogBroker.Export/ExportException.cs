using LogBroker.Protocol;

namespace LogBroker.Export;

/// <summary>The export cannot go on until its user has changed something. The files that it has stored stay valid.</summary>
internal sealed class ExportException(ExitCode exit, string message, string hint) : Exception(message)
{
    public const string OtherUrlHint = "give each topic an empty directory or prefix of its own";

    public ExitCode Exit { get; } = exit;

    public string Hint { get; } = hint;
}

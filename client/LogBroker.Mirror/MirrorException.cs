using LogBroker.Protocol;

namespace LogBroker.Mirror;

/// <summary>A command or a partition cannot continue until the operator acts.</summary>
internal sealed class MirrorException(ExitCode exit, string message, string? hint = null) : Exception(message)
{
    /// <summary>The way out for a topic whose copy cannot be continued.</summary>
    public const string RecopyHint = "delete the topic in the target to copy it again";

    public ExitCode Exit => exit;

    public string? Hint => hint;

    public string MessageWithHint => hint is null ? Message : $"{Message}; {hint}";
}

namespace LogBroker.Cli;

/// <summary>The input of <c>produce</c>, and whether it can be read again.</summary>
/// <param name="Stream">The bytes; null when no input is needed.</param>
/// <param name="Length">The length of the stream, if known.</param>
internal sealed record ProduceInput(Stream? Stream, long? Length)
{
    /// <summary>The file that the command line names; null for stdin.</summary>
    public string? Path { get; init; }

    /// <summary>The file that the shell opened as stdin, or null.</summary>
    public string? RedirectedPath { get; init; }

    /// <summary>True when the user types the records.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>True when a later run can resume in this input.</summary>
    public bool IsResumable => Stream is not null && !IsInteractive;
}

namespace LogBroker.Cli;

/// <summary>A failed run of a <see cref="JobProgram"/>. The message becomes a dead letter's reason, and the stderr its details.</summary>
internal sealed class JobFailedException(string outcome, string errorTail)
    : Exception(errorTail.Length == 0 ? outcome : $"{outcome}: {errorTail[(errorTail.LastIndexOf('\n') + 1)..]}")
{
    /// <summary>How the program ended.</summary>
    public string Outcome { get; } = outcome;

    /// <summary>True if the program asked for no further attempt.</summary>
    public bool IsRejection { get; init; }

    private string ErrorTail { get; } = errorTail;

    public override string ToString() => ErrorTail;
}

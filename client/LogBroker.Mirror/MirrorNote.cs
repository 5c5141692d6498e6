namespace LogBroker.Mirror;

/// <summary>Something that does not carry over as it is.</summary>
/// <param name="Subject">Such as "topic orders".</param>
/// <param name="Text">What happens, and what the operator can do.</param>
/// <param name="IsError">True if the subject is not copied at all.</param>
internal sealed record MirrorNote(string Subject, string Text, bool IsError = false)
{
    public override string ToString() => $"{(IsError ? "error" : "warning")}: {Subject}: {Text}";
}

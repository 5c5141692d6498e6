namespace LogBroker.Protocol;

/// <summary>A query or a condition of a search cannot be parsed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SearchSyntaxException : FormatException
{
    internal SearchSyntaxException(string what, string text, int index, string problem)
        : base($"{what} {ShownValue.Of(text)}, at {(index < text.Length ? $"character {index + 1}" : "its end")}: {problem}")
    {
        Text = text;
        Index = index;
        Problem = problem;
    }

    /// <summary>The input text.</summary>
    public string Text { get; }

    /// <summary>Where the fault is in <see cref="Text"/>, from 0; its length when something is missing at the end.</summary>
    public int Index { get; }

    /// <summary>The problem at that position, and how to fix it.</summary>
    public string Problem { get; }
}

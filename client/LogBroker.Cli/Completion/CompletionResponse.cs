namespace LogBroker.Cli;

/// <summary>A completion candidate, with a description that a shell may show next to it.</summary>
internal sealed record Candidate(string Word, string Description = "");

/// <summary>The completions at the cursor.</summary>
/// <param name="Kind">
/// <c>words</c>; <c>keys</c>, which are words with no space appended; or <c>files</c> or <c>directories</c>, which the shell lists.
/// </param>
/// <param name="Candidates">The words.</param>
internal sealed record CompletionResponse(string Kind, IReadOnlyList<Candidate> Candidates)
{
    /// <summary>No candidates.</summary>
    public static CompletionResponse Nothing { get; } = new("words", []);

    /// <summary>Offers the given words.</summary>
    public static CompletionResponse Of(IEnumerable<string> words) => new("words", [.. words.Select(w => new Candidate(w))]);
}

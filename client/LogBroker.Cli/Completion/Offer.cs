namespace LogBroker.Cli;

/// <summary>A word that may stand at the cursor, and what a shell may show beside it.</summary>
internal sealed record Candidate(string Word, string Description = "");

/// <summary>What may stand at the cursor.</summary>
/// <param name="Kind">
/// For the shell's script: <c>words</c>; <c>keys</c>, after which no space follows; <c>files</c> or <c>directories</c>, which it finds.
/// </param>
/// <param name="Candidates">The words.</param>
internal sealed record Offer(string Kind, IReadOnlyList<Candidate> Candidates)
{
    /// <summary>Nothing is known.</summary>
    public static Offer Nothing { get; } = new("words", []);

    /// <summary>These words.</summary>
    public static Offer Of(IEnumerable<string> words) => new("words", [.. words.Select(w => new Candidate(w))]);
}

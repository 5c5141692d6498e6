using System.Text;
using LogBroker.Protocol;
using LogBroker.Views;

namespace LogBroker.Server.Search;

/// <summary>
/// Derives the words that every match of a search has (I5), and collects the reasons where there are none (I7). It must never require a
/// word that <see cref="WordHashes.AddAll"/> does not find in a matching record. Used once.
/// </summary>
internal sealed class RequiredWords
{
    private const int ReasonsMax = 3;

    /// <summary>A long text needs no more lookups than these to be as good as unique.</summary>
    private const int WordsPerPartMax = 16;

    private readonly List<string> _reasons = [];

    public IReadOnlyList<string> ScanReasons => _reasons;

    public WordFilter? Of(SearchExpression expression) => expression switch
    {
        SearchGroup { NeedsAll: true } group => WordFilter.All([.. group.Parts.Select(Of)]),
        SearchGroup group => WordFilter.Any([.. group.Parts.Select(Of)]),
        SearchComparison comparison => Of(comparison.Condition, ShownValue.Of(comparison.Source)),
        SearchTerm { Kind: SearchTermKind.Substring } term => OfSubstring(Encoding.UTF8.GetBytes(term.Text), ShownValue.Of(term.Source)),
        SearchTerm term => OrUndecoded(WordsOf(term), term.Field),
        _ => None(ShownValue.Of(expression.Source), "which cannot tell that every record of a block has a word"),
    };

    public WordFilter? Of(SearchCondition condition, string source) => OrUndecoded(WordsOf(condition, source), condition);

    /// <summary>The first and the last word of a text may be longer in the record, unless a sign of the text ends them.</summary>
    public WordFilter? OfSubstring(ReadOnlySpan<byte> text, string source)
    {
        if (HasBackslash(text, source))
        {
            return null;
        }

        using var normalized = new NormalizedText(text, asDisplayed: false);
        var hashes = new List<uint>();
        for (var words = new WordCursor(normalized.Bytes); words.MoveNext();)
        {
            if (words.IsCharacter || (words.Start > 0 && words.End < normalized.Bytes.Length))
            {
                hashes.Add(WordHashes.Of(words.Current));
            }
        }

        return All(hashes) ?? None(source, "because it may be a part of a word; a word in a query can");
    }

    /// <summary>A field that cannot be decoded may have any words, and the search must count its record (I15).</summary>
    private static WordFilter? OrUndecoded(WordFilter? words, SearchCondition? field) =>
        field is null or { DecodedPart: SchemaParts.None } ? words : WordFilter.Any([words, WordFilter.Undecoded(field.DecodedPart)]);

    /// <summary>The last entry first: that of joined words, if any, is the rarest.</summary>
    private static WordFilter? All(IEnumerable<uint> hashes) =>
        WordFilter.All(hashes.Reverse().Distinct().Take(WordsPerPartMax).Select(WordFilter.Of));

    private WordFilter? WordsOf(SearchTerm term) =>
        All(new WordPattern(term.Text, term.Kind == SearchTermKind.Prefix).WholeWords.Select(w => WordHashes.Of(w)))
        ?? None(ShownValue.Of(term.Source), "which has whole words only");

    private WordFilter? WordsOf(SearchCondition condition, string source)
    {
        ReadOnlySpan<byte> operand = condition.Operand.Span;
        if (condition is { IsNegated: false, Operator: SearchOperator.Contains, IsBinary: false })
        {
            return OfSubstring(operand, source);
        }

        if (condition is { IsNegated: false, Operator: SearchOperator.In })
        {
            return WordFilter.Any([.. condition.Alternatives.Select(alternative => WordsOf(alternative, source))]);
        }

        if (condition is not { IsNegated: false, Operator: SearchOperator.Equal })
        {
            return None(source, "which serves only words, =, in and contains");
        }

        if (condition.Path.Count > 0 && NumberText.TryParse(operand, out _))
        {
            return None(source, "because JSON can write a number in many ways; write FIELD:NUMBER in a query to find it as a word");
        }

        if (ConditionMatcher.TimeOf(condition) is not null)
        {
            return None(source, "because a time can be written in many ways");
        }

        if (HasBackslash(operand, source))
        {
            return null;
        }

        var hashes = new List<uint>();
        WordHashes.AddLiteral(operand, hashes.Add);
        return All(hashes) ?? None(source, "which has words only");
    }

    /// <summary>Such a text also matches an escape literally, while the index has the words that remain once it is resolved.</summary>
    private bool HasBackslash(ReadOnlySpan<byte> text, string source) =>
        text.Contains((byte)'\\') && None(source, "because of its backslash") is null;

    private WordFilter? None(string source, string why)
    {
        string reason = $"{source} cannot use the index, {why}";
        if (_reasons.Count < ReasonsMax && !_reasons.Contains(reason))
        {
            _reasons.Add(reason);
        }

        return null;
    }
}

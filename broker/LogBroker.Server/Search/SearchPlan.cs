using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Views;

namespace LogBroker.Server;

/// <summary>The query, the text and the conditions of a search, prepared to test records and to look up words. Immutable.</summary>
/// <param name="Matcher">Decides which records match.</param>
/// <param name="Words">The words that every match has; null if an index can rule nothing out.</param>
/// <param name="ScanReasons">Names the parts that cannot use an index.</param>
/// <param name="Decodes">True if records with a schema are searched as JSON.</param>
internal sealed record SearchPlan(IRecordMatcher Matcher, WordFilter? Words, IReadOnlyList<string> ScanReasons, bool Decodes)
{
    /// <summary>Prepares a request, or returns the error in its query, text or conditions.</summary>
    public static Result<SearchPlan> Of(SearchRequest request)
    {
        if (request.Text.Length > Limits.SearchTextCharsMax)
        {
            string problem = $"has {request.Text.Length} characters; at most {Limits.SearchTextCharsMax} are allowed";
            return ErrorMap.Invalid("text", ShownValue.Of(request.Text), problem);
        }

        var conditions = new List<(SearchCondition Condition, string Source)>();
        string field = "where";
        try
        {
            foreach (string where in request.Where)
            {
                IReadOnlyList<SearchCondition> parsed = SearchCondition.Parse(where);
                conditions.AddRange(parsed.Select((c, i) => (c, (parsed.Count > 1 ? $"part {i + 1} of " : "") + ShownValue.Of(where))));
                if (ErrorMap.TooMany(field, conditions.Count, Limits.SearchConditionsMax) is { } error)
                {
                    return error;
                }
            }

            field = "query";
            return Of(request, conditions, SearchExpression.Parse(request.Query));
        }
        catch (SearchSyntaxException e)
        {
            return ErrorMap.Invalid(field, ShownValue.Of(e.Text), $"is wrong at character {e.Index + 1}: {e.Problem}");
        }
    }

    private static SearchPlan Of(
        SearchRequest request, List<(SearchCondition Condition, string Source)> conditions, SearchExpression? query)
    {
        var required = new RequiredWords();
        List<IRecordMatcher> matchers = [.. conditions.Select(c => new ConditionMatcher(c.Condition, request.IgnoreCase))];
        List<WordFilter?> filters = [.. conditions.Select(c => required.Of(c.Condition, c.Source))];
        if (request.Text.Length > 0)
        {
            matchers.Add(TextMatcher(request.Text, request.IgnoreCase));
            filters.Add(required.OfSubstring(Encoding.UTF8.GetBytes(request.Text), ShownValue.Of(request.Text)));
        }

        if (query is not null)
        {
            matchers.Add(MatcherOf(query, request.IgnoreCase));
            filters.Add(required.Of(query));
        }

        return new SearchPlan(
            matchers is [var only] ? only : new GroupMatcher([.. matchers], needsAll: true),
            WordFilter.All(filters),
            required.ScanReasons,
            Decodes: matchers.Count > 0 && (request.Decode || query is not null));
    }

    private static IRecordMatcher MatcherOf(SearchExpression expression, bool ignoresCase) => expression switch
    {
        SearchGroup group => new GroupMatcher([.. group.Parts.Select(part => MatcherOf(part, ignoresCase))], group.NeedsAll),
        SearchNegation negation => new NotMatcher(MatcherOf(negation.Negated, ignoresCase)),
        SearchComparison comparison => new ConditionMatcher(comparison.Condition, ignoresCase),
        SearchTerm { Kind: SearchTermKind.Substring } term => TextMatcher(term.Text, ignoresCase),
        _ => WordsMatcher((SearchTerm)expression),
    };

    private static AnyPartMatcher TextMatcher(string text, bool ignoresCase)
    {
        var pattern = new TextPattern(Encoding.UTF8.GetBytes(text), ignoresCase);
        return new AnyPartMatcher(pattern.MayOccurIn, pattern.OccursIn);
    }

    private static IRecordMatcher WordsMatcher(SearchTerm term)
    {
        var words = new WordPattern(term.Text, term.Kind == SearchTermKind.Prefix);
        return term.Field is { } field ? new FieldWordsMatcher(field, words) : new AnyPartMatcher(words.MayOccurIn, words.OccursIn);
    }
}

using System.Text;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Views;

namespace LogBroker.Server.Search;

/// <summary>The query, the text and the conditions of a search, prepared to test records and to look up words. Immutable.</summary>
/// <param name="Matcher">Decides which records match.</param>
/// <param name="Words">The words that every match has; null if an index can rule nothing out.</param>
/// <param name="ScanReasons">Names the parts that cannot use an index.</param>
/// <param name="Decodes">True if records with a schema are searched as JSON.</param>
public sealed record SearchPlan(IRecordMatcher Matcher, WordFilter? Words, IReadOnlyList<string> ScanReasons, bool Decodes)
{
    /// <summary>The conditions and the fields before a colon; <c>in</c> is replaced by its alternatives.</summary>
    public IReadOnlyList<SearchCondition> Fields { get; private init; } = [];

    /// <summary>The parts of a record whose JSON fields are tested after decoding.</summary>
    public SchemaParts PartsWithFields { get; private init; }

    /// <summary>Says why records with a schema may not have matched; null if they are searched as their author expects.</summary>
    public string? SchemaNote { get; private init; }

    /// <summary>Prepares a request, or returns the error in its query, text or conditions.</summary>
    public static Result<SearchPlan> Of(SearchRequest request)
    {
        if (request.Text.Length > Limits.SearchTextCharsMax)
        {
            string problem = $"has {request.Text.Length} characters; at most {Limits.SearchTextCharsMax} are allowed";
            return RequestErrors.Invalid("text", ShownValue.Of(request.Text), problem);
        }

        var conditions = new List<(SearchCondition Condition, string Source)>();
        string field = "where";
        try
        {
            foreach (string where in request.Where)
            {
                IReadOnlyList<SearchCondition> parsed = SearchCondition.Parse(where);
                conditions.AddRange(parsed.Select((c, i) => (c, (parsed.Count > 1 ? $"part {i + 1} of " : "") + ShownValue.Of(where))));
                int alternatives = conditions.Sum(static c => c.Condition.Alternatives.Count);
                if ((RequestErrors.TooMany(field, conditions.Count, Limits.SearchConditionsMax)
                    ?? RequestErrors.TooMany("where (operands of 'in')", alternatives, Limits.SearchTermsMax)) is { } error)
                {
                    return error;
                }
            }

            field = "query";
            return Of(request, conditions, SearchExpression.Parse(request.Query));
        }
        catch (SearchSyntaxException e)
        {
            return RequestErrors.Invalid(field, ShownValue.Of(e.Text), $"is wrong at character {e.Index + 1}: {e.Problem}");
        }
    }

    private static SearchPlan Of(
        SearchRequest request, List<(SearchCondition Condition, string Source)> conditions, SearchExpression? query)
    {
        var required = new RequiredWords();
        List<IRecordMatcher> matchers = [.. conditions.Select(c => MatcherOf(c.Condition, request.IgnoreCase))];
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

        SearchCondition[] fields =
        [
            .. conditions.Select(static c => c.Condition).Concat(query?.Conditions ?? [])
                .SelectMany(static c => c.Operator == SearchOperator.In ? c.Alternatives : [c]),
        ];

        // A JSON field exists only in decoded records, but hex: asks for the stored bytes.
        bool needsJson = fields.Any(static c => c.Path.Count > 0);
        bool needsBytes = fields.Any(static c => c is { IsBinary: true, Part: not SearchPart.Header });
        bool decodes = matchers.Count > 0 && (request.Decode || query is not null || (needsJson && !needsBytes));
        return new SearchPlan(
            matchers is [var only] ? only : new GroupMatcher([.. matchers], needsAll: true),
            WordFilter.All(filters),
            required.ScanReasons,
            decodes)
        {
            Fields = fields,
            PartsWithFields = decodes ? DecodingMatcher.PartsOf(fields) : SchemaParts.None,
            SchemaNote = (decodes, needsBytes) switch
            {
                (true, true) => "a key or value with a schema is searched as JSON; only --where with hex: compares its stored bytes",
                (false, _) when needsJson || (matchers.Count > 0 && !needsBytes) =>
                    "records that have a schema were searched as they are stored; --decode or a query searches them as JSON",
                _ => null,
            },
        };
    }

    private static IRecordMatcher MatcherOf(SearchCondition condition, bool ignoresCase)
    {
        if (condition.Operator != SearchOperator.In)
        {
            return new ConditionMatcher(condition, ignoresCase);
        }

        var any = new GroupMatcher([.. condition.Alternatives.Select(c => new ConditionMatcher(c, ignoresCase))], needsAll: false);
        return condition.IsNegated ? new NotMatcher(any) : any;
    }

    /// <summary>The matcher of a query. It is immutable, and decodes nothing.</summary>
    internal static IRecordMatcher MatcherOf(SearchExpression expression, bool ignoresCase) => expression switch
    {
        SearchGroup group => new GroupMatcher([.. group.Parts.Select(part => MatcherOf(part, ignoresCase))], group.NeedsAll),
        SearchNegation negation => new NotMatcher(MatcherOf(negation.Negated, ignoresCase)),
        SearchComparison comparison => MatcherOf(comparison.Condition, ignoresCase),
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

using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Server;

/// <summary>The text and the conditions of a search: a record matches when all of them hold. Immutable.</summary>
internal sealed class RecordMatcher(TextPattern? text, ConditionMatcher[] conditions) : IRecordMatcher
{
    /// <summary>Builds the matcher for a request, or returns the error in its text or conditions.</summary>
    public static Result<RecordMatcher> Of(SearchRequest request)
    {
        if (request.Text.Length > Limits.SearchTextCharsMax)
        {
            string problem = $"has {request.Text.Length} characters; at most {Limits.SearchTextCharsMax} are allowed";
            return ErrorMap.Invalid("text", ShownValue.Of(request.Text), problem);
        }

        var conditions = new List<SearchCondition>();
        foreach (string where in request.Where)
        {
            try
            {
                conditions.AddRange(SearchCondition.Parse(where));
            }
            catch (SearchSyntaxException e)
            {
                return ErrorMap.Invalid("where", ShownValue.Of(where), $"is wrong at character {e.Index + 1}: {e.Problem}");
            }

            if (ErrorMap.TooMany("where", conditions.Count, Limits.SearchConditionsMax) is { } error)
            {
                return error;
            }
        }

        return new RecordMatcher(
            request.Text.Length == 0 ? null : new TextPattern(Encoding.UTF8.GetBytes(request.Text), request.IgnoreCase),
            [.. conditions.Select(condition => new ConditionMatcher(condition, request.IgnoreCase))]);
    }

    public bool MayMatch(ReadOnlySpan<byte> records)
    {
        foreach (ConditionMatcher condition in conditions)
        {
            if (!condition.MayMatch(records))
            {
                return false;
            }
        }

        return text is null || text.MayOccurIn(records);
    }

    public bool Matches(in RecordParts record)
    {
        foreach (ConditionMatcher condition in conditions)
        {
            if (!condition.Matches(record))
            {
                return false;
            }
        }

        return text is null || text.OccursIn(record.Key.Span) || text.OccursIn(record.Value.Span) || OccursIn(record.Headers, text);
    }

    private static bool OccursIn(HeaderCursor headers, TextPattern text)
    {
        while (headers.MoveNext())
        {
            if (text.OccursIn(headers.Name) || text.OccursIn(headers.Value.Span))
            {
                return true;
            }
        }

        return false;
    }
}

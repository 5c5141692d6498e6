using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Names the parts of a search that may mean something else to their author, for when it has found nothing. Pure.</summary>
internal static class QueryNotes
{
    private const int NotesMax = 3;

    private static readonly string[] FieldStarts = ["value.", "value[", "key.", "key[", "header.", "headers."];

    public static IEnumerable<string> Of(string query, IEnumerable<string> where)
    {
        SearchExpression? parsed = SearchExpression.Parse(query);
        IEnumerable<string?> ofTerms = (parsed?.Leaves ?? []).OfType<SearchTerm>().Select(NoteOf);
        IEnumerable<string?> ofConditions = where.SelectMany(SearchCondition.Parse).Concat(parsed?.Conditions ?? []).Select(NoteOf);
        return ofTerms.Concat(ofConditions).OfType<string>().Distinct().Take(NotesMax);
    }

    private static string? NoteOf(SearchTerm term)
    {
        if (term.Kind == SearchTermKind.Substring || term.Source.TrimEnd('*') is [.., '"' or '\''])
        {
            return null;
        }

        string? advice = term.Text.ToUpperInvariant() switch
        {
            "IN" or "BETWEEN" or "CONTAINS" or "EXISTS" or "MISSING" when term.Field is null =>
                "an operator stands after a field, as in value.level in (error, warn) or value.total between 100 and 200",
            "LIKE" or "ILIKE" when term.Field is null => "write value.level:err* or value.level contains err",
            "NULL" when term.Field is null => "write value.state missing, value.state exists or value.state = null",
            "TO" when term.Field is null => "for a range write value.total between 100 and 200",
            var text when text.Contains("..", StringComparison.Ordinal) => "for a range write value.total between 100 and 200",
            var text when text.Contains('|', StringComparison.Ordinal) => "for alternatives write a or b",
            var text when text.EndsWith(".CONTAINS", StringComparison.Ordinal) => "write value.message contains text",
            var text when text.AsSpan().ContainsAny("?%~^") => "there are no patterns but prefix* and *text*",
            var text when term.Field is null && FieldStarts.Any(start => text.StartsWith(start, StringComparison.OrdinalIgnoreCase)) =>
                "a field needs a colon or an operator after it, as in value.level:error",
            _ => null,
        };
        return advice is null ? null : $"{ShownValue.Of(term.Text)} was searched as words; {advice}";
    }

    private static string? NoteOf(SearchCondition condition)
    {
        if (condition is not { Operator: SearchOperator.Equal or SearchOperator.Contains, IsBinary: false, IsNegated: false })
        {
            return null;
        }

        ReadOnlySpan<byte> operand = condition.Operand.Span;
        bool isDate = operand.Length == SearchTime.DateBytes && SearchTime.Parse(operand) is not null;
        string? advice = operand switch
        {
            [(byte)'*' or (byte)'%', ..] or [.., (byte)'*' or (byte)'%'] => "there are no patterns; FIELD contains text finds a part",
            _ when operand.Contains((byte)'|') => "for alternatives write FIELD in (a, b)",
            _ when operand.IndexOf(".."u8) >= 0 => "for a range write FIELD between 100 and 200",
            _ when isDate && condition.Operator == SearchOperator.Equal => "for the times of that day write FIELD contains DATE",
            _ => null,
        };
        return advice is null ? null : $"{ShownValue.Of(Encoding.UTF8.GetString(operand))} was compared literally; {advice}";
    }
}

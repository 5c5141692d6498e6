using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>A JSON field or a header that a list shows as a column. It has the name and the meaning that it has in a query.</summary>
/// <param name="Name">For example <c>value.items.sku</c> or <c>header.source</c>.</param>
/// <param name="Field">The parsed name.</param>
/// <param name="IsSearched">True if only the query has added it.</param>
internal sealed partial record RecordColumn(string Name, SearchCondition Field, bool IsSearched)
{
    private const int ChosenMax = 12;
    private const int SearchedMax = 4;

    /// <summary>The columns of a list: those that its query tests, and then the chosen ones.</summary>
    /// <param name="chosen">Names with commas between them, or null.</param>
    /// <param name="query">The query, or null.</param>
    public static RecordColumn[] AllOf(string? chosen, SearchExpression? query)
    {
        string[] names = [.. ListedName().Matches(chosen ?? "").Select(name => name.Value)];
        if (names.Length > ChosenMax)
        {
            throw new ArgumentException($"columns names {names.Length} fields; choose at most {ChosenMax}");
        }

        RecordColumn[] own = [.. names.Select(Parse).DistinctBy(column => column.Name)];
        IEnumerable<RecordColumn> searched = (query?.Conditions ?? []).Where(IsField).Select(field => Of(field, isSearched: true));
        return [.. searched.ExceptBy(own.Select(column => column.Name), column => column.Name).Take(SearchedMax), .. own];
    }

    /// <summary>A name as one step of a path: in quotes if it has signs.</summary>
    public static string Step(string name) => "." + (PlainName().IsMatch(name) ? name : SearchCondition.Quote(name));

    private static RecordColumn Parse(string name)
    {
        try
        {
            if (SearchCondition.Parse(name + " exists") is [var field] && IsField(field))
            {
                return Of(field, isSearched: false);
            }
        }
        catch (SearchSyntaxException e) when (name.StartsWith("value.", StringComparison.Ordinal))
        {
            throw new ArgumentException($"the column {ShownValue.Of(name)} cannot be shown: {e.Problem}", e);
        }
        catch (SearchSyntaxException)
        {
            // Its message is about a condition, which the user has not written.
        }

        throw new ArgumentException($"the column {ShownValue.Of(name)} is not a field such as value.total, key.id or header.source");
    }

    private static bool IsField(SearchCondition field) => field.Part == SearchPart.Header || field.Path.Count > 0;

    private static RecordColumn Of(SearchCondition field, bool isSearched)
    {
        string path = string.Concat(field.Path.Select(step => step.Name is { } name ? Step(name) : step.Index is { } i ? $"[{i}]" : ""));
        string name = field.Part == SearchPart.Header ? "header" + Step(field.HeaderName)
            : (field.Part == SearchPart.Key ? "key" : "value") + (path.Length > 0 ? path : "[*]");
        return new RecordColumn(name, field, isSearched);
    }

    [GeneratedRegex("""(?:"(?:[^"\\]|\\.)*"|[^,])+""", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex ListedName();

    [GeneratedRegex(@"^[\p{L}\p{N}_-]+\z")]
    private static partial Regex PlainName();
}

using System.Text;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Reads a search query for what a list should show, and adapts it to binary keys. Pure.</summary>
internal static class QueryParts
{
    /// <summary>The first word or phrase that a match can have, or null.</summary>
    public static string? FirstTermOf(SearchExpression? query) => query switch
    {
        SearchGroup group => group.Parts.Select(FirstTermOf).FirstOrDefault(term => term is not null),
        SearchTerm term => term.Text,
        _ => null,
    };

    /// <summary>Rewrites <c>key = 1001</c> so that it finds the binary keys that 1001 stands for. Other queries stay as they are.</summary>
    public static string WithKeysAs(string query, KeyType type) => SearchExpression.Parse(query) is { } parsed
        ? Rewritten(parsed, type) ?? query
        : query;

    /// <summary>Null if the part stays as it is.</summary>
    private static string? Rewritten(SearchExpression part, KeyType type)
    {
        switch (part)
        {
            case SearchGroup group:
                string?[] parts = [.. group.Parts.Select(one => Rewritten(one, type))];
                return Array.TrueForAll(parts, one => one is null) ? null : string.Join(
                    group.NeedsAll ? " and " : " or ", parts.Select((one, i) => $"({one ?? group.Parts[i].Source})"));
            case SearchNegation negation:
                return Rewritten(negation.Negated, type) is { } negated ? $"not ({negated})" : null;
            case SearchComparison { Condition: { Part: SearchPart.Key, Path: [] } key }
                when key.Operator is SearchOperator.Equal or SearchOperator.In:
                IReadOnlyList<SearchCondition> equalities = key.Operator == SearchOperator.In ? key.Alternatives : [key];
                (KeyType Type, byte[] Bytes)[] keys = [.. equalities.Where(one => !one.IsBinary).SelectMany(one => KeysOf(one, type))];
                string any = string.Join(" or ", keys
                    .Select(one => one.Type == KeyType.Text ? SearchCondition.Quote(Encoding.UTF8.GetString(one.Bytes)) : Hex(one.Bytes))
                    .Concat(equalities.Where(one => one.IsBinary).Select(one => Hex(one.Operand.Span)))
                    .Select(operand => "key = " + operand));
                return Array.TrueForAll(keys, one => one.Type == KeyType.Text) ? null : key.IsNegated ? $"not ({any})" : any;
            default:
                return null;
        }
    }

    private static (KeyType Type, byte[] Bytes)[] KeysOf(SearchCondition equality, KeyType type) =>
        TypedKeys.Parse(Encoding.UTF8.GetString(equality.Operand.Span), type);

    private static string Hex(ReadOnlySpan<byte> bytes) => "hex:" + Convert.ToHexStringLower(bytes);
}

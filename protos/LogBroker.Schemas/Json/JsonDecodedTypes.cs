using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Describes the values that a JSON Schema allows. It ignores conditions, so a valid value may have more than its type.</summary>
internal sealed class JsonDecodedTypes
{
    private const int AppliedRulesMax = 200;

    private readonly TypeNesting _nesting = new();

    /// <summary>Describes a value that satisfies all of some schemas.</summary>
    public DecodedType Describe(params IEnumerable<JsonRules> schemas)
    {
        List<JsonRules> rules = WithParts(schemas);
        JsonKinds kinds = rules.Aggregate(JsonKinds.All, (common, next) => common & KindsOf(next)) & ~JsonKinds.Null;
        DecodedType own = kinds switch
        {
            JsonKinds.None => DecodedType.Null,
            JsonKinds.Boolean => DecodedType.Of(DecodedKind.Boolean),
            JsonKinds.Integer => DecodedType.Of(DecodedKind.Int64),
            JsonKinds.Number or JsonKinds.Fraction => DescribeNumber(rules),
            JsonKinds.String => DescribeString(rules),
            JsonKinds.Array => DescribeArray(rules),
            JsonKinds.Object or (JsonKinds.All & ~JsonKinds.Null) => DescribeObject(rules),
            _ => DecodedType.Any,
        };
        if (own.Kind is not (DecodedKind.Any or DecodedKind.Record)
            || rules.SelectMany(r => r.Choices).FirstOrDefault().Branches is not { } branches)
        {
            return own;
        }

        DecodedType chosen = _nesting.Enter(
            branches, branches.Length, () => branches.Select(branch => Describe(branch)).Aggregate(DecodedType.Null, CommonType.Of));
        return (own.Kind, chosen.Kind) switch
        {
            (DecodedKind.Any, _) => chosen,
            (_, DecodedKind.Record) => CommonType.Of(own, chosen),
            _ => own,
        };
    }

    /// <summary>Adds what <c>allOf</c> and <c>$ref</c> name.</summary>
    private static List<JsonRules> WithParts(IEnumerable<JsonRules> schemas)
    {
        List<JsonRules> rules = [.. schemas.Take(AppliedRulesMax)];
        for (int i = 0; i < rules.Count && rules.Count < AppliedRulesMax; i++)
        {
            rules.AddRange([.. rules[i].AllOf.Take(AppliedRulesMax).Except(rules)]);
        }

        return rules;
    }

    private static JsonKinds KindsOf(JsonRules rules) => rules.Values is { } values
        ? rules.Kinds & values.Values.Aggregate(JsonKinds.None, (kinds, value) => kinds | JsonValues.KindOf(value))
        : rules.Kinds;

    private static JsonElement Keyword(List<JsonRules> rules, string keyword) =>
        rules.Where(r => r.Has(keyword)).Select(r => r.Source.GetProperty(keyword)).FirstOrDefault();

    /// <summary>A multiple of 0.01 is a decimal with two places.</summary>
    private static DecodedType DescribeNumber(List<JsonRules> rules) =>
        Keyword(rules, "multipleOf") is { ValueKind: JsonValueKind.Number } step && step.TryGetDecimal(out decimal value) && value > 0
            ? DecodedType.Decimal(DecodedType.UsualDigitsMax, value.Scale)
            : DecodedType.Of(DecodedKind.Number);

    private static DecodedType DescribeString(List<JsonRules> rules) => Keyword(rules, "format").ToString() switch
    {
        "date-time" => DecodedType.Of(DecodedKind.Timestamp),
        "date" => DecodedType.Of(DecodedKind.Date),
        _ => DecodedType.String,
    };

    private DecodedType DescribeArray(List<JsonRules> rules)
    {
        JsonArrayRules[] arrays = [.. rules.Select(r => r.Array).Where(array => array.Rest is not null)];
        return arrays.Length == 0 || rules.Exists(r => r.Array.Prefix.Length > 0)
            ? DecodedType.Any
            : _nesting.Enter(arrays[^1], 1, () => DecodedType.List(Describe(arrays.Select(array => array.Rest!))));
    }

    private DecodedType DescribeObject(List<JsonRules> rules)
    {
        if (rules.FindLast(r => r.Object.Properties.Count > 0)?.Object is { } definition)
        {
            var properties = rules.SelectMany(r => r.Object.Properties).ToLookup(property => property.Key, property => property.Value);
            return _nesting.Enter(
                definition, properties.Count, () => DecodedType.Record(properties.Select(p => new DecodedField(p.Key, Describe(p)))));
        }

        JsonObjectRules[] maps = [.. rules.Select(r => r.Object).Where(map => map.Additional is not null)];
        if (maps.Length == 0 || rules.Exists(r => r.Object.Patterns.Length > 0))
        {
            return DecodedType.Any;
        }

        return Array.Exists(maps, map => map.Additional!.Kinds == JsonKinds.None)
            ? DecodedType.Record([])
            : _nesting.Enter(maps[^1], 2, () => DecodedType.Map(DecodedType.String, Describe(maps.Select(map => map.Additional!))));
    }
}

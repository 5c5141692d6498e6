using System.Runtime.CompilerServices;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Checks a value against a JSON Schema. It does not check <c>format</c> or the keywords in <see cref="JsonRules.Opaque"/>.
/// </summary>
internal sealed class JsonValidator(long steps, Deadline? deadline = null)
{
    private const int DepthMax = 512;

    private long _stepsLeft = steps;
    private int _depth;

    /// <exception cref="SchemaMismatchException">The check exceeds a limit.</exception>
    public Mismatch? Check(JsonRules rules, JsonElement value)
    {
        deadline?.Check();
        if (--_stepsLeft < 0 || ++_depth > DepthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new SchemaMismatchException("checking the value takes too many steps, or the schema refers to itself without an end");
        }

        Mismatch? mismatch = Scalar(rules, value) ?? value.ValueKind switch
        {
            JsonValueKind.Object => Properties(rules.Object, value),
            JsonValueKind.Array => Items(rules.Array, value),
            _ => null,
        } ?? Combined(rules, value);
        _depth--;
        return mismatch;
    }

    private static Mismatch? Scalar(JsonRules rules, JsonElement value)
    {
        JsonKinds kind = JsonValues.KindOf(value);
        string? expected = FindUnmetRule(rules, value, kind);
        return expected is null ? null : Mismatch.Expected(expected, value);
    }

    private Mismatch? First(IEnumerable<JsonRules> all, JsonElement value) =>
        all.Select(r => Check(r, value)).FirstOrDefault(m => m is not null);

    private Mismatch? Combined(JsonRules rules, JsonElement value)
    {
        if (First(rules.AllOf, value) is { } mismatch)
        {
            return mismatch;
        }

        foreach ((JsonRules[] branches, bool isExclusive) in rules.Choices)
        {
            Mismatch?[] results = [.. branches.Select(branch => Check(branch, value))];
            int matches = results.Count(r => r is null);
            if (matches == 0 && results.MaxBy(r => r!.Path.Length) is { Path.Length: > 0 } closest)
            {
                return closest;
            }

            if (matches == 0 || (isExclusive && matches > 1))
            {
                return new Mismatch($"{MessageText.Of(value)} matches {matches} of the schemas in {(isExclusive ? "oneOf" : "anyOf")}");
            }
        }

        if (rules.Not is { } not && Check(not, value) is null)
        {
            return Mismatch.Expected("a value that does not match \"not\"", value);
        }

        return rules.Condition is var (condition, then, otherwise)
            ? Check(Check(condition, value) is null ? then : otherwise, value)
            : null;
    }

    private Mismatch? Properties(JsonObjectRules rules, JsonElement value)
    {
        if (ReferenceEquals(rules, JsonObjectRules.Open))
        {
            return null;
        }

        Dictionary<string, JsonElement> given = JsonInput.Properties(value);
        _stepsLeft -= given.Count * (1L + rules.Patterns.Length);
        IEnumerable<string> required =
            rules.Required.Concat(given.Keys.SelectMany(name => rules.DependentRequired.GetValueOrDefault(name, [])));
        if (required.FirstOrDefault(name => !given.ContainsKey(name)) is { } missing)
        {
            return new Mismatch("the property is required").In(missing);
        }

        foreach ((string name, JsonElement member) in given)
        {
            List<JsonRules> own = rules.For(name);
            Mismatch? mismatch = own is [{ Kinds: JsonKinds.None }]
                ? new Mismatch($"the schema allows no such property; it has {MessageText.List(rules.Properties.Keys)}")
                : First(own, member) ?? (rules.Names is { } names ? Check(names, JsonElement.Parse(JsonOutput.Quote(name))) : null);
            if (mismatch is not null)
            {
                return mismatch.In(name);
            }
        }

        return First(given.Keys.Select(rules.DependentSchemas.GetValueOrDefault).OfType<JsonRules>(), value);
    }

    private Mismatch? Items(JsonArrayRules rules, JsonElement value)
    {
        HashSet<string> seen = [];
        int contained = 0;
        foreach ((int index, JsonElement item) in value.EnumerateArray().Index())
        {
            if (Check(rules.At(index), item) is { } mismatch)
            {
                return mismatch.At(index);
            }

            if (rules.IsUnique && !seen.Add(JsonValues.Key(item)))
            {
                return Mismatch.Expected("an item that is unique", item).At(index);
            }

            if (rules.Contains is { } contains && Check(contains, item) is null)
            {
                contained++;
            }
        }

        return rules.Contains is not null && (contained < rules.ContainsMin || contained > rules.ContainsMax)
            ? new Mismatch($"{contained} items match \"contains\", which is {(contained < rules.ContainsMin ? "too few" : "too many")}")
            : null;
    }

    /// <summary>Describes what a value was expected to be; null if it is.</summary>
    private static string? FindUnmetRule(JsonRules rules, JsonElement value, JsonKinds kind)
    {
        if ((rules.Kinds & kind) == 0)
        {
            return JsonRules.Describe(rules.Kinds);
        }

        if (rules.Values?.ContainsKey(JsonValues.Key(value)) == false)
        {
            return $"one of {MessageText.List(rules.Values.Values.Select(MessageText.Of))}";
        }

        if (kind == JsonKinds.String && rules.Pattern?.IsMatch(value.GetString()!) == false)
        {
            return $"the pattern {MessageText.Short(rules.Pattern.Text)}";
        }

        if ((kind & JsonKinds.Number) != 0 && rules.MultipleOf is { } factor && !JsonValues.IsMultiple(value.GetDouble(), factor))
        {
            return FormattableString.Invariant($"a multiple of {factor}");
        }

        return rules.Bounds.Where(b => (b.Kinds & kind) != 0 && !b.Admits(JsonValues.Measure(value))).Select(b => b.ToString())
            .FirstOrDefault();
    }
}

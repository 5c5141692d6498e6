using System.Runtime.CompilerServices;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Checks a value against a JSON Schema. It does not check <c>format</c>. Used by one thread.
/// </summary>
internal sealed class JsonValidator(long steps, Deadline? deadline = null)
{
    private const int DepthMax = 512;

    private readonly TimeSpan _patternTimeMax = PatternTime.OnThisThread + PatternTime.Max;

    /// <summary>The dynamic anchors of the resources that the check has entered, outermost first.</summary>
    private readonly List<Dictionary<string, JsonRules>?> _scopes = [];
    private long _stepsLeft = steps;

    /// <summary>True once the steps or the time for patterns are used up, so that every further check fails.</summary>
    public bool IsExhausted => _stepsLeft <= 0 || PatternTime.OnThisThread > _patternTimeMax;

    /// <summary>Checks a whole value within what earlier checks have left of the limits, even if one of them has thrown.</summary>
    /// <exception cref="SchemaMismatchException">The check exceeds a limit.</exception>
    public Mismatch? CheckAnew(JsonRules rules, JsonElement value)
    {
        _scopes.Clear();
        return Check(rules, value);
    }

    /// <param name="rules">The schema.</param>
    /// <param name="value">The value.</param>
    /// <param name="evaluated">If the value fits, receives the names or indexes of its members that the schema has evaluated.</param>
    /// <exception cref="SchemaMismatchException">The check exceeds a limit.</exception>
    public Mismatch? Check(JsonRules rules, JsonElement value, HashSet<string>? evaluated = null)
    {
        TakeStep();
        _scopes.Add(rules.DynamicAnchors);
        JsonRules? rest = value.ValueKind switch
        {
            JsonValueKind.Object => rules.UnevaluatedProperties,
            JsonValueKind.Array => rules.UnevaluatedItems,
            _ => null,
        };
        HashSet<string>? own = evaluated is null && rest is null ? null : [];
        Mismatch? mismatch = Scalar(rules, value) ?? value.ValueKind switch
        {
            JsonValueKind.Object => Properties(rules.Object, value, own),
            JsonValueKind.Array => Items(rules.Array, value, own),
            _ => null,
        };
        mismatch ??= Combined(rules, value, own) ?? (rest is null ? null : Unevaluated(rest, value, own!));
        _scopes.RemoveAt(_scopes.Count - 1);
        if (mismatch is null)
        {
            _stepsLeft -= own?.Count ?? 0;
            evaluated?.UnionWith(own!);
        }

        return mismatch;
    }

    private void TakeStep()
    {
        deadline?.Check();
        if (--_stepsLeft < 0 || _scopes.Count >= DepthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new SchemaMismatchException("checking the value takes too many steps, or the schema refers to itself without an end");
        }

        if (deadline is null && PatternTime.OnThisThread > _patternTimeMax)
        {
            throw new SchemaMismatchException($"its patterns take more than {PatternTime.Max.TotalSeconds} s; {PatternTime.Remedy}");
        }
    }

    private Mismatch? Unevaluated(JsonRules rest, JsonElement value, HashSet<string> evaluated)
    {
        Mismatch? CheckMember(JsonElement member, string kind) =>
            rest.Kinds == JsonKinds.None ? new Mismatch($"the schema allows no such {kind}") : Check(rest, member);

        IEnumerable<Mismatch?> results = value.ValueKind == JsonValueKind.Object
            ? JsonInput.Properties(value).Where(p => evaluated.Add(p.Key)).Select(p => CheckMember(p.Value, "property")?.In(p.Key))
            : value.EnumerateArray().Index().Where(i => evaluated.Add($"{i.Index}")).Select(i => CheckMember(i.Item, "item")?.At(i.Index));
        return results.FirstOrDefault(mismatch => mismatch is not null);
    }

    private Mismatch? Dynamic(JsonRules rules, JsonElement value, HashSet<string>? evaluated) => rules.DynamicRef is var (anchor, target)
        ? Check(_scopes.Find(anchors => anchors?.ContainsKey(anchor) == true)?[anchor] ?? target, value, evaluated)
        : null;

    private static Mismatch? Scalar(JsonRules rules, JsonElement value)
    {
        JsonKinds kind = JsonValues.KindOf(value);
        string? expected = FindUnmetRule(rules, value, kind);
        return expected is null ? null : Mismatch.Expected(expected, value);
    }

    private Mismatch? First(IEnumerable<JsonRules> all, JsonElement value, HashSet<string>? evaluated = null) =>
        all.Select(r => Check(r, value, evaluated)).FirstOrDefault(m => m is not null);

    private Mismatch? Combined(JsonRules rules, JsonElement value, HashSet<string>? evaluated)
    {
        if ((First(rules.AllOf, value, evaluated) ?? Dynamic(rules, value, evaluated)) is { } mismatch)
        {
            return mismatch;
        }

        foreach ((JsonRules[] branches, bool isExclusive) in rules.Choices)
        {
            Mismatch?[] results = [.. branches.Select(branch => Check(branch, value, evaluated))];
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
            ? Check(Check(condition, value, evaluated) is null ? then : otherwise, value, evaluated)
            : null;
    }

    private Mismatch? Properties(JsonObjectRules rules, JsonElement value, HashSet<string>? evaluated)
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
            TakeStep();
            List<JsonRules> own = rules.For(name);
            if (own.Count > 0)
            {
                evaluated?.Add(name);
            }

            Mismatch? mismatch = own is [{ Kinds: JsonKinds.None }]
                ? new Mismatch($"the schema allows no such property; it has {MessageText.List(rules.Properties.Keys)}")
                : First(own, member) ?? (rules.Names is { } names ? Check(names, JsonElement.Parse(JsonOutput.Quote(name))) : null);
            if (mismatch is not null)
            {
                return mismatch.In(name);
            }
        }

        return First(given.Keys.Select(rules.DependentSchemas.GetValueOrDefault).OfType<JsonRules>(), value, evaluated);
    }

    private Mismatch? Items(JsonArrayRules rules, JsonElement value, HashSet<string>? evaluated)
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

            bool isContained = rules.Contains is { } contains && Check(contains, item) is null;
            contained += isContained ? 1 : 0;
            if (isContained || index < rules.Prefix.Length || rules.Rest is not null)
            {
                evaluated?.Add($"{index}");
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

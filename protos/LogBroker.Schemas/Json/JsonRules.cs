using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>The kinds of JSON values. The type <c>number</c> is <see cref="Integer"/> and <see cref="Fraction"/>.</summary>
[Flags]
internal enum JsonKinds
{
    None = 0,
    Null = 1,
    Boolean = 2,
    Object = 4,
    Array = 8,
    String = 16,
    Integer = 32,
    Fraction = 64,
    Number = Integer | Fraction,
    All = 127,
}

/// <summary>A bound on a number, or on the size of a string, array or object.</summary>
internal readonly record struct JsonBound(string Keyword, JsonKinds Kinds, double Limit, bool IsUpper, bool IsExclusive)
{
    public bool Admits(double value) => value == Limit ? !IsExclusive : value < Limit == IsUpper;

    public bool Implies(JsonBound other) =>
        Kinds == other.Kinds && IsUpper == other.IsUpper && (other.Admits(Limit) || (Limit == other.Limit && IsExclusive));

    public override string ToString() => FormattableString.Invariant($"{Keyword} {Limit}");
}

/// <summary>One schema within a JSON Schema, in the same form for all drafts. Only <see cref="JsonRulesParser"/> changes it.</summary>
internal sealed class JsonRules(JsonElement source)
{
    public static JsonRules Anything { get; } = new(default);

    public JsonElement Source { get; } = source;

    public JsonKinds Kinds { get; set; } = JsonKinds.All;

    /// <summary>From <c>enum</c> and <c>const</c>, by <see cref="JsonValues.Key"/>; null if there is neither.</summary>
    public Dictionary<string, JsonElement>? Values { get; set; }

    public List<JsonBound> Bounds { get; } = [];

    public double? MultipleOf { get; set; }

    public JsonPattern? Pattern { get; set; }

    public JsonObjectRules Object { get; set; } = JsonObjectRules.Open;

    public JsonArrayRules Array { get; set; } = JsonArrayRules.Open;

    /// <summary>From <c>allOf</c> and <c>$ref</c>.</summary>
    public List<JsonRules> AllOf { get; } = [];

    /// <summary>From <c>anyOf</c> and <c>oneOf</c>.</summary>
    public List<(JsonRules[] Branches, bool IsExclusive)> Choices { get; } = [];

    public JsonRules? Not { get; set; }

    public (JsonRules If, JsonRules Then, JsonRules Else)? Condition { get; set; }

    /// <summary>This and the next three are set only in the rules for checking values.</summary>
    public JsonRules? UnevaluatedProperties { get; set; }

    public JsonRules? UnevaluatedItems { get; set; }

    /// <summary>The anchor of a <c>$dynamicRef</c>, and its target if no enclosing resource has that anchor.</summary>
    public (string Anchor, JsonRules Target)? DynamicRef { get; set; }

    /// <summary>The dynamic anchors of its resource; null if that has none.</summary>
    public Dictionary<string, JsonRules>? DynamicAnchors { get; set; }

    /// <summary>Keywords that the compatibility check does not model, so that they must not change.</summary>
    public List<string> Opaque { get; } = [];

    public bool Has(string keyword) => Source.ValueKind == JsonValueKind.Object && Source.TryGetProperty(keyword, out _);

    public static string Describe(JsonKinds kinds) => kinds switch
    {
        JsonKinds.All => "any value",
        JsonKinds.None => "no value",
        _ => (kinds.HasFlag(JsonKinds.Fraction) ? kinds | JsonKinds.Number : kinds).ToString().ToLowerInvariant().Replace(", ", " or "),
    };
}

/// <summary>The rules for objects. A null <c>Additional</c> allows any other property.</summary>
internal sealed record JsonObjectRules(
    Dictionary<string, JsonRules> Properties,
    (JsonPattern Pattern, JsonRules Rules)[] Patterns,
    JsonRules? Additional,
    HashSet<string> Required,
    JsonRules? Names,
    Dictionary<string, string[]> DependentRequired,
    Dictionary<string, JsonRules> DependentSchemas)
{
    public static JsonObjectRules Open { get; } = new([], [], null, [], null, [], []);

    /// <summary>Returns the schemas that a property of this name must satisfy.</summary>
    public List<JsonRules> For(string name)
    {
        List<JsonRules> all = [.. Patterns.Where(p => p.Pattern.IsMatch(name)).Select(p => p.Rules)];
        if ((Properties.GetValueOrDefault(name) ?? (all.Count == 0 ? Additional : null)) is { } own)
        {
            all.Add(own);
        }

        return all;
    }
}

/// <summary>The rules for arrays. A null <c>Rest</c> allows any item after the prefix.</summary>
internal sealed record JsonArrayRules(
    JsonRules[] Prefix, JsonRules? Rest, bool IsUnique, JsonRules? Contains, double ContainsMin, double ContainsMax)
{
    public static JsonArrayRules Open { get; } = new([], null, false, null, 1, double.PositiveInfinity);

    public JsonRules At(int index) => index < Prefix.Length ? Prefix[index] : Rest ?? JsonRules.Anything;
}

using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Tells whether two schemas have the same rules at every depth, whatever their annotations and the names of their definitions. Such
/// schemas accept the same values, so the compatibility check can skip them. It uses queues, because references can chain to any depth.
/// </summary>
internal sealed class JsonSameness(Conflicts conflicts)
{
    /// <summary>References can form a cycle.</summary>
    private const int HopsMax = 16;

    private static readonly JsonRules BareReference = new(default) { AllOf = { JsonRules.Anything } };

    private readonly Dictionary<string, int> _shapeIds = [];
    private readonly Dictionary<JsonRules, (int Shape, JsonRules[] Parts)> _outlines = [];
    private readonly Dictionary<(JsonRules, JsonRules), Pair> _pairs = [];

    /// <summary>Follows a schema that only refers to another, so that all uses of a definition are one.</summary>
    public JsonRules TargetOf(JsonRules rules)
    {
        for (int hop = 0; hop < HopsMax && rules.AllOf.Count == 1 && OutlineOf(rules).Shape == OutlineOf(BareReference).Shape; hop++)
        {
            rules = rules.AllOf[0];
        }

        return rules;
    }

    /// <summary>Visits each pair of parts once. A pair differs if its own rules do, or if it leads to a pair that differs.</summary>
    public bool AreSame(JsonRules left, JsonRules right)
    {
        if (OutlineOf(left).Shape != OutlineOf(right).Shape)
        {
            return false;
        }

        Queue<Pair> pending = [];
        Pair first = PairOf(left, right, pending);
        while (pending.TryDequeue(out Pair? pair))
        {
            (int leftShape, JsonRules[] leftParts) = OutlineOf(pair.Left);
            (int rightShape, JsonRules[] rightParts) = OutlineOf(pair.Right);
            if (leftShape != rightShape || !conflicts.TrySpend(leftParts.Length))
            {
                MarkDifferent(pair);
                continue;
            }

            foreach (Pair part in leftParts.Zip(rightParts, (l, r) => PairOf(l, r, pending)))
            {
                part.Users.Add(pair);
                if (part.Differs)
                {
                    MarkDifferent(pair);
                }
            }
        }

        return !first.Differs;
    }

    private static void MarkDifferent(Pair pair)
    {
        Queue<Pair> pending = new([pair]);
        while (pending.TryDequeue(out Pair? next))
        {
            if (!next.Differs)
            {
                next.Differs = true;
                foreach (var user in next.Users)
                {
                    pending.Enqueue(user);
                }
            }
        }
    }

    private static IEnumerable<KeyValuePair<string, T>> Sorted<T>(Dictionary<string, T> members) =>
        members.OrderBy(member => member.Key, StringComparer.Ordinal);

    /// <summary>The schemas within a schema, in a fixed order, with null for each keyword that it lacks.</summary>
    private static JsonRules?[] PartsOf(JsonRules rules) =>
    [
        rules.Not, rules.Condition?.If, rules.Condition?.Then, rules.Condition?.Else,
        rules.Object.Additional, rules.Object.Names, rules.Array.Rest, rules.Array.Contains,
        .. rules.AllOf,
        .. rules.Choices.SelectMany(choice => choice.Branches),
        .. Sorted(rules.Object.Properties).Select(property => property.Value),
        .. rules.Object.Patterns.Select(pattern => pattern.Rules),
        .. Sorted(rules.Object.DependentSchemas).Select(dependency => dependency.Value),
        .. rules.Array.Prefix,
    ];

    /// <summary>Everything that a schema demands by itself, and the meaning of each of its parts.</summary>
    private static string ShapeOf(JsonRules rules, JsonRules?[] parts) => Convert.ToBase64String(JsonInput.Write(json =>
    {
        void Write(params IEnumerable<object?> values)
        {
            json.WriteStartArray();
            foreach (object? value in values)
            {
                json.WriteStringValue(FormattableString.Invariant($"{value}"));
            }

            json.WriteEndArray();
        }

        json.WriteStartArray();
        Write((int)rules.Kinds, rules.MultipleOf, rules.Pattern?.Text, rules.AllOf.Count, rules.Values?.Count);
        Write(rules.Array.Prefix.Length, rules.Array.IsUnique, rules.Array.ContainsMin, rules.Array.ContainsMax);
        Write(string.Concat(parts.Select(part => part is null ? '-' : '+')));
        Write(Sorted(rules.Values ?? []).Select(value => value.Key));
        Write(rules.Bounds.Select(bound => $"{bound} {bound.IsExclusive}"));
        Write(rules.Choices.Select(choice => $"{choice.Branches.Length} {choice.IsExclusive}"));
        Write(rules.Opaque.Select(keyword => $"{keyword} {JsonValues.Key(MeaningOf(keyword, rules.Source))}"));
        Write(Sorted(rules.Object.Properties).Select(property => property.Key));
        Write(rules.Object.Patterns.Select(pattern => pattern.Pattern.Text));
        Write(Sorted(rules.Object.DependentSchemas).Select(dependency => dependency.Key));
        Write(rules.Object.Required.Order(StringComparer.Ordinal));
        foreach ((string name, string[] others) in Sorted(rules.Object.DependentRequired))
        {
            Write(others.Prepend(name));
        }

        json.WriteEndArray();
    }));

    /// <summary>A dynamic reference is not followed, so the definitions beside it count too.</summary>
    private static JsonElement MeaningOf(string keyword, JsonElement schema) =>
        keyword is "$dynamicRef" or "$recursiveRef" ? schema : schema.GetProperty(keyword);

    private (int Shape, JsonRules[] Parts) OutlineOf(JsonRules rules)
    {
        if (!_outlines.TryGetValue(rules, out (int Shape, JsonRules[] Parts) outline))
        {
            JsonRules?[] parts = PartsOf(rules);
            string shape = ShapeOf(rules, parts);
            _shapeIds.TryAdd(shape, _shapeIds.Count);
            _outlines[rules] = outline = (_shapeIds[shape], [.. parts.OfType<JsonRules>()]);
        }

        return outline;
    }

    private Pair PairOf(JsonRules left, JsonRules right, Queue<Pair> pending)
    {
        if (!_pairs.TryGetValue((left, right), out Pair? pair))
        {
            _pairs[(left, right)] = pair = new Pair(left, right);
            pending.Enqueue(pair);
        }

        return pair;
    }

    private sealed class Pair(JsonRules left, JsonRules right)
    {
        public JsonRules Left { get; } = left;

        public JsonRules Right { get; } = right;

        /// <summary>The pairs that have this one as a part.</summary>
        public List<Pair> Users { get; } = [];

        public bool Differs { get; set; }
    }
}

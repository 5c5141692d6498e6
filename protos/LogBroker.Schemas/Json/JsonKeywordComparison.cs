using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Checks that each keyword of one reader's schema follows from the schemas that hold for a case of the writer (G14).</summary>
internal sealed class JsonKeywordComparison(JsonCompatibility check, List<JsonRules> writers, JsonRules reader, string path)
{
    public void Compare(JsonKinds kind)
    {
        CompareValues(kind);
        if (kind == JsonKinds.Object && !ReferenceEquals(reader.Object, JsonObjectRules.Open))
        {
            CompareProperties(reader.Object);
            CompareOtherProperties(reader.Object);
            CompareRequired(reader.Object);
        }

        if (kind == JsonKinds.Array && !ReferenceEquals(reader.Array, JsonArrayRules.Open))
        {
            CompareItems(reader.Array);
        }

        if (reader.Not is { } not && not.Kinds.HasFlag(kind))
        {
            Require("\"not\"", w => w.Not is { } own && check.Passes([not], own));
        }

        if (reader.Condition is var (condition, then, otherwise))
        {
            Require("\"if\"", w => w.Condition is { } own && check.Passes([condition], own.If) && check.Passes([own.If], condition)
                && check.Passes([own.Then], then) && check.Passes([own.Else], otherwise));
        }

        foreach (string keyword in reader.Opaque.Where(k => !writers.Any(w => w.Has(k) && JsonValues.AreEqual(w.Source, reader.Source))))
        {
            check.Add(path, $"a schema with \"{keyword}\" differs between {check.Writer} and {check.Reader}, and the check does not "
                + "understand this keyword; keep that schema as it is, or set the subject's compatibility level to NONE");
        }
    }

    private void Require(string demand, Predicate<JsonRules> isImplied, string? written = null)
    {
        if (!writers.Exists(isImplied))
        {
            string other = written is null ? "does not guarantee it" : $"has {written}";
            check.Add(path, $"{check.Reader} demands {demand}, but {check.Writer} {other}; a reader's rules may only be relaxed");
        }
    }

    private void CompareValues(JsonKinds kind)
    {
        if (reader.Values is { } values && !(kind == JsonKinds.Null && values.ContainsKey("null"))
            && !(kind == JsonKinds.Boolean && values.ContainsKey("true") && values.ContainsKey("false")))
        {
            Require($"one of {MessageText.List(values.Values.Select(MessageText.Of))}", _ => false);
        }

        foreach (JsonBound bound in reader.Bounds.Where(
            b => b.Kinds.HasFlag(kind) && (b.IsUpper || b.Kinds == JsonKinds.Number || b.Limit > 0)))
        {
            IEnumerable<JsonBound> own = writers.SelectMany(w => w.Bounds).Where(b => b.Kinds == bound.Kinds && b.IsUpper == bound.IsUpper);
            Require(bound.ToString(), w => w.Bounds.Exists(b => b.Implies(bound)), own.Select(b => b.ToString()).FirstOrDefault());
        }

        if (JsonKinds.Number.HasFlag(kind) && reader.MultipleOf is { } factor
            && !(kind == JsonKinds.Integer && JsonValues.IsMultiple(1, factor)))
        {
            Require(
                FormattableString.Invariant($"multipleOf {factor}"), w => w.MultipleOf is { } own && JsonValues.IsMultiple(own, factor));
        }

        if (kind == JsonKinds.String && reader.Pattern is { } pattern)
        {
            Require($"the pattern {MessageText.Short(pattern.Text)}", w => w.Pattern?.Text == pattern.Text);
        }
    }

    private void CompareProperties(JsonObjectRules rules)
    {
        foreach (string name in rules.Properties.Keys.Union(writers.SelectMany(w => w.Object.Properties.Keys)))
        {
            if (!check.TrySpend(1 + rules.Patterns.Length + writers.Sum(w => 1 + w.Object.Patterns.Length)))
            {
                return;
            }

            JsonRules[] written = [.. writers.SelectMany(w => w.Object.For(name))];
            string at = MessageText.Child(path, name);
            foreach (JsonRules read in rules.For(name))
            {
                bool isAddedToOpen = written.All(w => w.Source.ValueKind == JsonValueKind.True);
                if (!isAddedToOpen && read.Kinds != JsonKinds.None)
                {
                    check.Compare(written, read, at);
                }
                else if (!check.Passes(written, read))
                {
                    check.Add(at, read.Kinds == JsonKinds.None
                        ? $"{check.Writer} can write this property, but {check.Reader} forbids it; keep it in both, as an optional one"
                        : $"{check.Reader} restricts this property, but {check.Writer} has an open object, which allows any value; "
                            + "a property can be added only to an object that had \"additionalProperties\": false");
                }
            }
        }
    }

    /// <summary>Compares the properties that neither side names. Two different patterns may match the same name.</summary>
    private void CompareOtherProperties(JsonObjectRules rules)
    {
        foreach ((JsonPattern pattern, JsonRules read) in rules.Patterns)
        {
            Require($"a schema for properties that match {MessageText.Short(pattern.Text)}", w =>
                Array.Find(w.Object.Patterns, p => p.Pattern.Text == pattern.Text).Rules is { } same
                    ? check.Passes([same], read)
                    : Others(w.Object, rules).All(other => check.Passes([other], read)));
        }

        if (rules.Additional is { } additional && !check.Passes([], additional))
        {
            if (additional.Kinds != JsonKinds.None && writers.Where(w => w.Object.Additional is not null).ToArray() is [var only])
            {
                foreach (JsonRules other in Others(only.Object, rules))
                {
                    check.Compare([other], additional, MessageText.Child(path, "*"));
                }
            }
            else
            {
                Require(
                    $"\"additionalProperties\": {MessageText.Of(additional.Source)}",
                    w => Others(w.Object, rules).All(other => check.Passes([other], additional)));
            }
        }

        if (rules.Names is { } names)
        {
            Require("\"propertyNames\"", w => w.Object.Names is { } own && check.Passes([own], names));
        }
    }

    private IEnumerable<JsonRules> Others(JsonObjectRules written, JsonObjectRules read) => written.Patterns
        .Where(w => check.TrySpend(read.Patterns.Length) && !read.Patterns.Any(r => r.Pattern.Text == w.Pattern.Text))
        .Select(w => w.Rules)
        .Append(written.Additional ?? JsonRules.Anything);

    private void CompareRequired(JsonObjectRules rules)
    {
        check.TrySpend((rules.Required.Count + rules.DependentRequired.Count) * writers.Count);
        foreach (string name in rules.Required.Where(n => !writers.Exists(w => w.Object.Required.Contains(n))))
        {
            if (rules.Properties.GetValueOrDefault(name)?.Has("default") != true)
            {
                check.Add(
                    MessageText.Child(path, name),
                    $"{check.Reader} requires this property, but {check.Writer} need not write it; "
                    + "make it optional, or give it a \"default\"");
            }
        }

        foreach ((string name, string[] others) in rules.DependentRequired)
        {
            Require(
                $"{MessageText.List(others)} with {MessageText.Short(name)}",
                w => !others.Except(w.Object.DependentRequired.GetValueOrDefault(name, [])).Any(n => !w.Object.Required.Contains(n)));
        }

        foreach ((string name, JsonRules read) in rules.DependentSchemas)
        {
            Require(
                $"a schema for objects with {MessageText.Short(name)}",
                w => check.Passes([w.Object.DependentSchemas.GetValueOrDefault(name, JsonRules.Anything)], read));
        }
    }

    private void CompareItems(JsonArrayRules rules)
    {
        int prefix = writers.Select(w => w.Array.Prefix.Length).Append(rules.Prefix.Length).Max();
        for (int i = 0; i <= prefix && check.TrySpend(1); i++)
        {
            check.Compare(writers.Select(w => w.Array.At(i)), rules.At(i), i < prefix ? $"{path}[{i}]" : $"{path}[]");
        }

        if (rules.IsUnique)
        {
            Require("\"uniqueItems\"", w => w.Array.IsUnique);
        }

        if (rules.Contains is { } contains)
        {
            Require("\"contains\"", w => w.Array is { Contains: { } own } array && check.Passes([own], contains)
                && array.ContainsMin >= rules.ContainsMin && array.ContainsMax <= rules.ContainsMax
                && (double.IsInfinity(rules.ContainsMax) || check.Passes([contains], own)));
        }
    }
}

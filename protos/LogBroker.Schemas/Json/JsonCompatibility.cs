using System.Runtime.CompilerServices;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Checks that a reader's JSON Schema accepts every value of a writer's (G14). The writer is split into cases: one kind of value, and
/// the schemas that hold together once a branch of each <c>anyOf</c> and <c>oneOf</c> is chosen.
/// </summary>
internal sealed class JsonCompatibility(Conflicts conflicts, Deadline deadline)
{
    private const int DepthMax = 512;

    private static readonly JsonKinds[] Kinds =
        [JsonKinds.Object, JsonKinds.Array, JsonKinds.String, JsonKinds.Fraction, JsonKinds.Integer, JsonKinds.Boolean, JsonKinds.Null];

    private readonly JsonValidator _validator = new(steps: 2_000_000, deadline);
    private readonly Dictionary<JsonRules, int> _ids = [];

    /// <summary>Comparisons that passed, or that are under way and assumed to pass, so that recursive schemas end.</summary>
    private readonly HashSet<string> _passed = [];
    private readonly Stack<string> _passedInOrder = [];
    private readonly List<(string Path, string Problem)> _found = [];
    private int _depth;

    public string Reader => conflicts.Reader;

    public string Writer => conflicts.Writer;

    public void Check(JsonRules reader, JsonRules writer)
    {
        try
        {
            Compare([writer], reader, "value");
        }
        catch (SchemaMismatchException e)
        {
            Add("value", $"the schemas cannot be compared: {e.Message}");
        }

        foreach ((string path, string problem) in _found)
        {
            conflicts.Add(path, problem);
        }
    }

    public void Add(string path, string problem)
    {
        if (conflicts.TrySpend(4))
        {
            _found.Add((path, problem));
        }
    }

    public bool TrySpend(int steps) => conflicts.TrySpend(steps);

    /// <summary>Returns whether a comparison passes, and reports nothing.</summary>
    public bool Passes(IEnumerable<JsonRules> writers, JsonRules reader) => Try(() => Compare(writers, reader, "")) is [];

    /// <summary>Compares the values that satisfy all of <paramref name="writers"/> with the reader.</summary>
    public void Compare(IEnumerable<JsonRules> writers, JsonRules reader, string path)
    {
        JsonRules[] all = [.. writers.Where(w => w != JsonRules.Anything)];
        string key = string.Join(',', all.Append(reader).Select(r => _ids.TryAdd(r, _ids.Count) ? _ids.Count - 1 : _ids[r]));
        if (conflicts.TrySpend(all.Length + 1) && reader != JsonRules.Anything && _passed.Add(key))
        {
            _passedInOrder.Push(key);
            Expand([], all, 0, reader, path);
        }
    }

    /// <summary>Runs a comparison and takes its conflicts out. If there are any, what it assumed is forgotten too.</summary>
    private List<(string Path, string Problem)> Try(Action compare)
    {
        (int found, int passed) = (_found.Count, _passedInOrder.Count);
        compare();
        List<(string, string)> own = _found[found..];
        _found.RemoveRange(found, own.Count);
        while (own.Count > 0 && _passedInOrder.Count > passed)
        {
            _passed.Remove(_passedInOrder.Pop());
        }

        return own;
    }

    private bool TryEnter(int steps)
    {
        if (_depth >= DepthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            conflicts.GiveUp();
        }

        bool isAllowed = conflicts.TrySpend(steps);
        _depth += isAllowed ? 1 : 0;
        return isAllowed;
    }

    private void Expand(List<JsonRules> outer, JsonRules[] added, int choicesMade, JsonRules reader, string path)
    {
        HashSet<JsonRules> seen = [.. outer];
        List<JsonRules> writers = [.. outer, .. added.Where(seen.Add)];
        for (int i = outer.Count; i < writers.Count; i++)
        {
            writers.AddRange(writers[i].AllOf.Where(seen.Add));
        }

        JsonKinds kinds = writers.Aggregate(JsonKinds.All, (all, w) => all & w.Kinds);
        if (!TryEnter(writers.Count + 1))
        {
            return;
        }

        if (kinds != JsonKinds.None && writers.SelectMany(w => w.Choices).ElementAtOrDefault(choicesMade).Branches is { } branches)
        {
            foreach (JsonRules branch in branches.TakeWhile(_ => conflicts.TrySpend()))
            {
                Expand(writers, [branch], choicesMade + 1, reader, path);
            }
        }
        else if (writers.Find(w => w.Values is not null)?.Values is { } values)
        {
            foreach (JsonElement value in values.Values.Where(v => writers.All(w => _validator.Check(w, v) is null)))
            {
                if (_validator.Check(reader, value) is { } mismatch)
                {
                    Add(path, $"{Writer} can write {MessageText.Of(value)}, which {Reader} refuses ({mismatch}); allow it in both");
                }
            }
        }
        else
        {
            foreach (JsonKinds kind in Kinds.Where(k => kinds.HasFlag(k)))
            {
                Accept(writers, kind, kinds, reader, path);
            }
        }

        _depth--;
    }

    private void Accept(List<JsonRules> writers, JsonKinds kind, JsonKinds written, JsonRules reader, string path)
    {
        if (!TryEnter(writers.Count + 1))
        {
            return;
        }

        if (!reader.Kinds.HasFlag(kind))
        {
            string read = JsonRules.Describe(reader.Kinds);
            Add(path, $"{Writer} can write {JsonRules.Describe(written)}, but {Reader} reads {read}; a type may only widen");
        }
        else
        {
            new JsonKeywordComparison(this, writers, reader, path).Compare(kind);
            foreach (JsonRules part in reader.AllOf)
            {
                Accept(writers, kind, written, part, path);
            }

            foreach ((JsonRules[] branches, _) in reader.Choices)
            {
                AcceptInOne(writers, kind, written, branches, path);
            }
        }

        _depth--;
    }

    /// <summary>
    /// Treats <c>oneOf</c> as <c>anyOf</c>, as Confluent's registry does: it does not look for values that match two branches.
    /// </summary>
    private void AcceptInOne(List<JsonRules> writers, JsonKinds kind, JsonKinds written, JsonRules[] branches, string path)
    {
        List<(string Path, string Problem)>? closest = null;
        foreach (JsonRules branch in branches.Where(b => conflicts.TrySpend() && b.Kinds.HasFlag(kind)))
        {
            List<(string Path, string Problem)> own = Try(() => Accept(writers, kind, written, branch, path));
            if (own.Count == 0)
            {
                return;
            }

            closest = closest is null || own.Count < closest.Count ? own : closest;
        }

        _found.AddRange(
            closest ?? [(path, $"{Writer} can write {JsonRules.Describe(kind)}, which no branch of {Reader} reads; keep a branch for it")]);
    }
}

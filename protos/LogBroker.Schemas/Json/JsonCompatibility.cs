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
    private readonly JsonSameness _sameness = new(conflicts);
    private readonly Dictionary<JsonRules, int> _ids = [];

    /// <summary>Comparisons that passed, or that are under way and assumed to pass, so that recursive schemas end.</summary>
    private readonly HashSet<string> _passed = [];
    private readonly Stack<string> _passedInOrder = [];

    /// <summary>Those of <see cref="_passed"/> that another comparison has relied on.</summary>
    private readonly HashSet<string> _reliedOn = [];

    /// <summary>The conflicts of comparisons that failed, and where. Assumptions only let more pass, so a failure is final.</summary>
    private readonly Dictionary<string, (string Path, List<(string Path, string Problem)> Found)> _failed = [];
    private readonly List<(string Path, string Problem)> _found = [];
    private int _depth;

    /// <summary>The number of enclosing comparisons that may fail without making the schemas incompatible.</summary>
    private int _attempts;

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
    public bool Passes(IEnumerable<JsonRules> writers, JsonRules reader) => Try(() => Compare(writers, reader, "value")) is [];

    /// <summary>Compares the values that satisfy all of <paramref name="writers"/> with the reader.</summary>
    public void Compare(IEnumerable<JsonRules> writers, JsonRules reader, string path)
    {
        reader = _sameness.TargetOf(reader);
        JsonRules[] all = [.. writers.Select(_sameness.TargetOf).Where(w => w != JsonRules.Anything)];
        string key = string.Join(',', all.Append(reader).Select(r => _ids.TryAdd(r, _ids.Count) ? _ids.Count - 1 : _ids[r]));
        if (!conflicts.TrySpend(all.Length + 1) || reader == JsonRules.Anything)
        {
            return;
        }

        if (!_failed.ContainsKey(key) && Decide(key, all, reader, path))
        {
            return;
        }

        (string first, List<(string Path, string Problem)> found) = _failed[key];
        foreach ((string at, string problem) in found)
        {
            Add(at.StartsWith(first, StringComparison.Ordinal) ? MessageText.Tail(path + at[first.Length..]) : at, problem);
        }
    }

    /// <summary>
    /// Returns whether a comparison passes. If it fails after others have assumed that it passes, they are forgotten, unless its failure
    /// settles the whole check.
    /// </summary>
    private bool Decide(string key, JsonRules[] writers, JsonRules reader, string path)
    {
        if (!_passed.Add(key))
        {
            _reliedOn.Add(key);
            return true;
        }

        int before = _passedInOrder.Count;
        _passedInOrder.Push(key);
        List<(string Path, string Problem)> found = Collect(() => Expand([], writers, 0, reader, path));
        if (found.Count == 0)
        {
            return true;
        }

        _failed[key] = (path, [.. found.Distinct().Take(SchemaLimits.MessagesMax)]);
        while (_attempts > 0 && _reliedOn.Contains(key) && _passedInOrder.Count > before)
        {
            _passed.Remove(_passedInOrder.Pop());
        }

        return false;
    }

    /// <summary>Runs a comparison that may fail, and takes its conflicts out.</summary>
    private List<(string Path, string Problem)> Try(Action compare)
    {
        _attempts++;
        List<(string Path, string Problem)> own = Collect(compare);
        _attempts--;
        return own;
    }

    private List<(string Path, string Problem)> Collect(Action compare)
    {
        int before = _found.Count;
        compare();
        List<(string, string)> own = _found[before..];
        _found.RemoveRange(before, own.Count);
        return own;
    }

    /// <summary>Returns the position of the branch that the writer's case has taken in its last choice, or -1.</summary>
    private int ChosenPlace(List<JsonRules> writers)
    {
        JsonRules[] branches = writers.SelectMany(w => w.Choices).LastOrDefault().Branches ?? [];
        HashSet<JsonRules> chosen = [.. writers];
        return conflicts.TrySpend(branches.Length / 8) ? Array.FindIndex(branches, chosen.Contains) : -1;
    }

    private bool HasSame(List<JsonRules> writers, JsonRules reader) => writers.Exists(writer => _sameness.AreSame(writer, reader));

    /// <summary>True if each branch of one of the writer's choices is the same as the reader's branch in its place.</summary>
    private bool HasSameChoice(List<JsonRules> writers, JsonRules[] branches) => writers.SelectMany(w => w.Choices).Any(choice =>
        choice.Branches.Length <= branches.Length && conflicts.TrySpend(choice.Branches.Length)
        && choice.Branches.Zip(branches).All(pair => _sameness.AreSame(pair.First, pair.Second)));

    private bool TryEnter(int steps)
    {
        if (_depth >= DepthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            conflicts.GiveUp();
        }

        bool isAllowed = conflicts.TrySpend(steps);
        if (isAllowed)
        {
            _depth++;
        }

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
        if (HasSame(writers, reader) || !TryEnter(writers.Count + 1))
        {
            return;
        }

        JsonRules[][] choices = [.. writers.SelectMany(w => w.Choices).Skip(choicesMade).Take(2).Select(choice => choice.Branches)];
        if (kinds != JsonKinds.None && choices.Length > 0)
        {
            // The cases of several choices multiply, and a reader that has kept those choices needs none of them.
            if (choices.Length == 1 || Try(() => AcceptEach(writers, kinds, reader, path)).Count > 0)
            {
                foreach (JsonRules branch in choices[0].TakeWhile(_ => conflicts.TrySpend()))
                {
                    Expand(writers, [branch], choicesMade + 1, reader, path);
                }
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
            AcceptEach(writers, kinds, reader, path);
        }

        _depth--;
    }

    private void AcceptEach(List<JsonRules> writers, JsonKinds kinds, JsonRules reader, string path)
    {
        foreach (JsonKinds kind in Kinds.Where(k => kinds.HasFlag(k)))
        {
            Accept(writers, kind, kinds, reader, path);
        }
    }

    private void Accept(List<JsonRules> writers, JsonKinds kind, JsonKinds written, JsonRules reader, string path)
    {
        if (HasSame(writers, reader) || !TryEnter(writers.Count + 1))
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
        if (HasSameChoice(writers, branches) || branches.Any(branch => conflicts.TrySpend() && HasSame(writers, branch)))
        {
            return;
        }

        // The branch in the place of the writer's is most likely its next version, so it is tried and reported first.
        JsonRules? counterpart = branches.ElementAtOrDefault(ChosenPlace(writers));
        List<(string Path, string Problem)>? closest = null;
        foreach (JsonRules branch in branches.OrderBy(b => b != counterpart).Where(b => conflicts.TrySpend() && b.Kinds.HasFlag(kind)))
        {
            List<(string Path, string Problem)> own = Try(() => Accept(writers, kind, written, branch, path));
            if (own.Count == 0)
            {
                return;
            }

            if (closest is null || own.Count < closest.Count)
            {
                closest = own;
            }
        }

        _found.AddRange(
            closest ?? [(path, $"{Writer} can write {JsonRules.Describe(kind)}, which no branch of {Reader} reads; keep a branch for it")]);
    }
}

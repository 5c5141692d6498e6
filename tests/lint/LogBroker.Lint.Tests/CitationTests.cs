using System.Text.RegularExpressions;

namespace LogBroker.Lint.Tests;

/// <summary>
/// Every number that a comment, a document or a test name cites must be defined: R, C and S in docs/internals/replication.md, T and X in
/// docs/internals/transactions.md, Q in docs/internals/queues.md, G in docs/internals/registry.md, I in docs/internals/search.md, A in
/// docs/internals/archive.md, J in docs/internals/storage.md, faults and inputs in docs/internals/faults.md, W in the catalogue of
/// workloads.
/// </summary>
public sealed partial class CitationTests
{
    private const string ReplicationPage = "docs/internals/replication.md";
    private const string TransactionsPage = "docs/internals/transactions.md";
    private const string QueuesPage = "docs/internals/queues.md";
    private const string RegistryPage = "docs/internals/registry.md";
    private const string FaultsPage = "docs/internals/faults.md";

    [Fact]
    public void Every_rule_script_and_workload_that_is_cited_has_its_text()
    {
        string page = Repository.Read(ReplicationPage);
        HashSet<string> known =
        [
            .. Rule().Matches(page).Select(m => m.Groups[1].Value),
            .. Rule().Matches(Repository.Read(TransactionsPage)).Select(m => m.Groups[1].Value),
            .. Rule().Matches(Repository.Read(QueuesPage)).Select(m => m.Groups[1].Value),
            .. Rule().Matches(Repository.Read(RegistryPage)).Select(m => m.Groups[1].Value),
            .. Rule().Matches(Repository.Read("docs/internals/archive.md")).Select(m => m.Groups[1].Value),
            .. Rule().Matches(Repository.Read("docs/internals/storage.md")).Select(m => m.Groups[1].Value),
            .. SearchRule().Matches(Repository.Read("docs/internals/search.md")).Select(m => m.Groups[1].Value),
            .. ScriptRow().Matches(page).Select(m => m.Groups[1].Value),
            .. ScriptRow().Matches(Repository.Read(TransactionsPage)).Select(m => m.Groups[1].Value),
            .. Workload().Matches(Repository.Read("bench/LogBroker.Bench/Plan/WorkloadCatalogue.cs")).Select(m => m.Groups[1].Value),
        ];
        Assert.Superset(new HashSet<string> { "R1", "R44", "C6", "S54", "W1" }, known);
        Findings.None(Citations()
            .SelectMany(c => Letter().Matches(c.Text).Select(m => (c.Place, Cited: m.Groups[1].Value)))
            .Where(c => !known.Contains(c.Cited))
            .Select(c => $"{c.Place}: {c.Cited} has no text in docs/internals; say it in words, or add it"));
    }

    [Fact]
    public void Every_fault_and_input_that_is_cited_has_its_text()
    {
        string[] halves = Repository.Read(FaultsPage).Split("\n## Bad inputs\n");
        Assert.Equal(2, halves.Length);
        Dictionary<string, HashSet<string>> known = new(StringComparer.OrdinalIgnoreCase)
        {
            ["fault"] = [.. NumberedRow().Matches(halves[0]).Select(m => m.Groups[1].Value)],
            ["input"] = [.. NumberedRow().Matches(halves[1]).Select(m => m.Groups[1].Value)],
        };
        Assert.All(known.Values, numbers => Assert.True(numbers.Count > 30));
        Findings.None(Citations()
            .Where(c => !c.Place.StartsWith(FaultsPage, StringComparison.Ordinal))
            .SelectMany(c => InName().Matches(c.Text).Concat(InWords().Matches(c.Text)).Select(m => (c.Place, Match: m)))
            .SelectMany(c => Digits().Matches(c.Match.Groups[2].Value).Select(n => (c.Place, Kind: c.Match.Groups[1].Value, n.Value)))
            .Where(c => !known[c.Kind].Contains(c.Value))
            .Select(c => $"{c.Place}: {c.Kind} {c.Value} has no row in {FaultsPage}"));
    }

    [Fact]
    public void Every_documented_script_has_a_test()
    {
        string tests = Repository.Read("tests/unit/LogBroker.Raft.Tests/RegressionScriptTests.cs")
            + Repository.Read("tests/simulation/LogBroker.Simulator.Tests/ReportedMoveTests.cs");
        string[] named = [.. ScriptRow().Matches(Repository.Read(ReplicationPage)).Select(m => m.Groups[1].Value + m.Groups[2].Value)];
        Assert.All(named, name => Assert.Contains($" {name}(", tests, StringComparison.Ordinal));
    }

    /// <summary>The comments and test names of the code, and the full text of documents and scripts.</summary>
    private static IEnumerable<(string Place, string Text)> Citations()
    {
        foreach (string path in Repository.Files.Where(f => !f.StartsWith("tests/golden/", StringComparison.Ordinal)))
        {
            bool isCode = path.EndsWith(".cs", StringComparison.Ordinal);
            bool isProse = path.EndsWith(".md", StringComparison.Ordinal)
                || (path.StartsWith("tests/", StringComparison.Ordinal) && path.EndsWith(".txt", StringComparison.Ordinal));
            string[] lines = isCode || isProse ? Repository.ReadLines(path) : [];
            for (int i = 0; i < lines.Length; i++)
            {
                string text = isProse ? lines[i] : Comment().Match(lines[i]).Value + " " + TestName().Match(lines[i]).Value;
                yield return ($"{path}:{i + 1}", text);
            }
        }
    }

    [GeneratedRegex(@"^\*\*([RCTQGAJ]\d+)[. ]", RegexOptions.Multiline)]
    private static partial Regex Rule();

    [GeneratedRegex(@"^\| `([SX]\d+)(_\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex ScriptRow();

    [GeneratedRegex(@"^\*\*(I\d+)\. ", RegexOptions.Multiline)]
    private static partial Regex SearchRule();

    [GeneratedRegex(@"new\(""(W\d+)"",")]
    private static partial Regex Workload();

    [GeneratedRegex(@"^\| (\d+) \|", RegexOptions.Multiline)]
    private static partial Regex NumberedRow();

    // A capital and a number, alone or among the underscores of a name; not in an address, a format or a coded character.
    [GeneratedRegex(@"(?<![A-Za-z0-9%&#./:{-])([A-Z]\d{1,2})(?![A-Za-z0-9%])")]
    private static partial Regex Letter();

    [GeneratedRegex(@"(?<![A-Za-z])(Fault|Input)(\d+(?:_\d+)*)_")]
    private static partial Regex InName();

    [GeneratedRegex(@"(?<![A-Za-z])([Ff]ault|[Ii]nput)s? (\d+(?:(?:, | and | to )\d+)*)")]
    private static partial Regex InWords();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Digits();

    [GeneratedRegex(@"//.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"(?<= (?:void|Task) )\w+(?=\()")]
    private static partial Regex TestName();
}

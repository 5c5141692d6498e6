using System.Text.Json;
using System.Text.RegularExpressions;

namespace LogBroker.Lint.Tests;

/// <summary>Documents name only paths and sections that exist, and the solution holds every project.</summary>
public sealed partial class DocumentTests
{
    [Fact]
    public void Paths_in_documents_exist()
    {
        var missing = new List<string>();
        foreach (string document in Repository.Files.Where(f => f.EndsWith(".md", StringComparison.Ordinal)))
        {
            string text = Repository.Read(document);
            foreach (Match match in RepositoryPath().Matches(text))
            {
                string path = match.Groups[1].Value.TrimEnd('/', '.');
                if (!Exists(path))
                {
                    missing.Add($"{document}: {path}");
                }
            }

            foreach (Match match in Link().Matches(text))
            {
                string target = match.Groups[1].Value.Split('#')[0];
                if (target.Length > 0 && !target.Contains(':') && !Exists(Path.Combine(Path.GetDirectoryName(document)!, target)))
                {
                    missing.Add($"{document}: link to {target}");
                }
            }
        }

        Findings.None(missing);
    }

    [Fact]
    public void Links_to_sections_find_their_headings()
    {
        var missing = new List<string>();
        foreach (string document in Repository.Files.Where(f => f.EndsWith(".md", StringComparison.Ordinal)))
        {
            foreach (Match link in SectionLink().Matches(Repository.Read(document)))
            {
                string target = link.Groups["page"].Value;
                string page = target.Length == 0 ? document : Path.Combine(Path.GetDirectoryName(document)!, target);
                if (Exists(page) && !AnchorsOf(page).Contains(link.Groups["anchor"].Value))
                {
                    missing.Add($"{document}: link to {target}#{link.Groups["anchor"].Value}");
                }
            }
        }

        Findings.None(missing);
    }

    [Fact]
    public void Tests_that_documents_name_exist()
    {
        ILookup<string, string> tests = Repository.SourceFiles
            .Where(f => f.StartsWith("tests/", StringComparison.Ordinal))
            .SelectMany(f => TestClass().Matches(Repository.Read(f)).Select(match => (Class: match.Groups[1].Value, File: f)))
            .ToLookup(test => test.Class, test => test.File);
        var missing = new List<string>();
        foreach (string document in Repository.Files.Where(f => f.EndsWith(".md", StringComparison.Ordinal)))
        {
            foreach (Match match in NamedTest().Matches(Repository.Read(document)))
            {
                string method = match.Groups[2].Value;
                IEnumerable<string> sources = tests[match.Groups[1].Value].Select(Repository.Read);
                if (!sources.Any(source => method.Length == 0 || source.Contains($" {method}(", StringComparison.Ordinal)))
                {
                    missing.Add($"{document}: {match.Value}");
                }
            }
        }

        Findings.None(missing);
    }

    [Fact]
    public void The_solution_holds_every_project()
    {
        string solution = Repository.Read("LogBroker.sln").Replace('\\', '/');
        Assert.All(
            Repository.Files.Where(
                f => f.EndsWith(".csproj", StringComparison.Ordinal)
                    && !f.EndsWith(".Injected.Tests.csproj", StringComparison.Ordinal)
                    && !f.StartsWith("tests/integration/aot-smoke/", StringComparison.Ordinal)
                    && !f.StartsWith("tests/integration/aspire/", StringComparison.Ordinal)),
            project => Assert.Contains(project, solution, StringComparison.Ordinal));
    }

    [Fact]
    public void The_first_tier_holds_every_test_project_outside_integration_and_lint()
    {
        using var filter = JsonDocument.Parse(Repository.Read("tests/FirstTier.slnf"));
        IEnumerable<string> listed = filter.RootElement.GetProperty("solution").GetProperty("projects").EnumerateArray()
            .Select(project => project.GetString()!.Replace('\\', '/'));
        IEnumerable<string> expected = Repository.Files.Where(
            f => f.EndsWith(".Tests.csproj", StringComparison.Ordinal)
                && !f.EndsWith(".Injected.Tests.csproj", StringComparison.Ordinal)
                && f.Split('/')[1] is not ("integration" or "lint"));
        Assert.Equal(expected.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    private static bool Exists(string path)
    {
        string full = Path.Combine(RepositoryRoot.Path, path);
        return path.Contains('*') || File.Exists(full) || Directory.Exists(full);
    }

    /// <summary>The anchors that GitHub makes of a page's headings.</summary>
    private static IEnumerable<string> AnchorsOf(string page) => Heading().Matches(Repository.Read(page))
        .Select(heading => Punctuation().Replace(heading.Groups[1].Value, "").Replace(' ', '-').ToLowerInvariant());

    // In backticks, beginning with a top-level folder.
    [GeneratedRegex(@"`((?:broker|client|protos|tests|bench|docs|packaging|\.ci)/[A-Za-z0-9_./*-]*)`")]
    private static partial Regex RepositoryPath();

    // In backticks, a test class and, after a dot, one of its tests.
    [GeneratedRegex(@"`([A-Z][A-Za-z0-9]*Tests)(?:\.([A-Za-z0-9_]+))?`")]
    private static partial Regex NamedTest();

    [GeneratedRegex(@"\bclass (\w+Tests)\b")]
    private static partial Regex TestClass();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\]\((?<page>[^)\s:#]+\.md)?#(?<anchor>[^)\s]+)\)")]
    private static partial Regex SectionLink();

    [GeneratedRegex(@"^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();
}

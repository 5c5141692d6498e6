namespace LogBroker.Features.Tests;

/// <summary>The examples in the package's README are copies of tests in this project.</summary>
public sealed class ReadmeTests
{
    [Theory]
    [InlineData("OrderTests")]
    [InlineData("TakeoverTests")]
    public void The_example_in_the_readme_matches_the_test_source(string test)
    {
        string[] readme = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "client", "LogBroker.Testing", "README.md"));
        string[] code = File.ReadAllLines(
            Path.Combine(RepositoryRoot.Path, "tests", "features", "LogBroker.Features.Tests", $"{test}.cs"));
        string[] shown = Between([.. readme.SkipWhile(l => !l.Contains($"`{test}`", StringComparison.Ordinal))], "```csharp", "```");
        Assert.NotEmpty(shown);
        Assert.Equal(Between(code, "// snippet", "// end"), shown);
    }

    private static string[] Between(string[] lines, string begin, string end) =>
        [.. lines.SkipWhile(l => l.Trim() != begin).Skip(1).TakeWhile(l => l.Trim() != end)];
}

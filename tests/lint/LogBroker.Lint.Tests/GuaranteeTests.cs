using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Lint.Tests;

/// <summary>Each guarantee has a test with its <see cref="GuaranteeAttribute"/>, and each such attribute names a guarantee.</summary>
public sealed class GuaranteeTests
{
    private const string Page = "docs/reference/guarantees.md";

    [Fact]
    public void Each_guarantee_has_a_test_that_guards_it()
    {
        string[] guarantees =
            [.. Repository.ReadLines(Page).Where(line => line.StartsWith("### ", StringComparison.Ordinal)).Select(line => line[4..])];
        string[] guarded = [.. Repository.SourceFiles.Where(f => f.StartsWith("tests/", StringComparison.Ordinal)).SelectMany(GuardedBy)];

        Assert.NotEmpty(guarantees);
        Findings.None(guarantees.Except(guarded).Select(heading => $"no test has [Guarantee(\"{heading}\")]"));
        Findings.None(guarded.Except(guarantees).Select(heading => $"[Guarantee(\"{heading}\")] names no heading of {Page}"));
    }

    private static IEnumerable<string> GuardedBy(string file) => SyntaxTrees.Of(file).GetRoot().DescendantNodes()
        .OfType<AttributeSyntax>()
        .Where(attribute => attribute.Name.ToString() == "Guarantee")
        .Select(attribute => attribute.ArgumentList!.Arguments[0].GetFirstToken().ValueText);
}

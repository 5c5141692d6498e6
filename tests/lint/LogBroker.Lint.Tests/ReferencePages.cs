using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Lint.Tests;

/// <summary>Reads declarations from the product's sources, and writes or checks the reference pages that are generated from them.</summary>
internal static class ReferencePages
{
    public const string Command = "LOGBROKER_WRITE_DOCS=1 dotnet test tests/lint/LogBroker.Lint.Tests --filter PageTests";

    public static IEnumerable<T> NodesIn<T>(string folder)
        where T : SyntaxNode =>
        Repository.SourceFiles.Where(f => f.StartsWith(folder + "/", StringComparison.Ordinal))
            .SelectMany(f => SyntaxTrees.Of(f).GetRoot().DescendantNodes().OfType<T>());

    public static string NameOf(ExpressionSyntax expression) => expression switch
    {
        MemberAccessExpressionSyntax member => member.Name.Identifier.Text,
        MemberBindingExpressionSyntax member => member.Name.Identifier.Text,
        QualifiedNameSyntax name => name.Right.Identifier.Text,
        SimpleNameSyntax name => name.Identifier.Text,
        _ => "",
    };

    /// <summary>Returns the value of a string literal or of a sum of them; empty for null. Fails on any other expression.</summary>
    public static string TextOf(ExpressionSyntax expression) => expression switch
    {
        LiteralExpressionSyntax { Token.Value: string text } => text,
        LiteralExpressionSyntax { Token.Value: null } => "",
        BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => TextOf(sum.Left) + TextOf(sum.Right),
        _ => throw Unreadable(expression),
    };

    public static InvalidOperationException Unreadable(SyntaxNode node) =>
        new($"Cannot read `{node}` in `{node.Parent?.Parent}`. Use literals in the declaration, or extend the page's generator.");

    public static string Row(params string[] cells) =>
        "| " + string.Join(" | ", cells.Select(c => c.Replace("|", "\\|", StringComparison.Ordinal).ReplaceLineEndings(" "))) + " |\n";

    public static void AssertCurrent(string name, string page)
    {
        string path = Path.Combine(RepositoryRoot.Path, "docs", "reference", name);
        if (Environment.GetEnvironmentVariable("LOGBROKER_WRITE_DOCS") == "1")
        {
            File.WriteAllText(path, page);
        }

        Assert.True(page == File.ReadAllText(path), $"docs/reference/{name} is out of date. Regenerate it: {Command}");
    }
}

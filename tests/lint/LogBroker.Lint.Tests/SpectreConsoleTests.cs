using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Lint.Tests;

/// <summary>On build servers, Spectre.Console's default enrichers override a console's settings: pipes once got escape codes.</summary>
public sealed class SpectreConsoleTests
{
    [Fact]
    public void Every_console_is_created_without_the_default_enrichers()
    {
        var uses = Repository.SourceFiles
            .Where(file => Repository.Read(file).Contains("AnsiConsole.", StringComparison.Ordinal))
            .SelectMany(file => SyntaxTrees.Of(file).GetRoot().DescendantNodes().OfType<MemberAccessExpressionSyntax>()
                .Where(access => access.Expression.ToString() == "AnsiConsole")
                .Select(access => (File: file, Access: access)))
            .ToList();
        Assert.NotEmpty(uses);
        Findings.None(uses.Where(use => !CreatesWithoutEnrichers(use.Access))
            .Select(use => $"{use.File}: replace {use.Access} with AnsiConsole.Create and UseDefaultEnrichers = false"));
    }

    private static bool CreatesWithoutEnrichers(MemberAccessExpressionSyntax access) =>
        access is { Name.Identifier.Text: "Create", Parent: InvocationExpressionSyntax call }
        && call.ToString().Contains("UseDefaultEnrichers = false", StringComparison.Ordinal);
}

using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Tidy.Tests;

/// <summary>
/// The order of imports, as `dotnet format` sorts them: namespaces, then `static`, then aliases, each with `System` first. The build holds
/// all other rules of style; for this one it has no analyzer.
/// </summary>
public sealed class ImportTests
{
    [Fact]
    public void Imports_are_sorted()
    {
        Findings.None(Repository.SourceFiles.SelectMany(Unsorted));
    }

    [Theory]
    [InlineData("using System.Text; using LogBroker.B; using LogBroker.B.V1; using static LogBroker.A; using A = LogBroker.Z;", true)]
    [InlineData("using LogBroker.Protocol; using System.Text;", false)]
    [InlineData("using LogBroker.Protocol.V1; using LogBroker.Protocol;", false)]
    [InlineData("using A = LogBroker.Z; using static LogBroker.A;", false)]
    public void Sorted_is_what_the_formatter_leaves_alone(string imports, bool isSorted)
    {
        Assert.Equal(isSorted, !Unsorted("x.cs", CSharpSyntaxTree.ParseText(imports)).Any());
    }

    private static IEnumerable<string> Unsorted(string path) => Unsorted(path, SyntaxTrees.Of(path));

    private static IEnumerable<string> Unsorted(string path, SyntaxTree tree)
    {
        UsingDirectiveSyntax[] imports = [.. tree.GetCompilationUnitRoot().Usings];
        return imports.Zip(imports.Skip(1))
            .Where(pair => Place(pair.First).CompareTo(Place(pair.Second)) > 0)
            .Select(pair => $"{path}: `{pair.Second}` stands after `{pair.First}`; `dotnet format LogBroker.sln` sorts them");
    }

    private static (int Kind, bool IsOther, string Name) Place(UsingDirectiveSyntax import)
    {
        int kind = import.Alias is not null ? 2 : import.StaticKeyword.ValueText.Length > 0 ? 1 : 0;
        string name = import.Alias?.Name.ToString() ?? import.NamespaceOrType.ToString();
        bool isSystem = kind < 2 && (name == "System" || name.StartsWith("System.", StringComparison.Ordinal));
        // A dot sorts before every letter and digit, so that a namespace stands before those inside it.
        return (kind, !isSystem, name.Replace('.', '\u0001').ToUpperInvariant());
    }
}

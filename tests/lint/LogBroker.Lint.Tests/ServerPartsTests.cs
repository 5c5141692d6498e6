using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Lint.Tests;

/// <summary>
/// Each top folder of the server is a namespace, and uses only those of lower layers. The host, at the top of the project, wires them.
/// Its types need no import, so <see cref="FolderCycleTests"/> checks that no part uses them.
/// </summary>
public sealed class ServerPartsTests
{
    private const string Host = "LogBroker.Server";

    /// <summary>From the bottom up. The parts of one layer do not use each other.</summary>
    private static readonly string[][] Layers =
    [
        ["Errors", "Process", "Traffic"],
        ["Configuration", "Samples"],
        ["Metrics"],
        ["Security"],
        ["Listeners", "Stopping"],
        ["Search", "Settings"],
        ["Http", "Kafka", "Peers"],
        ["Registry"],
        ["Services"],
    ];

    private static IEnumerable<(string Path, string Part, SyntaxNode Root)> Files =>
        from path in Repository.SourceFiles
        let folders = path.Split('/')
        where folders is ["broker", Host, _, _, ..]
        select (path, folders[2], SyntaxTrees.Of(path).GetRoot());

    [Fact]
    public void The_layers_list_every_part() =>
        Assert.Equal(Layers.SelectMany(layer => layer).Order(), Files.Select(file => file.Part).Distinct().Order());

    [Fact]
    public void Namespaces_follow_the_folders() => Findings.None(
        from file in Files
        from declared in file.Root.ChildNodes().OfType<BaseNamespaceDeclarationSyntax>()
        where declared.Name.ToString() != $"{Host}.{file.Part}"
        select $"{file.Path}: {declared.Name}");

    [Fact]
    public void Parts_import_only_lower_layers() => Findings.None(
        from file in Files
        from import in file.Root.ChildNodes().OfType<UsingDirectiveSyntax>()
        let names = import.NamespaceOrType.ToString().Split('.')
        where names is ["LogBroker", "Server", _, ..] && names[2] != file.Part && LayerOf(names[2]) >= LayerOf(file.Part)
        select $"{file.Path}: {import}");

    private static int LayerOf(string part) => Array.FindIndex(Layers, layer => layer.Contains(part));
}

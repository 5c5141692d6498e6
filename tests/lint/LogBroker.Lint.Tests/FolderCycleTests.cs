using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Lint.Tests;

/// <summary>
/// No two folders of a broker's project use each other's types, unless the reason is listed here. "." is the project's top.
/// </summary>
public sealed class FolderCycleTests
{
    private static readonly (string Reason, string[] Cycles)[] Reasons =
    [
        ("PartitionReplica drives these components, and they share its ReplicaContext",
            ["Replication: Moving, Replicas", "Replication: Producers, Replicas"]),
        ("replicas send through PeerRouter, which delivers messages to them",
            ["Replication: Peers, Replicas"]),
    ];

    /// <summary>These are left out: each is one component, whose folders only sort its files.</summary>
    private static readonly string[] Components =
    [
        "LogBroker.Storage", "LogBroker.Rpc.Server",
        "LogBroker.Server.GrpcApi", "LogBroker.Server.Kafka", "LogBroker.Server.Search", "LogBroker.Server.Security",
    ];

    private static readonly string[] Allowed = [.. Reasons.SelectMany(r => r.Cycles)];

    private static readonly Dictionary<string, string> Cycles = Find(Repository.SourceFiles
        .Where(f => f.Split('/') is ["broker", var project, _, ..] && !Components.Contains(project))
        .Select(f => (f, SyntaxTrees.Of(f).GetRoot())));

    [Fact]
    public void Folders_that_use_each_other_have_a_reason() =>
        Findings.None(Cycles.Where(c => !Allowed.Contains(c.Key)).Select(c => $"{c.Key}: {c.Value}"));

    [Fact]
    public void Every_listed_cycle_still_exists() => Findings.None(Allowed.Except(Cycles.Keys));

    [Theory]
    [InlineData("class B { A a; }", 1)]
    [InlineData("class B { int X => Other.A; }", 0)]
    public void A_cycle_needs_both_directions(string second, int cycles) => Assert.Equal(cycles, Find(
    [
        ("broker/LogBroker.X/One/A.cs", CSharpSyntaxTree.ParseText("class A { B b; }").GetRoot()),
        ("broker/LogBroker.X/Two/B.cs", CSharpSyntaxTree.ParseText(second).GetRoot()),
    ]).Count);

    /// <summary>Maps "Project: A, B" to the uses in the direction that has fewer, which are the ones to remove.</summary>
    private static Dictionary<string, string> Find(IEnumerable<(string Path, SyntaxNode Root)> sources)
    {
        var cycles = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (IGrouping<string, (string Path, SyntaxNode Root)> project in sources.GroupBy(s => s.Path.Split('/')[1]))
        {
            ILookup<string, string> folders = project
                .SelectMany(s => s.Root.DescendantNodes(n => n is not BaseTypeDeclarationSyntax).OfType<BaseTypeDeclarationSyntax>()
                    .Select(type => (Name: type.Identifier.Text, Folder: FolderOf(s.Path))))
                .ToLookup(t => t.Name, t => t.Folder);
            ILookup<(string From, string To), string> uses = project
                .SelectMany(s => NamesIn(s.Root).Where(name => !folders[name].Contains(FolderOf(s.Path))).SelectMany(
                    name => folders[name].Select(to => (Edge: (FolderOf(s.Path), to), Use: $"{Path.GetFileName(s.Path)} uses {name}"))))
                .ToLookup(u => u.Edge, u => u.Use);
            foreach ((string from, string to) in uses.Select(u => u.Key).Where(e => string.CompareOrdinal(e.From, e.To) < 0))
            {
                if (new[] { uses[(from, to)], uses[(to, from)] }.MinBy(u => u.Count())!.ToArray() is [_, ..] fewer)
                {
                    cycles[$"{project.Key["LogBroker.".Length..]}: {from}, {to}"] = string.Join(", ", fewer.Take(5));
                }
            }
        }

        return cycles;
    }

    private static string FolderOf(string path) => path.Split('/') is [_, _, var folder, _, ..] ? folder : ".";

    /// <summary>The names that may be types: not those of members after a dot, in an initializer, or in a pattern.</summary>
    private static IEnumerable<string> NamesIn(SyntaxNode root) => root.DescendantNodes().OfType<SimpleNameSyntax>()
        .Where(name => name.Parent switch
        {
            MemberAccessExpressionSyntax access => access.Expression == name,
            QualifiedNameSyntax qualified => qualified.Left == name,
            AssignmentExpressionSyntax or ArgumentSyntax or InvocationExpressionSyntax => false,
            MemberBindingExpressionSyntax or NameColonSyntax or NameEqualsSyntax => false,
            _ => true,
        })
        .Select(name => name.Identifier.Text)
        .Distinct();
}

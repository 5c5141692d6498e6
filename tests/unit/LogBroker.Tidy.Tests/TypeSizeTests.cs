using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace LogBroker.Tidy.Tests;

/// <summary>
/// A type fits in a head. Its lines and fields are counted over all its files: partial files do not make a large class small.
/// Fields are what one object of a class holds: declared fields, automatic properties, and parameters in its head that its members use.
/// Records and structs are data, and counted by their lines alone.
/// </summary>
public sealed class TypeSizeTests
{
    /// <summary>The lines of a larger type are held to the next fifty; when it has shrunk by this much, its entry is lowered.</summary>
    private const int LinesSlack = 100;

    private static readonly Limit Any = new(600, 25, "");

    /// <summary>
    /// Types that are larger, with a limit of their own. It is only ever lowered, and a type that fits the limit for all leaves the list.
    /// </summary>
    private static readonly Dictionary<string, Limit> Larger = new(StringComparer.Ordinal)
    {
        ["LogBroker.Raft.RaftCore"] = new(1500, 52, "a pure state machine: its rules share the epoch, the vote and the positions"),
        ["LogBroker.Coordinators.GroupMachine"] = new(1200, 27, "a pure state machine: members, targets and records change together"),
        ["LogBroker.Coordinators.ClassicGroupMachine"] = new(900, 22, "a pure state machine: members, generations and deadlines"),
        ["LogBroker.Client.ProducerBatch"] = new(300, 27, "one batch: its bytes, times and state, which the queue of its partition sets"),
    };

    private static readonly Dictionary<string, (int Lines, int Fields)> Sizes = Measure();

    [Fact]
    public void Types_stay_under_600_lines_and_25_fields()
    {
        Findings.None(Sizes
            .Select(t => (Name: t.Key, t.Value.Lines, t.Value.Fields, Limit: Larger.GetValueOrDefault(t.Key, Any)))
            .Where(t => t.Lines > t.Limit.Lines || t.Fields > t.Limit.Fields)
            .Select(t => $"{t.Name}: {t.Lines} lines and {t.Fields} fields, at most {t.Limit.Lines} and {t.Limit.Fields}"));
    }

    [Fact]
    public void Larger_types_only_shrink()
    {
        Findings.None(Larger
            .Select(t => (Name: t.Key, Limit: t.Value, Now: Sizes.GetValueOrDefault(t.Key)))
            .Where(t => t.Now.Lines <= t.Limit.Lines - LinesSlack || t.Now.Fields < t.Limit.Fields
                || (t.Now.Lines <= Any.Lines && t.Now.Fields <= Any.Fields))
            .Select(t => $"{t.Name} has {t.Now.Lines} lines and {t.Now.Fields} fields now: lower its limit, or take it off the list"));
    }

    private static Dictionary<string, (int Lines, int Fields)> Measure() => Repository.SourceFiles
        .Where(f => f.StartsWith("broker/", StringComparison.Ordinal) || f.StartsWith("client/", StringComparison.Ordinal))
        .AsParallel()
        .SelectMany(f => SyntaxTrees.Of(f).GetRoot().DescendantNodes().OfType<TypeDeclarationSyntax>())
        .GroupBy(NameOf, StringComparer.Ordinal)
        .ToDictionary(
            t => t.Key, t => (t.Sum(SyntaxTrees.LinesOf), FieldsOf([.. t.OfType<ClassDeclarationSyntax>()])), StringComparer.Ordinal);

    /// <summary>The full name, with the types around it: "LogBroker.Coordinators.ClassicEvent.Joined".</summary>
    private static string NameOf(TypeDeclarationSyntax type) => string.Join('.', type.AncestorsAndSelf().Reverse().Select(n => n switch
    {
        BaseNamespaceDeclarationSyntax space => space.Name.ToString(),
        TypeDeclarationSyntax { TypeParameterList: { } parameters } generic => $"{generic.Identifier.Text}`{parameters.Parameters.Count}",
        TypeDeclarationSyntax named => named.Identifier.Text,
        _ => null,
    }).OfType<string>());

    private static int FieldsOf(ClassDeclarationSyntax[] parts)
    {
        HashSet<string> head = [.. parts.SelectMany(p => p.ParameterList?.Parameters.Select(a => a.Identifier.Text) ?? [])];
        int used = head.Count == 0 ? 0 : parts
            .SelectMany(p => p.Members)
            .Where(m => m is not FieldDeclarationSyntax and not PropertyDeclarationSyntax { Initializer: not null })
            .SelectMany(m => m.DescendantNodes().OfType<IdentifierNameSyntax>())
            .Select(i => i.Identifier.Text)
            .Where(head.Contains)
            .Distinct(StringComparer.Ordinal)
            .Count();
        return used + parts.SelectMany(p => p.Members).Sum(FieldsOf);
    }

    private static int FieldsOf(MemberDeclarationSyntax member) => member switch
    {
        _ when member.Modifiers.Any(m =>
            m.IsKind(SyntaxKind.StaticKeyword) || m.IsKind(SyntaxKind.ConstKeyword) || m.IsKind(SyntaxKind.AbstractKeyword)) => 0,
        FieldDeclarationSyntax field => field.Declaration.Variables.Count,
        PropertyDeclarationSyntax { AccessorList: { } accessors }
            when accessors.Accessors.All(a => a.Body is null && a.ExpressionBody is null) => 1,
        _ => 0,
    };

    /// <param name="Lines">At most.</param>
    /// <param name="Fields">At most.</param>
    /// <param name="Reason">Why it is larger than others.</param>
    private sealed record Limit(int Lines, int Fields, string Reason);
}

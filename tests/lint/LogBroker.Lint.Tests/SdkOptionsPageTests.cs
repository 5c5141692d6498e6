using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static LogBroker.Lint.Tests.ReferencePages;

namespace LogBroker.Lint.Tests;

/// <summary>Generates docs/reference/sdk-options.md from the documentation of the SDK's public types whose names end in Options.</summary>
public sealed class SdkOptionsPageTests
{
    private const string Head =
        $$"""
        # SDK options

        <!-- Generated from the sources: {{Command}} -->

        Every option of [the .NET SDK](../guides/sdk.md), with its default and limits. In a host, most can also be
        [configured](../../client/LogBroker.Client.Extensions/README.md#configuration) under the same names.

        """;

    [Fact]
    public void The_page_is_current()
    {
        TypeDeclarationSyntax[] types =
        [
            .. NodesIn<TypeDeclarationSyntax>("client/LogBroker.Client")
                .Concat(NodesIn<TypeDeclarationSyntax>("client/LogBroker.Client.Extensions"))
                .Where(type => IsShown(type) && type.Identifier.Text.EndsWith("Options", StringComparison.Ordinal))
                .OrderBy(type => type.Identifier.Text, StringComparer.Ordinal),
        ];
        Assert.Contains(types, type => type.Identifier.Text == "ProducerOptions");
        AssertCurrent("sdk-options.md", Head + string.Concat(types.Select(Section)));
    }

    private static bool IsShown(MemberDeclarationSyntax member) => member.Modifiers.Any(SyntaxKind.PublicKeyword)
        && !member.Modifiers.Any(SyntaxKind.StaticKeyword)
        && !member.AttributeLists.SelectMany(list => list.Attributes).Any(attribute => NameOf(attribute.Name) == "EditorBrowsable");

    private static string Section(TypeDeclarationSyntax type) =>
        $"\n## {type.Identifier.Text}\n{SummaryOf(type)}\n\n| option | type | meaning |\n|---|---|---|\n" + string.Concat(
            type.Members.OfType<PropertyDeclarationSyntax>().Where(IsShown)
                .Select(option => Row($"`{option.Identifier.Text}`", $"`{option.Type}`", SummaryOf(option))));

    private static string SummaryOf(MemberDeclarationSyntax member)
    {
        string comment = Regex.Replace(member.GetLeadingTrivia().ToFullString(), @"(?m)^\s*///", "");
        XElement summary = XElement.Parse($"<member>{comment}</member>", LoadOptions.PreserveWhitespace).Element("summary")
            ?? throw Unreadable(member);
        return Regex.Replace(MarkdownOf(summary), @"\s+", " ").Trim();
    }

    private static string MarkdownOf(XNode node) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement { Name.LocalName: "see" } see => $"`{Regex.Replace(see.FirstAttribute!.Value, @"\(.*|\{.*?\}", "")}`",
        XElement other => string.Concat(other.Nodes().Select(MarkdownOf)),
        _ => "",
    };
}

using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static LogBroker.Lint.Tests.ReferencePages;

namespace LogBroker.Lint.Tests;

/// <summary>Generates docs/reference/metrics.md from the calls that create instruments, and checks it against the released list.</summary>
public sealed partial class MetricsPageTests
{
    private const string Head =
        $"""
        # Metrics

        <!-- Generated from the sources: {Command} -->

        Use this page to find the metric for a query, a dashboard or an alert, and to look up what a series means.
        [Monitoring](../operations/monitoring.md) has a ready-made dashboard and alert rules.

        Units are written as in OpenTelemetry: `By` is bytes, `s` is seconds, and a word in braces is a count. In Prometheus, a
        histogram has the series `_bucket` (with the label `le`), `_sum` and `_count`, and an up-down counter is a gauge.

        ## Broker

        Scrape `/metrics` on the HTTP port. The metrics `logbroker_topic_partition_*` are only on `/metrics/detail`. Each metric has
        the same name in Prometheus and as an instrument. The series of a deleted topic or queue disappear from these pages.

        | name | kind | unit | labels | description |
        |---|---|---|---|---|

        """;

    private const string SdkHead =
        """

        ## SDK

        Subscribe to the meter `LogBroker.Client`. The Prometheus names and labels below are those that a broker shows when the SDK runs
        in its process. Your application's exporter may append a unit or `_total`. An instrument's attributes have dots where these
        labels have underscores. Failures can add the label `error_type`, and consumers in a group `messaging_consumer_group_name`.
        *Not listed* means that the list of released metrics records no labels for the instrument; it may still have some.

        | instrument | in Prometheus | kind | unit | labels | description |
        |---|---|---|---|---|---|

        """;

    private const string RuntimeHead =
        """

        ## .NET runtime

        The broker also exports these instruments of the meter `System.Runtime`. The runtime defines their units and descriptions.

        | instrument | in Prometheus | kind | labels |
        |---|---|---|---|

        """;

    private static readonly string[] Released = Repository.ReadLines("tests/golden/released/metrics.txt");

    [Fact]
    public void The_page_is_current() => AssertCurrent("metrics.md", Page());

    [Fact]
    public void The_page_has_every_released_metric()
    {
        string page = Page();
        Assert.NotEmpty(Released);
        Findings.None(Released
            .Select(line => line.StartsWith("instrument ", StringComparison.Ordinal) ? line.Split(' ', ':')[1] : line.Split(' ')[0])
            .Distinct()
            .Where(name => !page.Contains($"| `{name}` |", StringComparison.Ordinal))
            .Select(name => $"{name} is released, but the generator found no declaration of it"));
    }

    private static string Page() =>
        Head + string.Concat(MetricsIn("broker").Select(m => Row(Code(m.Name), m.Kind, Code(m.Unit), Code(m.Labels), m.Description)))
        + SdkHead + string.Concat(MetricsIn("client").Select(m => Row(
            Code(m.Name), Code(Exported(m.Name)), m.Kind, Code(m.Unit), m.Labels.Length > 0 ? Code(m.Labels) : "not listed",
            m.Description)))
        + RuntimeHead + string.Concat(RuntimeInstruments().Select(name => Row(
            Code(name), Code(Exported(name)), ReleasedLines(name).First()[1], Code([.. ReleasedLabels(name)]))));

    private static string Code(params string[] words) => string.Join(", ", words.Where(w => w.Length > 0).Select(w => $"`{w}`"));

    private static string Exported(string name) => name.Replace('.', '_');

    private static IEnumerable<string[]> ReleasedLines(string name) =>
        Released.Select(line => line.Split(' ')).Where(words => words[0] == Exported(name));

    private static IEnumerable<string> ReleasedLabels(string name) =>
        ReleasedLines(name).Where(words => words is [_, _, "label", not "le"]).Select(words => words[3]);

    private static IEnumerable<string> RuntimeInstruments() => NodesIn<VariableDeclaratorSyntax>("broker")
        .Single(v => v.Identifier.Text == "RuntimeInstruments")
        .DescendantNodes().OfType<ExpressionElementSyntax>().Select(e => TextOf(e.Expression)).Order(StringComparer.Ordinal);

    private static IEnumerable<Metric> MetricsIn(string folder) => NodesIn<InvocationExpressionSyntax>(folder)
        .Where(call => Factory().IsMatch(NameOf(call.Expression)))
        .SelectMany(creation => DeclarationsOf(creation).Select(declaration => Read(creation, declaration)))
        .OrderBy(m => m.Name, StringComparer.Ordinal);

    /// <summary>Returns the call itself or, if it takes the name from a parameter of a private method, the calls of that method.</summary>
    private static InvocationExpressionSyntax[] DeclarationsOf(InvocationExpressionSyntax creation)
    {
        if (creation.ArgumentList.Arguments[0].Expression is not IdentifierNameSyntax)
        {
            return [creation];
        }

        MethodDeclarationSyntax? wrapper = creation.FirstAncestorOrSelf<MethodDeclarationSyntax>();
        InvocationExpressionSyntax[] calls =
            [.. InFile<InvocationExpressionSyntax>(creation).Where(c => NameOf(c.Expression) == wrapper?.Identifier.Text)];
        return calls.Length > 0 && wrapper!.Modifiers.Any(m => m.Text == "private") ? calls : throw Unreadable(creation);
    }

    private static Metric Read(InvocationExpressionSyntax creation, InvocationExpressionSyntax declaration)
    {
        string Text(int position)
        {
            ExpressionSyntax value = ArgumentOf(creation, position);
            return declaration != creation && value is IdentifierNameSyntax parameter
                ? TextOf(ArgumentOf(declaration, creation.FirstAncestorOrSelf<MethodDeclarationSyntax>()!.ParameterList.Parameters
                    .IndexOf(p => p.Identifier.Text == parameter.Identifier.Text)))
                : TextOf(value);
        }

        Match factory = Factory().Match(NameOf(creation.Expression));
        int unitPosition = factory.Groups[1].Success ? 2 : 1;
        string kind = factory.Groups[2].Value == "UpDownCounter" ? "up-down counter" : factory.Groups[2].Value.ToLowerInvariant();
        IEnumerable<string> labels = LabelsOf(declaration).Select(Exported).Union(ReleasedLabels(Text(0)));
        return new(Text(0), kind, Text(unitPosition), [.. labels.Order(StringComparer.Ordinal)], Text(unitPosition + 1));
    }

    private static ExpressionSyntax ArgumentOf(InvocationExpressionSyntax call, int position) =>
        call.ArgumentList.Arguments.ElementAtOrDefault(position) is { NameColon: null } found ? found.Expression : throw Unreadable(call);

    /// <summary>Finds the tags in a declaration and in the measurements of its file. The released list adds those of other files.</summary>
    private static IEnumerable<string> LabelsOf(InvocationExpressionSyntax declaration)
    {
        string? field = declaration.Parent is AssignmentExpressionSyntax assignment ? NameOf(assignment.Left) : null;
        HashSet<SyntaxNode> seen = [];
        return InFile<InvocationExpressionSyntax>(declaration)
            .Where(c => c == declaration || (c.Expression is MemberAccessExpressionSyntax member && NameOf(member.Expression) == field))
            .SelectMany(c => TagsIn(c, seen));
    }

    /// <summary>Returns the keys of the tags that a node creates, following local variables and the methods of its file.</summary>
    private static IEnumerable<string> TagsIn(SyntaxNode node, HashSet<SyntaxNode> seen)
    {
        if (!seen.Add(node))
        {
            return [];
        }

        HashSet<string> used = [.. node.DescendantNodes().OfType<IdentifierNameSyntax>()
            .Where(n => n.Parent is not MemberAccessExpressionSyntax).Select(n => n.Identifier.Text)];
        IEnumerable<SyntaxNode> locals = node.FirstAncestorOrSelf<MemberDeclarationSyntax>()!.DescendantNodes()
            .OfType<VariableDeclaratorSyntax>().Where(v => used.Contains(v.Identifier.Text));
        return node.DescendantNodes().OfType<BaseObjectCreationExpressionSyntax>()
            .Where(c => c is not ObjectCreationExpressionSyntax named || NameOf(named.Type) == "KeyValuePair")
            .Select(c => c.ArgumentList?.Arguments is [{ Expression: LiteralExpressionSyntax key }, _] ? key.Token.Value : null)
            .OfType<string>()
            .Concat(locals.Concat(InFile<MethodDeclarationSyntax>(node).Where(m => used.Contains(m.Identifier.Text)))
                .SelectMany(n => TagsIn(n, seen)));
    }

    private static IEnumerable<T> InFile<T>(SyntaxNode node) => node.SyntaxTree.GetRoot().DescendantNodes().OfType<T>();

    [GeneratedRegex("^Create(Observable)?(Counter|UpDownCounter|Gauge|Histogram)$")]
    private static partial Regex Factory();

    private sealed record Metric(string Name, string Kind, string Unit, string[] Labels, string Description);
}

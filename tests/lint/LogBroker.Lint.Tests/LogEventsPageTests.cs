using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static LogBroker.Lint.Tests.ReferencePages;

namespace LogBroker.Lint.Tests;

/// <summary>Generates docs/reference/log-events.md from <c>LoggerMessage</c> attributes and direct calls of a logger.</summary>
public sealed class LogEventsPageTests
{
    private const string Head =
        $$"""
        # Log events

        <!-- Generated from the sources: {{Command}} -->

        Use this page to look up a log line by its event id or text, and to choose the ids to filter or alert on. Match on the id,
        because the wording can change between releases. A `{Name}` in a template is a field of the structured event. The level
        *varies* means that it depends on the cause. The broker's level and format are [options](configuration.md#logging); the SDK
        logs to the `LoggerFactory` in the client's options.

        """;

    private static readonly string[] Levels = ["Trace", "Debug", "Information", "Warning", "Error", "Critical"];

    [Fact]
    public void The_page_is_current() => AssertCurrent("log-events.md", Head + Section("Broker", "broker") + Section("SDK", "client"));

    private static string Section(string title, string folder)
    {
        LogEvent[] events =
        [
            .. NodesIn<AttributeSyntax>(folder).Where(a => NameOf(a.Name) is "LoggerMessage" or "LoggerMessageAttribute").Select(Read),
            .. NodesIn<InvocationExpressionSyntax>(folder).Where(IsLoggerCall).Select(Read),
        ];
        Assert.NotEmpty(events);
        return $"\n## {title}\n\n| id | level | message template |\n|---|---|---|\n" + string.Concat(events
            .OrderBy(e => e.Id).ThenBy(e => e.Template, StringComparer.Ordinal)
            .Select(e => Row(e.Id.ToString(CultureInfo.InvariantCulture), e.Level, Code(e.Template))));
    }

    private static string Code(string text) => text.Contains('`') ? $"`` {text} ``" : $"`{text}`";

    private static bool IsLoggerCall(InvocationExpressionSyntax call) =>
        Levels.Any(level => NameOf(call.Expression) == "Log" + level)
        || (call.Expression is MemberAccessExpressionSyntax member && NameOf(member.Expression) == "LoggerMessage")
        || (NameOf(call.Expression) == "Log" && call.ArgumentList.Arguments.Any(a => a.Expression.GetFirstToken().Text == "LogLevel"));

    private static LogEvent Read(InvocationExpressionSyntax call) =>
        call.ArgumentList.Arguments is [var id, var template, ..] && NameOf(call.Expression) is ['L', 'o', 'g', _, ..] name
            ? new(IdOf(id.Expression), name[3..], TextOf(template.Expression))
            : throw Unreadable(call);

    private static LogEvent Read(AttributeSyntax attribute)
    {
        AttributeArgumentSyntax[] arguments = [.. attribute.ArgumentList?.Arguments ?? []];
        ExpressionSyntax? Argument(int position, string name) =>
            (arguments.FirstOrDefault(a => a.NameEquals?.Name.Identifier.Text == name)
                ?? arguments.Where(a => a.NameEquals is null).ElementAtOrDefault(position))?.Expression;

        string level = Argument(1, "Level") is { } given ? Levels.FirstOrDefault(l => l == NameOf(given)) ?? throw Unreadable(given)
            : "*varies*";
        return new(
            IdOf(Argument(0, "EventId") ?? throw Unreadable(attribute)),
            level,
            TextOf(Argument(2, "Message") ?? throw Unreadable(attribute)));
    }

    private static int IdOf(SyntaxNode id) => id is LiteralExpressionSyntax { Token.Value: int value } ? value : throw Unreadable(id);

    private sealed record LogEvent(int Id, string Level, string Template);
}

using System.Text.RegularExpressions;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>Runs the consumer group examples of docs/start/tour.md as printed, in C# and on the command line.</summary>
[Collection(Cli.CliBrokerDefinition.Name)]
public sealed partial class GroupTourTests(Cli.CliBroker broker)
{
    [Fact]
    public async Task The_example_behaves_as_the_tour_describes()
    {
        await using var client = new LogBrokerClient(broker.Server.GrpcAddress);
        await client.Topics.EnsureAsync("greetings", static topic => topic.Partitions = 3);
        await using (Producer<string, string> producer = client.CreateProducer<string, string>("greetings"))
        {
            await producer.ProduceAsync("en", "hello");
        }

        var output = new List<string>();
        await ExampleAsync(client, output);
        Assert.EndsWith("en: hello", Assert.Single(output));
        var committed = await client.Groups.GetCommittedAsync("billing");
        Assert.Equal(1, committed.Where(static o => o.Topic == "greetings").Sum(static o => o.Offset));
    }

    [Fact]
    public void The_example_matches_the_code_in_the_tour()
    {
        string tour = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs/start/tour.md"));
        string source = File.ReadAllText(
            Path.Combine(RepositoryRoot.Path, "tests/integration/LogBroker.EndToEnd.Tests/Groups/GroupTourTests.cs"));
        string section = tour[tour.IndexOf("## Consumer groups", StringComparison.Ordinal)..];
        string shown = CodeBlock().Match(section).Groups[1].Value
            .Replace("Console.CancelKeyPress += (_, e) => { e.Cancel = true; stop.Cancel(); };", "", StringComparison.Ordinal);
        string compiled = Region().Match(source).Groups[1].Value
            .Replace("output.Add(", "Console.WriteLine(", StringComparison.Ordinal)
            .Replace("await stop.CancelAsync();", "", StringComparison.Ordinal);
        Assert.Equal(Squeezed(shown), Squeezed(compiled));
    }

    [Fact]
    public async Task The_commands_behave_as_the_tour_describes()
    {
        string tour = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs/start/tour.md"));
        string section = tour[tour.IndexOf("## Consumer groups", StringComparison.Ordinal)..];
        section = section[..section.IndexOf("\n## ", 3, StringComparison.Ordinal)];
        string[] commands =
        [
            .. Commands().Matches(section).SelectMany(static m => m.Groups[1].Value.Split('\n')).Where(static l => l.Length > 0),
        ];
        Assert.Equal(
            [
                "logbroker consume orders -g billing",
                "logbroker consume orders -g billing",
                "seq 1000 | logbroker produce orders --key-regex '.+'",
                "logbroker group describe billing",
                "logbroker group reset billing orders --to start",
            ],
            commands);
        (await broker.Run("topic", "create", "orders", "-p", "4")).MustSucceed();
        (await broker.RunWith(string.Concat(Enumerable.Range(1, 1000).Select(static i => $"{i}\n")), "produce", "orders")).MustSucceed();
        string seen = (await broker.Run("consume", "orders", "-g", "billing", "-n", "1000")).MustSucceed().Output;
        Assert.Equal(1000, seen.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct().Count());
        Assert.Contains("lag\t0\n", (await broker.Run("group", "describe", "billing")).MustSucceed().Output);
        Assert.Contains("nothing was changed", (await broker.Run("group", "reset", "billing", "--to", "start")).MustSucceed().Error);
    }

    private static async Task ExampleAsync(LogBrokerClient client, List<string> output)
    {
        #region Example
        using var stop = new CancellationTokenSource();
        await using var consumer = client.CreateConsumer<string, string>("billing", "greetings");
        try
        {
            await foreach (var record in consumer.ConsumeAsync(stop.Token))
            {
                output.Add($"{record.Partition}/{record.Offset} {record.Key}: {record.Value}");
                await stop.CancelAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // Disposing of the consumer commits, and leaves the group.
        }
        #endregion
    }

    private static string Squeezed(string code) => Spaces().Replace(code, " ").Trim();

    [GeneratedRegex(@"```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"```\n((?:seq|logbroker).*?)```", RegexOptions.Singleline)]
    private static partial Regex Commands();

    [GeneratedRegex(@"#region Example\n(.*?)#endregion", RegexOptions.Singleline)]
    private static partial Regex Region();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}

using System.CommandLine;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Publish;

/// <summary><c>publish</c>: makes a run the published one. If it is refused, no file changes.</summary>
public static class PublishCommand
{
    /// <summary>The command, to be added to the root.</summary>
    public static Command Create()
    {
        var results = new Argument<string>("FILE") { Description = "The result file of compare --full at a clean commit." };
        var command = new Command("publish", "Stores a run in this checkout, and writes the page and the chart from it.") { results };
        command.SetAction(parsed =>
        {
            string root = Checkout.Root ?? throw new BenchException("no checkout lies above this program");
            foreach ((string path, string text) in Publication.Files(ResultFileJson.Read(parsed.GetValue(results)!), root))
            {
                File.WriteAllText(Path.Combine(root, path), text);
                parsed.InvocationConfiguration.Output.WriteLine($"wrote {path}");
            }
        });
        return command;
    }
}

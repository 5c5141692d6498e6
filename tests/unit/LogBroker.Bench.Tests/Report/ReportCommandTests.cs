using System.CommandLine;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using Spectre.Console;
using static LogBroker.Bench.Tests.Report.SampleResults;

namespace LogBroker.Bench.Tests.Report;

public sealed class ReportCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("bench-report").FullName;
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Without_a_page_the_tables_are_printed()
    {
        Assert.Equal(0, Made("report", Results()));
        Assert.StartsWith("Some CPU, 2 cores", _output.ToString(), StringComparison.Ordinal);
        Assert.Contains("| W1-A | ", _output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_page_gets_its_parts_and_the_charts_that_it_shows()
    {
        string page = Page("<!-- results -->\n<!-- /results -->\n![One](charts/W1-A.svg)\n");
        Assert.Equal(0, Made("report", Results(), "--page", page));
        Assert.Contains("| W1-A | ", System.IO.File.ReadAllText(page), StringComparison.Ordinal);
        Assert.Equal(["W1-A.svg"], Directory.GetFiles(Path.Combine(_directory, "charts")).Select(Path.GetFileName));
    }

    [Fact]
    public void What_cannot_be_done_is_said_and_leaves_the_page_alone()
    {
        Assert.Equal(2, Made("report", Path.Combine(_directory, "none.json")));
        Assert.Contains("none.json", _errors.ToString(), StringComparison.Ordinal);
        const string Text = "<!-- results -->\n<!-- /results -->\n![Two](charts/W2-A.svg)\n";
        string page = Page(Text);
        Assert.Equal(2, Made("report", Results(), "--page", page));
        Assert.Contains("W2-A", _errors.ToString(), StringComparison.Ordinal);
        Assert.Equal(Text, System.IO.File.ReadAllText(page));
    }

    [Fact]
    public void The_console_shows_medians_ratios_failures_and_what_was_left_out()
    {
        using var text = new StringWriter();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
            Out = new AnsiConsoleOutput(text),
        });
        ConsoleSummary.Write(console, File(
            Ours("W1-A", 1, 400), Theirs("W1-A", "java", 1, 100), Failed("W1-A", "nats", "nats-cli", 1, "[did] not start")) with
        {
            LeftOut = ["redis: absent"],
        });
        string shown = text.ToString();
        Assert.Contains("400 MB/s", shown, StringComparison.Ordinal);
        Assert.Contains("in 4.00×", shown, StringComparison.Ordinal);
        Assert.Contains("nats · nats-cli failed", shown, StringComparison.Ordinal);
        Assert.Contains("W1-A, nats · nats-cli, round 1: failed: [did] not start", shown, StringComparison.Ordinal);
        Assert.Contains("left out: redis: absent", shown, StringComparison.Ordinal);
    }

    private string Page(string text)
    {
        string file = Path.Combine(_directory, "page.md");
        System.IO.File.WriteAllText(file, text);
        return file;
    }

    private string Results()
    {
        string file = Path.Combine(_directory, "r.json");
        ResultFileJson.Write(file, File(Ours("W1-A", 1, 400), Theirs("W1-A", "java", 1, 100)));
        return file;
    }

    private int Made(params string[] arguments)
    {
        var root = new RootCommand();
        root.Subcommands.Add(ReportCommand.Create());
        return root.Parse(arguments).Invoke(new InvocationConfiguration { Output = _output, Error = _errors });
    }
}

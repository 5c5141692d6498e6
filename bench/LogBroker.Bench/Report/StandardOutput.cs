using Spectre.Console;

namespace LogBroker.Bench.Report;

internal static class StandardOutput
{
    /// <summary>A console that sends escape codes only to a terminal. On build servers, Spectre's own sends them to a pipe too.</summary>
    public static IAnsiConsole CreateConsole() => AnsiConsole.Create(new AnsiConsoleSettings
    {
        Ansi = Console.IsOutputRedirected ? AnsiSupport.No : AnsiSupport.Detect,
        Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
    });
}

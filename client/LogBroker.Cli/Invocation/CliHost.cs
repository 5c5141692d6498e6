using System.Text;

namespace LogBroker.Cli;

/// <summary>The environment of one run: standard streams, terminal, environment variables and clock. Tests supply their own.</summary>
internal sealed class CliHost
{
    /// <summary>The stream for data. It is buffered, so flush it before waiting.</summary>
    public required Stream Stdout { get; init; }

    /// <summary>The writer for everything that is not data.</summary>
    public required TextWriter Stderr { get; init; }

    /// <summary>Input of <c>produce</c> and replies to prompts.</summary>
    public required Stream Stdin { get; init; }

    /// <summary>The file that stdin reads from its beginning (<c>&lt; file</c>), or null for anything else.</summary>
    public string? StdinFile { get; init; }

    public bool StdoutIsTerminal { get; init; }

    public bool StderrIsTerminal { get; init; }

    public bool StdinIsTerminal { get; init; }

    /// <summary>
    /// Prompts and reads a reply without echo, or returns null if the user cancels. The delegate is null without a terminal.
    /// </summary>
    public Func<string, string?>? PromptHidden { get; init; }

    /// <summary>Switches to full-screen mode. Null unless the terminal supports key input and cursor movement.</summary>
    public Func<IFullScreen>? OpenScreen { get; init; }

    /// <summary>Width of the terminal in characters.</summary>
    public int TerminalColumns { get; init; } = 120;

    /// <summary>Whether colours are wanted on stdout: a terminal, no <c>NO_COLOR</c>, no <c>--no-color</c>, not <c>TERM=dumb</c>.</summary>
    public bool UsesColor { get; set; }

    /// <summary>Environment variables.</summary>
    public Func<string, string?> Environment { get; init; } = System.Environment.GetEnvironmentVariable;

    /// <summary>Returns true once the reader has closed stdout.</summary>
    public Func<bool> IsStdoutClosed { get; init; } = () => false;

    /// <summary>Per-node connect and request timeout when all nodes are queried.</summary>
    public TimeSpan NodeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The host of a real process.</summary>
    public static CliHost ForProcess()
    {
        bool stdoutIsTerminal = !Console.IsOutputRedirected;
        bool stderrIsTerminal = !Console.IsErrorRedirected;
        Stream errorStream = WindowsConsole.OpenOutput(Console.OpenStandardError, stderrIsTerminal);
        var stderr = new StreamWriter(errorStream, new UTF8Encoding(false), 1024) { AutoFlush = true };
        var stdout = new BufferedStream(WindowsConsole.OpenOutput(StandardStream.OpenOutput, stdoutIsTerminal), 64 * 1024);
        bool hasScreen = stdoutIsTerminal && !Console.IsInputRedirected && System.Environment.GetEnvironmentVariable("TERM") != "dumb";
        return new CliHost
        {
            Stdout = stdout,
            OpenScreen = hasScreen ? () => new FullScreen(stdout) : null,
            Stderr = TextWriter.Synchronized(stderr),
            Stdin = WindowsConsole.OpenInput(),
            IsStdoutClosed = StandardStream.IsOutputClosed,
            StdoutIsTerminal = stdoutIsTerminal,
            StderrIsTerminal = stderrIsTerminal,
            StdinIsTerminal = !Console.IsInputRedirected,
            PromptHidden = stderrIsTerminal && !Console.IsInputRedirected ? PasswordPrompt.FromTerminal : null,
            StdinFile = StandardStream.InputFile(),
            TerminalColumns = stdoutIsTerminal || stderrIsTerminal ? Columns() : 120,
            UsesColor = stdoutIsTerminal && AllowsColor(System.Environment.GetEnvironmentVariable),
        };
    }

    /// <summary>Returns whether the environment variables allow colour.</summary>
    internal static bool AllowsColor(Func<string, string?> environment) =>
        string.IsNullOrEmpty(environment("NO_COLOR")) && environment("TERM") != "dumb";

    private static int Columns()
    {
        try
        {
            int columns = Console.WindowWidth;
            return columns > 0 ? columns : 120;
        }
        catch (IOException)
        {
            return 120;
        }
    }
}

using System.Text;
using LogBroker.Cli;

namespace LogBroker.TestTools;

/// <summary>One run of the command line inside the test process, with streams of its own.</summary>
internal sealed record CliRun(int ExitCode, string Output, string Error)
{
    /// <summary>A command that still runs after this time is interrupted, as by Ctrl-C.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(4);

    /// <summary>
    /// The timeout of commands that specify none. On a busy machine, a broker that has just started does not always accept a connection
    /// within two seconds.
    /// </summary>
    internal const string Timeout = "2m";

    /// <summary>Runs without a terminal.</summary>
    internal static Task<CliRun> Of(params string[] args) => With(args);

    /// <summary>Runs with input, on a terminal, or in an environment.</summary>
    internal static async Task<CliRun> With(
        string[] args,
        string input = "",
        bool isTerminal = false,
        Dictionary<string, string>? environment = null,
        byte[]? inputBytes = null,
        TimeSpan? nodeTimeout = null,
        IFullScreen? screen = null,
        TimeProvider? time = null,
        CancellationToken interrupted = default)
    {
        var stdout = new MemoryStream();
        var stderr = new StringWriter { NewLine = "\n" };
        var host = new CliHost
        {
            Stdout = stdout,
            Stderr = TextWriter.Synchronized(stderr),
            Stdin = new MemoryStream(inputBytes ?? Encoding.UTF8.GetBytes(input)),
            StdoutIsTerminal = isTerminal,
            StderrIsTerminal = isTerminal,
            StdinIsTerminal = isTerminal,
            OpenScreen = screen is null ? null : () => screen,
            UsesColor = false,
            Time = time ?? TimeProvider.System,
            NodeTimeout = nodeTimeout ?? TimeSpan.FromMinutes(1),
            Environment = name => environment?.GetValueOrDefault(name) ?? (name == "LOGBROKER_TIMEOUT" ? Timeout : null),
        };
        using var limit = new CancellationTokenSource(Deadline);
        int exit = (int)await CliApp.RunAsync(args, host, interrupted.CanBeCanceled ? interrupted : limit.Token);
        return new CliRun(exit, Encoding.UTF8.GetString(stdout.ToArray()), stderr.ToString());
    }

    /// <summary>Asserts exit code 0 and returns this run.</summary>
    internal CliRun MustSucceed()
    {
        Assert.True(ExitCode == 0, $"exit code {ExitCode}\n{Output}\n{Error}");
        return this;
    }
}

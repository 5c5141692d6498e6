using System.Text;
using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>One run of the command line inside the test process, pointed at a fake broker.</summary>
internal sealed record CliCall(int ExitCode, string Output, string Error)
{
    /// <summary>Runs the command.</summary>
    /// <param name="broker">The server.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="interrupted">Ctrl-C.</param>
    /// <param name="input">The text on stdin.</param>
    /// <param name="stdout">Receives the output; by default it is captured in memory.</param>
    /// <param name="stdin">The stream to read instead of <paramref name="input"/>.</param>
    /// <param name="time">The clock; null for the real one.</param>
    public static async Task<CliCall> RunAsync(
        FakeBroker broker, string[] args, CancellationToken interrupted = default, string input = "", MemoryStream? stdout = null,
        Stream? stdin = null, TimeProvider? time = null)
    {
        stdout ??= new MemoryStream();
        var stderr = new StringWriter { NewLine = "\n" };
        var host = new CliHost
        {
            Stdout = stdout,
            Stderr = TextWriter.Synchronized(stderr),
            Stdin = stdin ?? new MemoryStream(Encoding.UTF8.GetBytes(input)),
            StdoutIsTerminal = false,
            StderrIsTerminal = false,
            StdinIsTerminal = false,
            UsesColor = false,
            Time = time ?? TimeProvider.System,
            Environment = name => name switch
            {
                "LOGBROKER_SERVERS" => broker.Address,

                // The default of two seconds to connect is too short on a busy machine.
                "LOGBROKER_TIMEOUT" => "2m",
                _ => null,
            },
        };
        int exit = (int)await CliApp.RunAsync(args, host, interrupted);
        return new CliCall(exit, Encoding.UTF8.GetString(stdout.ToArray()), stderr.ToString());
    }

    /// <summary>Asserts that the command succeeded, and returns this result.</summary>
    public CliCall MustSucceed()
    {
        Assert.True(ExitCode == 0, $"exit code {ExitCode}\n{Output}\n{Error}");
        return this;
    }
}

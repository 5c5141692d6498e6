using System.Text;
using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>One run of the command line inside the test process, pointed at a fake broker.</summary>
internal sealed record CliCall(int ExitCode, string Output, string Error)
{
    /// <summary>Runs it.</summary>
    /// <param name="broker">The server.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="interrupted">Ctrl-C.</param>
    /// <param name="input">What stdin says.</param>
    /// <param name="stdout">Takes what is written, in place of memory that is looked at at the end.</param>
    /// <param name="stdin">Says it in place of <paramref name="input"/>.</param>
    /// <param name="time">The clock; null for the real one.</param>
    public static async Task<CliCall> RunAsync(
        FakeBroker broker, string[] args, CancellationToken interrupted = default, string input = "", MemoryStream? stdout = null,
        Stream? stdin = null, TimeProvider? time = null)
    {
        stdout ??= new MemoryStream();
        var stderr = new StringWriter();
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

                // Without it there are two seconds to connect: too few on a busy machine.
                "LOGBROKER_TIMEOUT" => "2m",
                _ => null,
            },
        };
        int exit = (int)await CliApp.RunAsync(args, host, interrupted);
        return new CliCall(exit, Encoding.UTF8.GetString(stdout.ToArray()), stderr.ToString());
    }

    /// <summary>Itself, when it went well.</summary>
    public CliCall MustSucceed()
    {
        Assert.True(ExitCode == 0, $"exit code {ExitCode}\n{Output}\n{Error}");
        return this;
    }
}

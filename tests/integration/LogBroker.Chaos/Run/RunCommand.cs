using System.Globalization;
using System.Runtime.InteropServices;

namespace LogBroker.Chaos;

/// <summary>Shared command-line handling: name-value options, signals, report output and exit codes.</summary>
internal sealed class RunCommand(Dictionary<string, string> options)
{
    /// <summary>The value of an option, or its default.</summary>
    public string this[string option] => options[option];

    public int Number(string option) => int.Parse(options[option], CultureInfo.InvariantCulture);

    /// <summary>The full path, or null for none.</summary>
    public string? Path(string option) => options[option].Length == 0 ? null : System.IO.Path.GetFullPath(options[option]);

    /// <summary>Parses the arguments over the defaults. Prints the usage and returns false if they are invalid.</summary>
    public bool TryRead(string[] args, string usage)
    {
        for (int i = 0; i < args.Length; i += 2)
        {
            if (!options.ContainsKey(args[i]) || i + 1 == args.Length)
            {
                Console.Error.WriteLine(usage);
                return false;
            }

            options[args[i]] = args[i + 1];
        }

        return true;
    }

    /// <summary>Runs until completion or a signal. Returns the exit code: 0 when the run was clean.</summary>
    /// <param name="run">Returns the report and whether the run was clean.</param>
    public async Task<int> RunAsync(Func<CancellationToken, Task<(string Report, bool IsValid)>> run)
    {
        using var stop = new CancellationTokenSource();
        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }

        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        try
        {
            var (report, isValid) = await run(stop.Token);
            if (Path("--report") is { } path)
            {
                await File.WriteAllTextAsync(path, report);
            }
            else
            {
                Console.Write(report);
            }

            Console.Error.WriteLine(isValid ? "clean" : "FAILED: the report says why");
            return isValid ? 0 : 1;
        }
        catch (Exception e) when (e is FaultUnavailableException or InvalidOperationException or TimeoutException)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
        catch (OperationCanceledException)
        {
            Console.Error.WriteLine("stopped: no verdict");
            return 130;
        }
    }
}

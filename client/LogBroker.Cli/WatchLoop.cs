using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// What <c>--watch</c> does: looks every second and shows whatever changed, until Ctrl-C or until nobody reads stdout any more.
/// </summary>
internal static class WatchLoop
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Refuses the one format that cannot be written again and again.</summary>
    /// <exception cref="CliException">It is asked for.</exception>
    public static void RefuseDocument(CommandContext context)
    {
        if (context.Format == OutputFormat.Json)
        {
            throw CliException.Usage("--watch is no single document", "use -o jsonl");
        }
    }

    /// <summary>Looks again and again.</summary>
    /// <param name="context">The command's.</param>
    /// <param name="look">
    /// Takes a look: its shape, which differs when there is something to show, and what shows it, which is given the time of day.
    /// </param>
    /// <param name="ct">Ends it.</param>
    public static async Task<ExitCode> RunAsync(
        CommandContext context, Func<CancellationToken, Task<(string Shape, Func<string, Task> Show)>> look, CancellationToken ct)
    {
        string? shown = null;
        while (true)
        {
            string now = context.Host.Time.GetLocalNow().ToString("HH:mm:ss", CultureInfo.InvariantCulture);
            try
            {
                (string shape, Func<string, Task> show) = await look(ct);
                if (shape != shown)
                {
                    await show(now);
                    context.Host.Stdout.Flush();
                    shown = shape;
                }
            }
            catch (LogBrokerException e) when (e is ServerUnreachableException || e.IsRetriable)
            {
                if (shown != e.Message)
                {
                    context.Note($"{now} {ErrorText.Of(e, context)}");
                    shown = e.Message;
                }
            }

            if (context.Host.StdoutReaderHasGone())
            {
                return ExitCode.Ok;
            }

            await Task.Delay(Interval, context.Host.Time, ct);
        }
    }
}

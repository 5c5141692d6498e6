using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Implements <c>--watch</c>: polls every second and shows each change, until Ctrl-C or until stdout is closed.</summary>
internal static class WatchLoop
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Rejects <c>-o json</c>, the one format that cannot be written repeatedly.</summary>
    /// <exception cref="CliException">The format is JSON.</exception>
    public static void RejectJsonFormat(CommandContext context)
    {
        if (context.Format == OutputFormat.Json)
        {
            throw CliException.Usage("--watch writes several documents", "use -o jsonl");
        }
    }

    /// <summary>Polls until stopped.</summary>
    /// <param name="context">The command's context.</param>
    /// <param name="poll">Polls once. Returns a fingerprint of the state, and a callback that shows it with the time of day.</param>
    /// <param name="ct">Stops the loop.</param>
    public static async Task<ExitCode> RunAsync(
        CommandContext context, Func<CancellationToken, Task<(string Shape, Func<string, Task> Show)>> poll, CancellationToken ct)
    {
        string? shown = null;
        while (true)
        {
            string now = context.Host.Time.GetLocalNow().ToString("HH:mm:ss", CultureInfo.InvariantCulture);
            try
            {
                (string fingerprint, Func<string, Task> show) = await poll(ct);
                if (fingerprint != shown)
                {
                    await show(now);
                    context.Host.Stdout.Flush();
                    shown = fingerprint;
                }
            }
            catch (LogBrokerException e) when (e is ServerUnreachableException || e.IsRetriable)
            {
                if (shown != e.Message)
                {
                    context.Info($"{now} {ErrorText.Of(e, context)}");
                    shown = e.Message;
                }
            }

            if (context.Host.IsStdoutClosed())
            {
                return ExitCode.Ok;
            }

            await Task.Delay(Interval, context.Host.Time, ct);
        }
    }
}

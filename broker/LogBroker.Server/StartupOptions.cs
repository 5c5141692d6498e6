using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Settings;

namespace LogBroker.Server;

/// <summary>Loads the startup options. At boot the node's own host name may not resolve yet, so it waits for that.</summary>
internal static class StartupOptions
{
    /// <summary>Shorter than the systemd unit's TimeoutStartSec.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the options, or null and all errors.</summary>
    public delegate BrokerOptions? Loader(out IReadOnlyList<ConfigError> configErrors);

    /// <summary>Returns the options, or null and the exit code.</summary>
    public static async Task<(BrokerOptions? Options, int ExitCode)> LoadAsync(Loader load, TextWriter errors, TimeProvider time)
    {
        long began = time.GetTimestamp();
        BrokerOptions? options = load(out IReadOnlyList<ConfigError> configErrors);
        bool OnlyDnsFailed() => options is null && configErrors.All(error => error.IsUnresolvedName);
        if (OnlyDnsFailed())
        {
            using var signals = new StopSignals();
            string waiting = $"waiting up to {WaitMax.TotalSeconds} s for a name to resolve: {configErrors[0]}";
            await errors.WriteLineAsync("logbrokerd: " + waiting);
            SystemdNotify.Status(waiting);
            while (OnlyDnsFailed() && time.GetElapsedTime(began) < WaitMax)
            {
                await Task.Delay(RetryInterval, time, signals.Requested).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                options = signals.Requested.IsCancellationRequested ? null : load(out configErrors);
                if (signals.Requested.IsCancellationRequested)
                {
                    return (null, ServerExit.Ok);
                }
            }
        }

        Report(configErrors, errors);
        if (options is not null)
        {
            return (options, ServerExit.Ok);
        }

        return (null, OnlyDnsFailed() ? ServerExit.Failed : ServerExit.Configuration);
    }

    /// <summary>Writes one line for each error.</summary>
    public static void Report(IReadOnlyList<ConfigError> configErrors, TextWriter errors)
    {
        foreach (ConfigError error in configErrors)
        {
            errors.WriteLine($"logbrokerd: configuration: {error}");
        }
    }
}

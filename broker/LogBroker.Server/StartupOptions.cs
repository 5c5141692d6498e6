namespace LogBroker.Server;

/// <summary>Loads the startup options. At boot the node's own host name may not resolve yet, so it waits for that.</summary>
internal static class StartupOptions
{
    /// <summary>Shorter than the unit's TimeoutStartSec, and so long that restarts never reach its StartLimitBurst.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the options, or null and all errors.</summary>
    public delegate BrokerOptions? Loader(out IReadOnlyList<ConfigFault> faults);

    /// <summary>Returns the options, or null and the exit code.</summary>
    public static async Task<(BrokerOptions? Options, int ExitCode)> LoadAsync(Loader load, TextWriter errors, TimeProvider time)
    {
        long began = time.GetTimestamp();
        BrokerOptions? options = load(out IReadOnlyList<ConfigFault> faults);
        bool LacksOnlyNames() => options is null && faults.All(fault => fault.IsUnresolvedName);
        if (LacksOnlyNames())
        {
            using var signals = new StopSignals();
            string waiting = $"waiting up to {WaitMax.TotalSeconds} s for a name to resolve: {faults[0]}";
            await errors.WriteLineAsync("logbrokerd: " + waiting);
            SystemdNotify.Status(waiting);
            while (LacksOnlyNames() && time.GetElapsedTime(began) < WaitMax)
            {
                await Task.Delay(RetryInterval, time, signals.Requested).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                options = signals.Requested.IsCancellationRequested ? null : load(out faults);
                if (signals.Requested.IsCancellationRequested)
                {
                    return (null, ServerExit.Ok);
                }
            }
        }

        Report(faults, errors);
        return (options, options is not null ? ServerExit.Ok : LacksOnlyNames() ? ServerExit.Failed : ServerExit.Configuration);
    }

    /// <summary>Writes one line for each error.</summary>
    public static void Report(IReadOnlyList<ConfigFault> faults, TextWriter errors)
    {
        foreach (ConfigFault fault in faults)
        {
            errors.WriteLine($"logbrokerd: configuration: {fault}");
        }
    }
}

namespace LogBroker.WebConsole;

/// <summary>Keeps a stream of lines from falling silent. The browser gives up on a stream that is silent for 10 s.</summary>
internal static class Heartbeat
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public static async Task WhileAsync(ApiCall call, Func<ApiCall, Task> serve)
    {
        var timer = new PeriodicTimer(Interval, call.Time);
        Task beating = BeatAsync(call, timer);
        try
        {
            await serve(call);
        }
        finally
        {
            // Cancelling a write would abort the connection, and lose the stream's last line.
            timer.Dispose();
            await beating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task BeatAsync(ApiCall call, PeriodicTimer timer)
    {
        while (await timer.WaitForNextTickAsync(call.Cancellation))
        {
            await call.Exchange.SendHeartbeatAsync(call.Cancellation);
        }
    }
}

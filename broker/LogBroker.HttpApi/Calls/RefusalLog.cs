using Microsoft.Extensions.Logging;

namespace LogBroker.HttpApi;

/// <summary>Logs refused lines, at most every ten seconds, because collectors do not read the response. Thread-safe.</summary>
internal sealed partial class RefusalLog(ILogger log, TimeProvider time)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private long? _loggedAt;
    private long _refusedSinceStart;

    public void Add(string topic, int refused, string reason)
    {
        lock (_lock)
        {
            _refusedSinceStart += refused;
            if (_loggedAt is not { } at || time.GetElapsedTime(at) >= Period)
            {
                _loggedAt = time.GetTimestamp();
                LinesRefused(log, topic, refused, reason, _refusedSinceStart);
            }
        }
    }

    [LoggerMessage(1902, LogLevel.Warning, "Topic {Topic} refused {Count} lines sent over HTTP: {Reason}; {Total} since the start")]
    private static partial void LinesRefused(ILogger logger, string topic, int count, string reason, long total);
}

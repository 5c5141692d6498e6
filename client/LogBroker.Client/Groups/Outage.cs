using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Logs that no broker responds to a member: on the first failed attempt, then whenever the outage has doubled in length, and at least
/// every ten minutes. Used by the task of one membership.
/// </summary>
internal sealed class Outage(BrokerCalls calls, string group)
{
    private static readonly TimeSpan LogIntervalMax = TimeSpan.FromMinutes(10);

    private TimeSpan _logAt;
    private bool _isLogged;

    /// <summary>True for a failure that means no broker responds.</summary>
    public static bool IsOutage(LogBrokerException why) => why is ServerUnreachableException || why.Reason == ErrorCode.Timeout;

    /// <summary>Called when an attempt has failed and will be retried.</summary>
    public void OnRetry(TimeSpan duration, TimeSpan wait, LogBrokerException why)
    {
        if (!IsOutage(why) || duration < _logAt)
        {
            return;
        }

        _isLogged = true;
        _logAt = duration + (duration < LogIntervalMax ? duration : LogIntervalMax);
        LogEvents.GroupOut(calls.Log, group, duration.TotalSeconds, wait.TotalMilliseconds, why.Message);
    }

    /// <summary>Called when a message arrives from the coordinator.</summary>
    public void OnResponse(string server, TimeSpan duration)
    {
        if (_isLogged)
        {
            _isLogged = false;
            _logAt = TimeSpan.Zero;
            LogEvents.GroupBack(calls.Log, group, server, duration.TotalSeconds);
        }
    }
}

using LogBroker.Client;
using LogBroker.Rpc;

namespace LogBroker.Inspection;

/// <summary>
/// Lets the clients of a command wait for slow name look-ups. A service takes such a result at its next attempt, but a command would have
/// ended by then.
/// </summary>
internal static class SlowLookups
{
    /// <summary>Options with which calls and surveys wait for each look-up, for at most <paramref name="limit"/>.</summary>
    public static LogBrokerClientOptions AwaitingLookups(this LogBrokerClientOptions options, TimeSpan limit) =>
        options with { PendingLookup = server => PendingLookup(server, limit) };

    private static Task<Task>? PendingLookup(string server, TimeSpan limit)
    {
        if (!Uri.TryCreate("http://" + server, UriKind.Absolute, out Uri? address)
            || HostResolver.Shared.PendingLookup(address.IdnHost, address.Port) is not { } lookup)
        {
            return null;
        }

        return Task.WhenAny(lookup, Task.Delay(limit));
    }
}

using System.Collections.Concurrent;
using System.Net;

namespace LogBroker.Rpc;

/// <summary>
/// Resolves the names of servers. A look-up can take longer than an attempt to connect may: five seconds if the first name server is down.
/// So an attempt that is cancelled leaves its look-up running, and the next attempt takes the result. A result that has been taken is not
/// kept. Thread-safe.
/// </summary>
internal sealed class HostResolver(Func<string, Task<IPAddress[]>> lookUp)
{
    /// <summary>Keyed by port too, so that attempts at a stopped server cannot take every result from another on the same host.</summary>
    private readonly ConcurrentDictionary<(string Host, int Port), Lazy<Task<IPAddress[]>>> _pending = new();

    public static HostResolver Shared { get; } = new(Dns.GetHostAddressesAsync);

    /// <exception cref="System.Net.Sockets.SocketException">The name cannot be resolved.</exception>
    public async Task<IPEndPoint[]> ResolveAsync(string host, int port, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out IPAddress? literal))
        {
            return [new IPEndPoint(literal, port)];
        }

        cancellation.ThrowIfCancellationRequested();
        Lazy<Task<IPAddress[]>> pending = _pending.GetOrAdd((host, port), key => new(() => StartAsync(key.Host)));
        await ((Task)pending.Value).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        _pending.TryRemove(KeyValuePair.Create((host, port), pending));
        IPAddress[] addresses = await pending.Value.ConfigureAwait(false);
        return [.. addresses.Select(address => new IPEndPoint(address, port))];
    }

    /// <summary>The look-up whose result no attempt has taken yet, or null. It may have ended.</summary>
    public Task? PendingLookup(string host, int port) => _pending.GetValueOrDefault((host, port))?.Value;

    private Task<IPAddress[]> StartAsync(string host)
    {
        // Task.Run turns a rejected name into a failed task, which is removed like any other result.
        Task<IPAddress[]> lookup = Task.Run(() => lookUp(host));

        // There may be no next attempt, and the failure would then be reported as unobserved.
        _ = lookup.ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
        return lookup;
    }
}

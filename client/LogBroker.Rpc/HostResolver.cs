using System.Collections.Concurrent;
using System.Net;

namespace LogBroker.Rpc;

/// <summary>
/// Resolves the names of servers. A look-up can take longer than an attempt to connect may: five seconds if the first name server is down.
/// So an attempt that is cancelled leaves its look-up running, and the next attempt takes the result. Thread-safe.
/// </summary>
/// <remarks>
/// A client needs several connections to a server, and drops them all when one cannot be made. So such a late result serves further
/// attempts too, while one more look-up runs. Any other result is dropped once it has been taken.
/// <para>
/// Each look-up has a thread of its own. On Unix, .NET's asynchronous look-ups block a thread of the pool, which carries heartbeats and
/// may have no second one.
/// </para>
/// </remarks>
public sealed class HostResolver(Func<string, IPAddress[]> lookUp)
{
    /// <summary>Keyed by port too, so that attempts at a stopped server cannot take every result from another on the same host.</summary>
    private readonly ConcurrentDictionary<(string Host, int Port), Lookup> _pending = new();

    /// <summary>The resolver that asks the operating system.</summary>
    public static HostResolver Shared { get; } = new(Dns.GetHostAddresses);

    /// <exception cref="System.Net.Sockets.SocketException">The name cannot be resolved.</exception>
    public async Task<IPEndPoint[]> ResolveAsync(string host, int port, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out IPAddress? literal))
        {
            return [new IPEndPoint(literal, port)];
        }

        cancellation.ThrowIfCancellationRequested();
        IPAddress[] addresses = await TakeAsync((host, port), cancellation).ConfigureAwait(false);
        return [.. addresses.Select(address => new IPEndPoint(address, port))];
    }

    /// <summary>The look-up whose result no attempt has taken yet, or null. It may have ended.</summary>
    public Task? PendingLookup(string host, int port) => _pending.GetValueOrDefault((host, port))?.Result;

    private async Task<IPAddress[]> TakeAsync((string Host, int Port) server, CancellationToken cancellation)
    {
        Lookup lookup = _pending.GetOrAdd(server, key => new Lookup(() => StartAsync(key.Host), previous: null));
        if (!lookup.Result.IsCompleted && lookup.Previous is { } previous)
        {
            return previous;
        }

        await ((Task)lookup.Result).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancellation.IsCancellationRequested)
        {
            lookup.IsLate = true;
            throw new OperationCanceledException(cancellation);
        }

        if (lookup.IsLate && lookup.Result.IsCompletedSuccessfully)
        {
            var next = new Lookup(() => StartAsync(server.Host), await lookup.Result.ConfigureAwait(false));
            if (_pending.TryUpdate(server, next, lookup))
            {
                _ = next.Result;
            }
        }
        else
        {
            _pending.TryRemove(KeyValuePair.Create(server, lookup));
        }

        return await lookup.Result.ConfigureAwait(false);
    }

    private Task<IPAddress[]> StartAsync(string host)
    {
        Task<IPAddress[]> lookup = Task.Factory.StartNew(
            () => lookUp(host),
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default);

        // There may be no next attempt, and the failure would then be reported as unobserved.
        _ = lookup.ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
        return lookup;
    }

    private sealed class Lookup(Func<Task<IPAddress[]>> start, IPAddress[]? previous)
    {
        private readonly Lazy<Task<IPAddress[]>> _result = new(start);
        private volatile bool _isLate;

        /// <summary>The first use starts the look-up.</summary>
        public Task<IPAddress[]> Result => _result.Value;

        /// <summary>The late result that serves attempts until this look-up ends, or null.</summary>
        public IPAddress[]? Previous => previous;

        /// <summary>True once the look-up has outlasted an attempt.</summary>
        public bool IsLate { get => _isLate; set => _isLate = value; }
    }
}

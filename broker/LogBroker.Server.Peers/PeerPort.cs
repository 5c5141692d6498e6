using System.Net;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Listeners;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Peers;

/// <summary>
/// The peer listener. A configured address is bound before the broker opens and never changes. Otherwise it binds this node's address in
/// the member list once that is known, and follows changes. Failure policy: if that address cannot be bound, it logs and retries, because
/// the operator may still correct it. Thread-safe.
/// </summary>
internal sealed class PeerPort(PeerTransportSettings settings, Func<IReadOnlyList<IPEndPoint>, GrpcServer> serverAt, ILogger log)
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _listening = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _moved = new(0);
    private readonly LogRateLimiter _failed = new(settings.LogPeriod, settings.Time);
    private volatile GrpcServer? _server;
    private volatile string _targetAddress = "";

    /// <summary>The bound addresses; empty while not listening.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints => _server?.BoundEndPoints ?? [];

    /// <summary>Completes when the port is bound for the first time.</summary>
    public Task Listening => _listening.Task;

    private bool IsConfigured => settings.EndPoints.Count > 0;

    /// <summary>Binds the configured port, if there is one.</summary>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    public Task ListenAsync(CancellationToken cancellationToken) =>
        IsConfigured ? BindAsync(settings.EndPoints, cancellationToken) : Task.CompletedTask;

    /// <summary>Sets this node's address from the member list; "" if there is none yet.</summary>
    public void SetAddress(string address)
    {
        if (!IsConfigured && address != _targetAddress)
        {
            _targetAddress = address;
            _moved.Release();
        }
    }

    /// <summary>Follows <see cref="SetAddress"/> until the token fires.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        string bound = "";
        try
        {
            while (!IsConfigured)
            {
                string target = _targetAddress;
                if (target != bound && target.Length > 0)
                {
                    bound = await TryMoveAsync(target, stop) ? target : "";
                }

                await _moved.WaitAsync(target == bound ? Timeout.InfiniteTimeSpan : settings.BackoffMax, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The transport stops.
        }
    }

    /// <summary>Closes the port; not while <see cref="RunAsync"/> runs.</summary>
    public Task StopAsync() => _server?.StopAsync(StopTimeout) ?? Task.CompletedTask;

    private async Task<bool> TryMoveAsync(string address, CancellationToken stop)
    {
        await StopAsync();
        _server = null;
        var endPoints = HostPort.TryParse(address, out var at) ? await at.ResolveAsync(stop) : [];
        string? problem = endPoints.Count == 0 ? "this machine cannot resolve the host"
            : settings.IsLoopbackOnly && !endPoints.All(e => IPAddress.IsLoopback(e.Address))
                ? "it is reachable from other machines, and peers are not authenticated"
            : null;
        try
        {
            if (problem is null)
            {
                await BindAsync(endPoints, stop);
                PeerLog.Listening(log, string.Join(", ", BoundEndPoints), address);
            }
        }
        catch (IOException e)
        {
            problem = "it " + BindFailure.Describe(e);
        }

        if (problem is not null && _failed.TryAcquire(out _))
        {
            PeerLog.CannotListen(log, PeerLog.Sanitize(address), problem);
        }

        return problem is null;
    }

    private async Task BindAsync(IReadOnlyList<IPEndPoint> endPoints, CancellationToken cancellationToken)
    {
        var server = serverAt(endPoints);
        try
        {
            await server.StartAsync(cancellationToken);
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }

        _server = server;
        _listening.TrySetResult();
    }
}

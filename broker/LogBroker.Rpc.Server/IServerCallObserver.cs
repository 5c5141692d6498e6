using Grpc.Core;

namespace LogBroker.Rpc.Server;

/// <summary>Observes calls, for metrics. Runs on the call's thread, so it must be fast and thread-safe, and must not throw.</summary>
public interface IServerCallObserver
{
    /// <summary>A call was accepted.</summary>
    void CallStarted(IMethod method);

    /// <summary>An accepted call has ended.</summary>
    /// <param name="method">What was called.</param>
    /// <param name="status">The status sent to the client.</param>
    /// <param name="duration">The time since the call arrived.</param>
    void CallEnded(IMethod method, Grpc.Core.StatusCode status, TimeSpan duration);

    /// <summary>A call was refused without running.</summary>
    /// <param name="method">Null when the service or method is unknown.</param>
    /// <param name="status">The status sent to the client.</param>
    void CallRefused(IMethod? method, Grpc.Core.StatusCode status);

    /// <summary>A direct connection (a second socket, outside HTTP/2) was attached to its call (1), or was closed (-1).</summary>
    void DirectConnectionsChanged(int change)
    {
    }

    /// <summary>A direct connection had no valid ticket, or there were too many.</summary>
    void DirectConnectionRejected()
    {
    }
}

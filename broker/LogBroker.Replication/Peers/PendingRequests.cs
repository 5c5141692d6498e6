using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Matches responses to the requests that this node has sent. Messages may be lost, so a request ends without a response when its time is
/// up, when its receiver can no longer respond, or when this node stops. Nothing is resent, and a late response is dropped. Thread-safe.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="mayRespond">False for a node that is not worth waiting for, as after its link broke. Checked at each tick.</param>
public sealed class PendingRequests<TId, TResponse>(LocalNode self, Func<NodeId, bool> mayRespond)
    where TId : notnull
    where TResponse : class
{
    private readonly Dictionary<TId, Request> _requests = [];
    private volatile bool _isStopped;

    public bool IsStopped => _isStopped;

    /// <summary>Adds a request before it is sent. Calls back once, on any thread; with null if no response came.</summary>
    public void Add(TId id, NodeId to, int timeoutMs, Action<TResponse?> done)
    {
        lock (_requests)
        {
            _requests.Add(id, new Request(to, self.MonotonicMs + timeoutMs, done));
        }
    }

    /// <summary>Sends a request and returns its response, or null if none came.</summary>
    public async Task<TResponse?> Call(TId id, NodeId to, int timeoutMs, Action send, CancellationToken cancellation)
    {
        var response = new TaskCompletionSource<TResponse?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Add(id, to, timeoutMs, response.SetResult);
        try
        {
            if (_isStopped)
            {
                return null;
            }

            send();
            return await response.Task.WaitAsync(cancellation);
        }
        finally
        {
            Complete(id, null);
        }
    }

    public void Complete(TId id, TResponse? response)
    {
        Request request;
        lock (_requests)
        {
            if (!_requests.Remove(id, out request))
            {
                return;
            }
        }

        request.Done(response);
    }

    public void Tick()
    {
        KeyValuePair<TId, Request>[] requests;
        lock (_requests)
        {
            requests = [.. _requests];
        }

        foreach ((TId id, Request request) in requests)
        {
            if (_isStopped || self.MonotonicMs >= request.DeadlineMs || !mayRespond(request.To))
            {
                Complete(id, null);
            }
        }
    }

    /// <summary>
    /// Ends all requests. One that is added later never times out, so callers check <see cref="IsStopped"/> after <see cref="Add"/>.
    /// </summary>
    public void Stop()
    {
        _isStopped = true;
        Tick();
    }

    private readonly record struct Request(NodeId To, long DeadlineMs, Action<TResponse?> Done);
}

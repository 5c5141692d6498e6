using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.HttpApi;

/// <summary>The limits of the record routes on one node.</summary>
/// <param name="BodyBytesMax">The largest body of a request.</param>
/// <param name="StreamsMax">The most requests that read a range, follow a topic or wait for a job at once.</param>
public sealed record HttpApiLimits(int BodyBytesMax, int StreamsMax);

/// <summary>
/// Serves records, tables and queues under /v1. Like the console, it calls the cluster through the SDK on its caller's behalf, so any node
/// serves any partition, with the ACLs, quotas and audit of the gRPC port. The host rejects foreign origins. Thread-safe.
/// </summary>
public sealed class HttpApiApplication(IConsoleHost host, HttpApiLimits limits, TimeProvider time, ILogger log) : IAsyncDisposable
{
    /// <summary>The client id of all callers, for quotas.</summary>
    public const string ClientId = "logbroker-http";

    private readonly CallerSessions _sessions = new(host, ClientId, time);
    private readonly RecordDecoder _decoder = new(time);
    private readonly RequestBodies _bodies = new(limits.BodyBytesMax);
    private readonly RefusalLog _refusals = new(log, time);
    private readonly SemaphoreSlim _streams = new(limits.StreamsMax);
    private readonly CallsInFlight _inFlight = new();

    /// <summary>Every route as its method and path, with the names of its query parameters.</summary>
    public static IEnumerable<(string Method, string Path, IReadOnlyList<string> Parameters)> Routes =>
        HttpRoutes.All.Select(route => (route.Method, route.Path, route.Parameters));

    /// <summary>Serves a request for any path under /v1.</summary>
    public async Task ServeAsync(HttpContext context)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers.ContentSecurityPolicy = "default-src 'none'; frame-ancestors 'none'";
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        try
        {
            await _inFlight.RunAsync(() => CallAsync(context));
        }
        catch (Exception e)
        {
            if (!context.RequestAborted.IsCancellationRequested)
            {
                await HttpResponses.FailAsync(context, HttpApiException.Of(e, context.Request.Path, log), time);
            }
        }
    }

    /// <summary>Refuses further requests and ends streams. Completes when the requests in flight have finished.</summary>
    public Task DrainAsync() => _inFlight.DrainAsync();

    /// <summary>Ends all sessions and cancels their calls.</summary>
    public ValueTask DisposeAsync()
    {
        _sessions.Dispose();
        return default;
    }

    private async Task CallAsync(HttpContext context)
    {
        using SessionUse use = await _sessions.UseAsync(context);

        // The raw target, because Kestrel's path leaves an escaped slash escaped, and a queue's name may have one.
        string path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        (HttpRoute route, string[] names) = HttpRoutes.Find(context, path);
        route.CheckParameters(context.Request.Query);
        if (route.IsStream && !_streams.Wait(0))
        {
            throw new LogBrokerException(
                ErrorCode.Busy,
                $"this node is at its limit of {limits.StreamsMax} reads, event streams and waits for a job, half of "
                    + "Limits:MaxHttpConnections; close one, or use another node");
        }

        Session session = use.Session;
        using var timeout = new CancellationTokenSource(route.IsStream ? Timeout.InfiniteTimeSpan : route.TimeLimit, time);
        CancellationToken draining = route.IsStream ? _inFlight.Draining : CancellationToken.None;
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, session.Ended, timeout.Token, draining);
        try
        {
            var call = new ApiCall(new Exchange(context), session, _decoder, time, abort.Token) { Host = host };
            await route.Serve(new HttpCall(call, names, _bodies, _refusals));
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException
            && (session.Ended.IsCancellationRequested || draining.IsCancellationRequested))
        {
            BrokerError why = session.User.Revalidate() ?? new BrokerError(ErrorCode.ShuttingDown, "the node is shutting down");
            throw new LogBrokerException(why.Code, why.Message);
        }
        finally
        {
            if (route.IsStream)
            {
                _streams.Release();
            }
        }
    }
}

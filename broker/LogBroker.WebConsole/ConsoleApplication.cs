using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace LogBroker.WebConsole;

/// <summary>
/// The web console: one page with its scripts, and its JSON API. It calls the cluster through the SDK on the authenticated user's
/// behalf, so ACLs, quotas and audit are those of the gRPC port. The host rejects foreign origins. Thread-safe.
/// </summary>
public sealed class ConsoleApplication : IAsyncDisposable
{
    private const string ApiPrefix = "/console/api/";
    private const int CallsMax = 32;
    private const int StreamsMax = 16;

    /// <summary>Only the console's own files run, and no string can become markup or script.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private readonly StaticFiles _files = new();
    private readonly SemaphoreSlim _calls = new(CallsMax);
    private readonly SemaphoreSlim _streams = new(StreamsMax);
    private readonly CallsInFlight _inFlight = new();
    private readonly IConsoleHost _host;
    private readonly SessionStore _sessions;
    private readonly SignInApi _signIn;
    private readonly RecordDecoder _decoder;
    private readonly TimeProvider _time;
    private readonly ILogger _log;

    /// <summary>Creates the console of a node. It connects on the first call.</summary>
    public ConsoleApplication(IConsoleHost host, TimeProvider time, ILogger log)
    {
        _host = host;
        _time = time;
        _log = log;
        _decoder = new RecordDecoder(time);
        _sessions = new SessionStore(host, time);
        _signIn = new SignInApi(host, _sessions);
    }

    /// <summary>Serves a request for / or for any path under /console.</summary>
    public async Task ServeAsync(HttpContext context)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["Referrer-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        string path = context.Request.Path.Value!;
        if (!path.StartsWith(ApiPrefix, StringComparison.Ordinal))
        {
            await _files.ServeAsync(context);
            return;
        }

        var exchange = new Exchange(context);
        try
        {
            await _inFlight.RunAsync(() => CallAsync($"{context.Request.Method} {path[ApiPrefix.Length..]}", exchange));
        }
        catch (Exception e)
        {
            if (!context.RequestAborted.IsCancellationRequested)
            {
                await exchange.FailAsync(ApiErrors.Of(e, path, _log));
            }
        }
    }

    /// <summary>Refuses further calls and ends streams. Completes when the calls in flight have finished.</summary>
    public Task DrainAsync() => _inFlight.DrainAsync();

    /// <summary>Ends all sessions and cancels their calls.</summary>
    public ValueTask DisposeAsync() => _sessions.DisposeAsync();

    private async Task CallAsync(string name, Exchange exchange)
    {
        if (await _signIn.TryServeAsync(name, exchange))
        {
            return;
        }

        Route route = Routes.All.GetValueOrDefault(name) ?? throw new ArgumentException($"the console has no call {ShownValue.Of(name)}");
        using SessionUse use = await _sessions.UseAsync(exchange.Context);
        Session session = use.Session;
        SemaphoreSlim slots = route.IsStream ? _streams : _calls;
        if (!slots.Wait(0))
        {
            throw new LogBrokerException(ErrorCode.Busy, route.IsStream
                ? $"the console of this node is at its limit of {StreamsMax} live views, searches and exports; close one"
                : $"the console of this node is at its limit of {CallsMax} concurrent requests; try again");
        }

        using var timeout = new CancellationTokenSource(route.IsStream ? Timeout.InfiniteTimeSpan : ApiErrors.CallTimeout, _time);
        CancellationToken draining = route.IsStream ? _inFlight.Draining : CancellationToken.None;
        using var abort =
            CancellationTokenSource.CreateLinkedTokenSource(exchange.Context.RequestAborted, session.Ended, timeout.Token, draining);
        try
        {
            await route.Serve(new ApiCall(exchange, session, _decoder, _time, abort.Token) { Host = _host });
        }
        catch (OperationCanceledException) when (session.Ended.IsCancellationRequested || draining.IsCancellationRequested)
        {
            throw new LogBrokerException(ErrorCode.ShuttingDown, "the session has ended, or the node is shutting down");
        }
        finally
        {
            slots.Release();
        }
    }
}

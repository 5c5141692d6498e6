using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Registry;

/// <summary>Confluent's REST API on one node. Thread-safe.</summary>
/// <param name="schemas">The node's schemas.</param>
/// <param name="admit">Authenticates a request, or returns the reason to reject it.</param>
/// <param name="served">Receives each request's route, its duration, and its <c>error_code</c> or null.</param>
/// <param name="log">Receives unexpected failures.</param>
public sealed partial class RestApplication(
    ISchemas schemas, Func<HttpContext, ValueTask<Result<IRegistryCaller>>> admit, Action<string, TimeSpan, int?> served, ILogger log)
{
    /// <summary>The route of a request that was not admitted, or that matches none.</summary>
    private const string NoRoute = "unknown";

    /// <summary>Holds the largest schema, even if JSON escapes most of it.</summary>
    private const int BodyBytesMax = 4 * 1024 * 1024;

    /// <summary>Larger bodies, and those of unknown size, are read by few requests at a time. That bounds their memory.</summary>
    private const int SmallBodyBytes = 64 * 1024;
    private const int LargeBodiesMax = 64;

    private readonly SchemaParser _parser = new();
    private readonly SemaphoreSlim _largeBodies = new(LargeBodiesMax);

    /// <summary>Serves a request.</summary>
    public async Task ServeAsync(HttpContext context)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = BodyBytesMax;
        context.Response.ContentType = RestErrors.MediaType;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        long startedAt = TimeProvider.System.GetTimestamp();
        string routeName = NoRoute;
        int? errorCode = null;
        try
        {
            IRegistryCaller caller = RegistryException.ValueOf(await admit(context));
            string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
            var (route, values) = RestRoutes.Find(context.Request.Method, target);
            routeName = route.Name;
            object response = await CallAsync(context, caller, route.Serve, values);
            await (response is BareText bare
                ? context.Response.WriteAsync(bare.Text, context.RequestAborted)
                : JsonSerializer.SerializeAsync(context.Response.Body, response, RestCall.Json, context.RequestAborted));
        }
        catch (Exception e) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            BrokerError error = ErrorOf(e, context.Request);
            errorCode = RestErrors.CodeOf(error);
            await RestErrors.WriteAsync(context.Response, error);
        }
        finally
        {
            served(routeName, TimeProvider.System.GetElapsedTime(startedAt), errorCode);
        }
    }

    private async Task<object> CallAsync(HttpContext context, IRegistryCaller caller, Func<RestCall, Task<object>> serve, string[] values)
    {
        CancellationToken aborted = context.RequestAborted;
        var call = new RestCall(context, values, new(schemas, _parser, caller, aborted), new(schemas, _parser, caller, aborted), _parser);
        if (!context.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody
            || context.Request.ContentLength <= SmallBodyBytes)
        {
            return await serve(call);
        }

        await _largeBodies.WaitAsync(aborted);
        try
        {
            return await serve(call);
        }
        finally
        {
            _largeBodies.Release();
        }
    }

    private BrokerError ErrorOf(Exception failure, HttpRequest request)
    {
        switch (failure)
        {
            case RegistryException refused:
                return refused.Error;
            case BadHttpRequestException bad:
                return SchemaErrors.WithRestCode(bad.StatusCode, ErrorCode.InvalidArgument, bad.Message);
            case IOException:
                return SchemaErrors.WithRestCode(400, ErrorCode.InvalidArgument, "the connection ended within the request");
            default:
                Failed(log, request.Method, ShownValue.Of(request.Path.Value ?? ""), failure);
                return new BrokerError(ErrorCode.Internal, "the registry failed; see the broker's log");
        }
    }

    [LoggerMessage(1950, LogLevel.Error, "The schema registry's request {Method} {Path} failed")]
    private static partial void Failed(ILogger logger, string method, string path, Exception exception);
}

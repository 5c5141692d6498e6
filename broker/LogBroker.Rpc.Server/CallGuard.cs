using System.Collections.Frozen;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Middleware around Grpc.AspNetCore. Refuses unknown methods and excess calls, runs the rest as a <see cref="ServerCall"/>, and maps
/// cancellations by the server and handler failures to a status.
/// </summary>
internal sealed class CallGuard(
    RequestDelegate next,
    IEnumerable<IMethod> methods,
    GrpcServerOptions options,
    CallRegistry registry,
    DirectListener direct,
    CancellationToken stopping,
    ILogger logger)
{
    private const int UnauthorizedBytesMax = 4096;

    private readonly FrozenSet<string> _services = methods.Select(static method => method.ServiceName).ToFrozenSet();

    public Task InvokeAsync(HttpContext context)
    {
        var request = context.Request;
        if (RefuseHttp(context))
        {
            return Task.CompletedTask;
        }

        if (context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method is not { } method)
        {
            Refuse(context, null, UnknownMethod(request.Path));
            return Task.CompletedTask;
        }

        string? encoding = request.Headers[GrpcProtocol.EncodingHeader];
        if (encoding is not (null or "" or GrpcProtocol.IdentityEncoding))
        {
            context.Response.Headers[GrpcProtocol.AcceptEncodingHeader] = GrpcProtocol.IdentityEncoding;
            Refuse(context, method, new(
                Grpc.Core.StatusCode.Unimplemented, $"grpc-encoding '{Escaped.Truncate(encoding)}' is not supported, only identity."));
            return Task.CompletedTask;
        }

        if (context.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped)
        {
            context.Connection.RemoteIpAddress = mapped.MapToIPv4();
        }

        return RunAsync(context, method);
    }

    private async Task RunAsync(HttpContext context, IMethod method)
    {
        if (options.Admit is { } admit && await admit(context, method) is { } denied)
        {
            context.Response.Headers[GrpcProtocol.StatusDetailsHeader] = denied.ToByteString().ToBase64();
            Refuse(context, method, new((Grpc.Core.StatusCode)denied.Code, denied.Message));
            return;
        }

        using var call = new ServerCall(context, method, options, stopping) { Authorization = context.Features.Get<IAuthorizedCall>() };
        if (options.Admit is not null && call.Authorization is null)
        {
            call.Request.MessageBytesMax = UnauthorizedBytesMax;
        }

        if (registry.TryEnter(call) is { } refusal)
        {
            Refuse(context, method, refusal);
            return;
        }

        var activity = CallTracing.Start(method, context.Request.Headers, context.Connection);
        options.Observer?.CallStarted(method);
        var status = Grpc.Core.Status.DefaultCancelled;
        string? ticket = direct.Issue(context, call);
        try
        {
            await next(context);
            status = await EndAsync(context, call);
        }
        finally
        {
            direct.Revoke(ticket);
            registry.Exit(call);
            CallTracing.End(activity, status);
            options.Observer?.CallEnded(method, status.StatusCode, options.TimeProvider.GetElapsedTime(call.StartedAt));
        }
    }

    /// <summary>
    /// Sets the final status after gRPC has run the handler and caught its exception. Unsent data is sent when the middleware returns.
    /// </summary>
    private async Task<Grpc.Core.Status> EndAsync(HttpContext context, ServerCall call)
    {
        var handlerStatus = context.Features.GetRequiredFeature<IServerCallContextFeature>().ServerCallContext.Status;
        if (call.Response.IsEnded)
        {
            return new(Grpc.Core.StatusCode.DeadlineExceeded, handlerStatus.Detail);
        }

        var failure = handlerStatus.StatusCode is Grpc.Core.StatusCode.Unknown ? handlerStatus.DebugException : null;
        try
        {
            await call.Response.EndAsync();
        }
        catch (Exception e)
        {
            failure = e;
        }

        if (call.Forced is null && failure is null)
        {
            return handlerStatus;
        }

        var status = call.Forced?.Status ?? StatusOf(failure!, context, call);
        WriteStatus(context, status);
        return status;
    }

    private Grpc.Core.Status StatusOf(Exception exception, HttpContext context, ServerCall call)
    {
        if (call.IsAborted)
        {
            return Grpc.Core.Status.DefaultCancelled;
        }

        switch (exception)
        {
            case OperationCanceledException:
                return stopping.IsCancellationRequested ? CallRegistry.StoppingStatus : Grpc.Core.Status.DefaultCancelled;
            case RpcException refusal:
                foreach (var entry in refusal.Trailers)
                {
                    TrailersOf(context).Append(entry.Key, MetadataCoding.Encode(entry));
                }

                return refusal.ToGrpcCoreException().Status;
            default:
                RpcLog.HandlerFailed(logger, call.Method.FullName, exception);
                return new(Grpc.Core.StatusCode.Unknown, "The handler failed; see the server's log.");
        }
    }

    private Grpc.Core.Status UnknownMethod(string path)
    {
        int slash = path.LastIndexOf('/');
        string service = slash > 1 ? path[1..slash] : "";
        return new(Grpc.Core.StatusCode.Unimplemented, _services.Contains(service)
            ? $"Unknown method '{Escaped.Truncate(path.AsSpan(slash + 1))}' of service {service}."
            : $"Unknown service '{Escaped.Truncate(service)}'.");
    }

    private void Refuse(HttpContext context, IMethod? method, Grpc.Core.Status status)
    {
        context.Response.ContentType = GrpcProtocol.ContentType;
        WriteStatus(context, status);
        options.Observer?.CallRefused(method, status.StatusCode);
    }

    /// <summary>Replaces the status that Grpc.AspNetCore has set, which has not been sent yet.</summary>
    private static void WriteStatus(HttpContext context, Grpc.Core.Status status)
    {
        var headers = TrailersOf(context);
        headers[GrpcProtocol.StatusHeader] = status.StatusCode.ToString("D");
        headers[GrpcProtocol.MessageHeader] = PercentCoding.Encode(status.Detail);
    }

    /// <summary>Returns the collection for status and trailers: the headers, unless the response has started.</summary>
    private static IHeaderDictionary TrailersOf(HttpContext context) => context.Response.HasStarted
        ? context.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers
        : context.Response.Headers;

    /// <summary>Refuses non-gRPC requests with an HTTP status, as the protocol requires.</summary>
    private static bool RefuseHttp(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        }
        else if (!GrpcProtocol.IsGrpcContentType(context.Request.ContentType))
        {
            context.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
        }

        return context.Response.StatusCode != StatusCodes.Status200OK;
    }
}

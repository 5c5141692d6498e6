using System.Diagnostics;
using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace LogBroker.Rpc.Server;

/// <summary>
/// One span per call, by OpenTelemetry's gRPC conventions, as a child of the caller's <c>traceparent</c>. Costs nothing without a listener.
/// Stateless and thread-safe.
/// </summary>
internal static class CallTracing
{
    private static readonly ActivitySource Source = new(GrpcServer.ActivitySourceName);

    public static Activity? Start(IMethod method, IHeaderDictionary headers, ConnectionInfo connection)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out var parent);
        string name = $"{method.ServiceName}/{method.Name}";
        // Samplers need these tags when the span starts.
        var tags = new TagList { { "rpc.system.name", "grpc" }, { "rpc.method", name } };
        if (TextOf(connection.LocalIpAddress) is { } server)
        {
            tags.Add("server.address", server);
            tags.Add("server.port", connection.LocalPort);
        }

        var activity = Source.StartActivity(ActivityKind.Server, parent, tags, name: name);
        if (activity is not null && TextOf(connection.RemoteIpAddress) is { } client)
        {
            activity.SetTag("client.address", client);
            activity.SetTag("client.port", connection.RemotePort);
            activity.SetTag("network.peer.address", client);
            activity.SetTag("network.peer.port", connection.RemotePort);
        }

        return activity;
    }

    public static void End(Activity? activity, Grpc.Core.Status status)
    {
        if (activity is null)
        {
            return;
        }

        string code = StatusNames.Of(status.StatusCode);
        activity.SetTag("rpc.response.status_code", code);
        if (IsServerError(status.StatusCode))
        {
            activity.SetTag("error.type", code);
            activity.SetStatus(ActivityStatusCode.Error, status.Detail);
        }

        activity.Dispose();
    }

    private static string? TextOf(IPAddress? address) =>
        (address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)?.ToString();

    // Source: OpenTelemetry semantic conventions for gRPC, "rpc.response.status_code" of server spans.
    private static bool IsServerError(Grpc.Core.StatusCode code) => code
        is Grpc.Core.StatusCode.Unknown or Grpc.Core.StatusCode.DeadlineExceeded or Grpc.Core.StatusCode.Unimplemented
        or Grpc.Core.StatusCode.Internal or Grpc.Core.StatusCode.Unavailable or Grpc.Core.StatusCode.DataLoss;
}

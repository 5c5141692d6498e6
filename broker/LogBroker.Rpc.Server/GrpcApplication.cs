using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Runs the middleware pipeline for each HTTP/2 stream, without the overhead of a host. A pooled stream reuses its HttpContext, as in a
/// host. No service is scoped, so calls get no dependency injection scope.
/// </summary>
internal sealed class GrpcApplication(RequestDelegate pipeline, IServiceProvider services, ILogger logger) : IHttpApplication<HttpContext>
{
    public HttpContext CreateContext(IFeatureCollection contextFeatures)
    {
        if (KestrelFlagWorkaround.ClearStaleFlag(contextFeatures))
        {
            RpcLog.StreamReleased(logger);
        }

        var stream = contextFeatures as IHostContextContainer<HttpContext>;
        if (stream?.HostContext is DefaultHttpContext context)
        {
            context.Initialize(contextFeatures);
        }
        else
        {
            context = new DefaultHttpContext(contextFeatures);
            if (stream is not null)
            {
                stream.HostContext = context;
            }
        }

        context.RequestServices = services;
        return context;
    }

    public Task ProcessRequestAsync(HttpContext context) => pipeline(context);

    public void DisposeContext(HttpContext context, Exception? exception) => ((DefaultHttpContext)context).Uninitialize();
}

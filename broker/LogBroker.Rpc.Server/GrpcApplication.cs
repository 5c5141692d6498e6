using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>
/// What Kestrel runs for each HTTP/2 stream: the pipeline of middleware, without what a host puts around it. A stream that serves one call
/// after the other keeps its context, as in a host. Nothing that is offered has a scope of its own, so none is made for a call.
/// </summary>
internal sealed class GrpcApplication(RequestDelegate pipeline, IServiceProvider services, ILogger logger) : IHttpApplication<HttpContext>
{
    public HttpContext CreateContext(IFeatureCollection contextFeatures)
    {
        if (PooledOutput.Release(contextFeatures))
        {
            Log.StreamReleased(logger);
        }

        var stream = contextFeatures as IHostContextContainer<HttpContext>;
        if (stream?.HostContext is DefaultHttpContext kept)
        {
            kept.Initialize(contextFeatures);
        }
        else
        {
            kept = new DefaultHttpContext(contextFeatures);
            if (stream is not null)
            {
                stream.HostContext = kept;
            }
        }

        kept.RequestServices = services;
        return kept;
    }

    public Task ProcessRequestAsync(HttpContext context) => pipeline(context);

    public void DisposeContext(HttpContext context, Exception? exception) => ((DefaultHttpContext)context).Uninitialize();
}

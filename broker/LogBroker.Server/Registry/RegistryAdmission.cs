using System.Net;
using System.Runtime.CompilerServices;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Registry;
using LogBroker.Server.Configuration;
using LogBroker.Server.Http;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Registry;

/// <summary>Authenticates requests to the schema registry's REST API, and rejects those of web pages. Thread-safe.</summary>
internal sealed class RegistryAdmission(BrokerOptions options)
{
    private readonly bool _isLoopback = options.RegistryEndPoints.All(at => IPAddress.IsLoopback(at.Address));

    /// <summary>Loads the REST API. Not inlined, because compiling the caller would then load the registry's assembly.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static RequestDelegate Start(BrokerOptions options, ISchemas schemas, RegistryMetrics metrics, ILogger log) =>
        new RestApplication(schemas, new RegistryAdmission(options).AdmitAsync, metrics.Served, log).ServeAsync;

    private async ValueTask<Result<IRegistryCaller>> AdmitAsync(HttpContext context)
    {
        if (RefusalOf(context.Request) is { } refusal)
        {
            return new BrokerError(ErrorCode.NotAuthorized, refusal);
        }

        Result<Caller> caller = await HeaderAuth.CallerOfAsync(context.Features);
        return caller.IsOk ? new RegistryCaller(caller.Value) : caller.Error;
    }

    /// <summary>
    /// Clients reach a registry under names that the node cannot know, such as that of a Kubernetes service. So the host is checked only
    /// where DNS rebinding would give a page access: without authentication, on loopback or from a browser.
    /// </summary>
    private string? RefusalOf(HttpRequest request)
    {
        if (request.Headers.Origin.Count > 0 || request.Headers["Sec-Fetch-Site"].ToString() is not ("" or "none"))
        {
            return "the schema registry rejects requests from web pages";
        }

        string host = new HostString(request.Headers.Host.ToString()).Host.TrimEnd('.');
        bool isExposed = options.Security.DefaultListener.Security.AllowsAnonymous
            && (_isLoopback || request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal));
        return !isExposed || HttpPort.IsKnownHost(options, host) ? null
            : $"the schema registry is not served under the host name {ShownValue.Of(host)}; if that name is this node's, "
                + $"add it to {ConsoleKeys.AllowedHosts.Name}";
    }
}

using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using LogBroker.Server.Listeners;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Server.GrpcApi;

/// <summary>The caller of a gRPC call and its authorized request. Both are rechecked while the call runs. Thread-safe.</summary>
public sealed class AuthorizedCall(Caller caller, string clientId) : IAuthorizedCall
{
    /// <summary>Health probes need no authentication.</summary>
    private const string HealthCheckMethod = "/grpc.health.v1.Health/Check";

    private volatile Allowed? _allowed;

    internal Caller Caller => caller;

    internal string ClientId => clientId;

    /// <summary>The addresses of the nodes for this caller.</summary>
    internal GrpcAddresses Addresses { get; init; }

    internal Throttle Throttle => caller.ThrottleOf(clientId);

    /// <summary>Counts the batches that the call writes and reads.</summary>
    internal ClientTraffic Traffic { get; } = caller.Connection.Traffic.Of(caller.Identity.User, clientId);

    public bool MayConnectDirectly => !caller.Connection.HasConnectionQuota(caller.Identity.User, clientId);

    /// <summary>Returns the authorization of a running call.</summary>
    internal static AuthorizedCall Of(ServerCallContext context) =>
        (AuthorizedCall)context.GetHttpContext().Features.GetRequiredFeature<IAuthorizedCall>();

    /// <summary>Authenticates a call before any of its messages is read. Returns the error status, or null.</summary>
    public static async ValueTask<Google.Rpc.Status?> AdmitAsync(HttpContext context, IMethod method, IBroker broker)
    {
        if (method.FullName == HealthCheckMethod)
        {
            return null;
        }

        Result<Caller> caller = await HeaderAuth.CallerOfAsync(context.Features);
        if (!caller.IsOk)
        {
            return caller.Error.Code == ErrorCode.Busy ? Unavailable(caller.Error.Message) : ErrorMap.ToStatus(caller.Error);
        }

        string clientId = Uri.UnescapeDataString(context.Request.Headers[AccessMessages.ClientIdHeader].ToString());
        // An HTTP caller's own connection counts, and not those that a node keeps open on its behalf.
        if (caller.Value.Identity.ForwardedFor is null
            && await caller.Value.Connection.ApplyClientQuotasAsync(caller.Value, clientId) is { } tooMany)
        {
            return Unavailable(tooMany);
        }

        var call = new AuthorizedCall(caller.Value, clientId) { Addresses = new(broker, caller.Value.Connection.Listener) };
        context.Features.Set<IAuthorizedCall>(call);
        if (call.Traffic.Software.Length == 0)
        {
            call.Traffic.SetUserAgent(context.Request.Headers.UserAgent.ToString());
        }

        if (call.Throttle.IsOverQuota(QuotaKeys.RequestPercentage))
        {
            await call.Throttle.WaitAsync(QuotaKeys.RequestPercentage, context.RequestAborted);
        }

        return null;
    }

    /// <summary>Authorizes a request. Returns the denial, or null.</summary>
    internal BrokerError? Check(object request)
    {
        AccessRules rules = caller.Connection.Authenticator.State.Rules;
        BrokerError? denied = CallPermissions.Check(caller, request);
        _allowed = denied is null ? new Allowed(request) { Rules = rules } : null;
        return denied;
    }

    public string? Recheck() => caller.Revalidate() ?? CheckAgain()?.Message;

    /// <summary>Ends the call now if the next <see cref="Recheck"/> would. Streams call it before they send records.</summary>
    internal void RequireValid()
    {
        if (Recheck() is { } why)
        {
            throw Unavailable(why).ToException();
        }
    }

    private static Google.Rpc.Status Unavailable(string why) => new() { Code = (int)StatusCode.Unavailable, Message = why };

    /// <summary>Checks the last request that was allowed, if the ACLs have changed since.</summary>
    private BrokerError? CheckAgain()
    {
        AccessRules rules = caller.Connection.Authenticator.State.Rules;
        if (_allowed is not { } allowed || allowed.Rules == rules)
        {
            return null;
        }

        BrokerError? denied = CallPermissions.Check(caller, allowed.Request);
        if (denied is null)
        {
            allowed.Rules = rules;
        }

        return denied;
    }

    /// <summary>A request, and the ACLs that last allowed it.</summary>
    private sealed record Allowed(object Request)
    {
        public required AccessRules Rules { get; set; }
    }
}

/// <summary>Gives services the caller of their call, and a way to refuse it.</summary>
internal static class AuthorizedCalls
{
    extension(ServerCallContext context)
    {
        /// <summary>The authenticated caller.</summary>
        public Caller Caller => AuthorizedCall.Of(context).Caller;

        /// <summary>The addresses of the nodes for the caller.</summary>
        public GrpcAddresses Addresses => AuthorizedCall.Of(context).Addresses;

        /// <summary>Makes changes on the caller's behalf.</summary>
        public AuditedChanges ChangesOf(IBroker broker) => new(broker, context.Caller, context.CancellationToken);

        /// <summary>Fails the call by setting its status and returning an empty response, which avoids an exception.</summary>
        public T Refuse<T>(BrokerError error)
            where T : new()
        {
            context.Refuse(error);
            return new T();
        }

        /// <summary>Ends a stream with an error, when its handler returns.</summary>
        public void Refuse(BrokerError error) => context.SetStatus(context.Addresses.ToStatus(error));
    }
}

using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Server;

/// <summary>Who makes a gRPC call, and the request that they were allowed. Both are looked at again while it runs. Thread-safe.</summary>
internal sealed class CallPass(Caller caller, string clientId) : ICallPass
{
    /// <summary>Probes have no identity.</summary>
    private const string Probe = "/grpc.health.v1.Health/Check";

    private volatile Allowed? _allowed;

    public Caller Caller => caller;

    /// <summary>The addresses of the nodes for this caller.</summary>
    public GrpcAddresses Addresses { get; init; }

    public Throttle Throttle => caller.ThrottleOf(clientId);

    /// <inheritdoc/>
    public bool MayConnectDirectly => !caller.Visit.HasConnectionQuota(caller.Identity.User, clientId);

    /// <summary>The pass of a call that runs.</summary>
    public static CallPass Of(ServerCallContext context) => (CallPass)context.GetHttpContext().Features.GetRequiredFeature<ICallPass>();

    /// <summary>Gives a call its pass before any of its messages is read. Null, or the refusal.</summary>
    public static async ValueTask<Google.Rpc.Status?> AdmitAsync(HttpContext context, IMethod method, IBroker broker)
    {
        if (method.FullName == Probe)
        {
            return null;
        }

        Result<Caller> caller = await HeaderSignIn.CallerOfAsync(context.Features);
        if (!caller.IsOk)
        {
            return caller.Error.Code == ErrorCode.Busy ? Unavailable(caller.Error.Message) : ErrorMap.ToStatus(caller.Error);
        }

        string clientId = Uri.UnescapeDataString(context.Request.Headers[AccessMessages.ClientIdHeader].ToString());
        if (await caller.Value.Visit.CountClientAsync(caller.Value, clientId) is { } tooMany)
        {
            return Unavailable(tooMany);
        }

        var pass = new CallPass(caller.Value, clientId) { Addresses = new(broker, caller.Value.Visit.Listener) };
        context.Features.Set<ICallPass>(pass);
        if (pass.Throttle.Owes(QuotaKeys.RequestPercentage))
        {
            await pass.Throttle.WaitAsync(QuotaKeys.RequestPercentage, context.RequestAborted);
        }

        return null;
    }

    /// <summary>Null when the caller has the rights that a request needs, else the refusal.</summary>
    public BrokerError? Check(object request)
    {
        AccessRules rules = caller.Visit.Gate.State.Rules;
        BrokerError? denied = CallRights.Check(caller, request);
        _allowed = denied is null ? new Allowed(request) { Rules = rules } : null;
        return denied;
    }

    /// <inheritdoc/>
    public string? Review() => caller.Review() ?? CheckAgain()?.Message;

    /// <summary>Ends the call now if the next <see cref="Review"/> would. For streams, before they send records.</summary>
    public void RequireValid()
    {
        if (Review() is { } why)
        {
            throw Unavailable(why).ToException();
        }
    }

    private static Google.Rpc.Status Unavailable(string why) => new() { Code = (int)StatusCode.Unavailable, Message = why };

    /// <summary>Checks the last request that was allowed, if the ACLs have changed since.</summary>
    private BrokerError? CheckAgain()
    {
        AccessRules rules = caller.Visit.Gate.State.Rules;
        if (_allowed is not { } allowed || allowed.Rules == rules)
        {
            return null;
        }

        BrokerError? denied = CallRights.Check(caller, allowed.Request);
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

/// <summary>What services ask of the pass of their call.</summary>
internal static class CallPasses
{
    extension(ServerCallContext context)
    {
        /// <summary>Who makes the call.</summary>
        public Caller Caller => CallPass.Of(context).Caller;

        /// <summary>The addresses of the nodes for the caller.</summary>
        public GrpcAddresses Addresses => CallPass.Of(context).Addresses;

        /// <summary>Makes changes in the caller's name.</summary>
        public AuditedChanges ChangesOf(IBroker broker) => new(broker, context.Caller, context.CancellationToken);
    }
}

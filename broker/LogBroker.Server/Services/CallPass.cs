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

    private volatile object? _request;
    private volatile AccessRules? _checkedWith;

    public Caller Caller => caller;

    public Throttle Throttle => caller.ThrottleOf(clientId);

    /// <summary>The pass of a call that runs.</summary>
    public static CallPass Of(ServerCallContext context) => (CallPass)context.GetHttpContext().Features.GetRequiredFeature<ICallPass>();

    /// <summary>Gives a call its pass before any of its messages is read. Null, or the refusal.</summary>
    public static async ValueTask<Google.Rpc.Status?> AdmitAsync(HttpContext context, IMethod method)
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

        var pass = new CallPass(caller.Value, clientId);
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
        _checkedWith = caller.Visit.Gate.State.Rules;
        _request = request;
        return CallRights.Check(caller, request);
    }

    /// <inheritdoc/>
    public string? Review() =>
        caller.Review() ?? (_request is { } request && _checkedWith != caller.Visit.Gate.State.Rules ? Check(request)?.Message : null);

    private static Google.Rpc.Status Unavailable(string why) => new() { Code = (int)StatusCode.Unavailable, Message = why };
}

/// <summary>What services ask of the pass of their call.</summary>
internal static class CallPasses
{
    extension(ServerCallContext context)
    {
        /// <summary>Who makes the call.</summary>
        public Caller Caller => CallPass.Of(context).Caller;

        /// <summary>Makes changes in the caller's name.</summary>
        public AuditedChanges ChangesOf(IBroker broker) => new(broker, context.Caller, context.CancellationToken);
    }
}

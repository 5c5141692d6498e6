using System.Security.Cryptography;
using System.Text;
using LogBroker.HttpApi;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Server.Http;

/// <summary>A caller of the console or of the record routes, with the <c>authorization</c> header that it sent. Thread-safe.</summary>
internal sealed class HttpUser(Caller caller, string header) : IConsoleUser
{
    private readonly Authenticator _auth = caller.Connection.Authenticator;

    public string Name => caller.Identity.User;

    public string Key => _auth.Options.Authenticates
        ? $"{caller.Host} {caller.Identity.Method} {Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(header)))} {Name}"
        : "";

    public IUserAccess Access => new UserAccess(caller);

    private bool HasHostAcl => !caller.IsUnrestricted && _auth.State.Rules.Of(caller.Principals).Any(rule => rule.Host != AccessRule.Any);

    public BrokerError? Revalidate() => caller.Revalidate() is { } why ? new BrokerError(ErrorCode.Unauthenticated, why) : null;

    public bool MayCallFrom(HttpContext request) =>
        request.Features.GetRequiredFeature<ClientConnection>().Host.Equals(caller.Host) || !HasHostAcl;

    public IForwardedCaller? Forward() => _auth.Options.Authenticates ? new Forwarded(_auth.Tickets, _auth.Tickets.Issue(caller)) : null;

    private sealed class Forwarded(CallerTickets tickets, string ticket) : IForwardedCaller
    {
        public string Authorization => ticket;

        public void Dispose() => tickets.Revoke(ticket);
    }
}

using System.Net;
using LogBroker.HttpApi;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Http;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The credentials that a node forwards for an HTTP caller.</summary>
public sealed class CallerTicketTests : IDisposable
{
    private static readonly IPAddress CallerAddress = IPAddress.Parse("127.0.0.2");

    private readonly TestDirectory _directory = new();
    private readonly Authenticator _auth;

    public CallerTicketTests()
    {
        var options = new SecurityOptions { Methods = [Identity.ByCertificate], DataDirectory = _directory.Path };
        _auth = new Authenticator(options, TimeProvider.System, NullLoggerFactory.Instance);
        _auth.Open(new NoRules());
    }

    public void Dispose()
    {
        _auth.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_ticket_identifies_its_caller_until_the_session_ends()
    {
        var identity = new Identity("shop", Identity.ByToken) { ExpiresAt = DateTimeOffset.MaxValue };
        string ticket;
        using (IForwardedCaller forwarded = Forward(identity))
        {
            ticket = forwarded.Authorization;
            Assert.Equal(identity with { ForwardedFor = CallerAddress }, (await _auth.Tickets.CheckAsync(ticket, default)).Identity);
        }

        Assert.Null((await _auth.Tickets.CheckAsync(ticket, default)).Identity);
        using IForwardedCaller expired = Forward(identity with { ExpiresAt = DateTimeOffset.UnixEpoch });
        Assert.Null((await _auth.Tickets.CheckAsync(expired.Authorization, default)).Identity);
    }

    private IForwardedCaller Forward(Identity identity) =>
        new HttpUser(new Caller(new ClientConnection(_auth, ListenerKind.Http, CallerAddress), identity), "Bearer own").Forward()!;

    private sealed class NoRules : IAccess
    {
        public bool IsKnown => true;

        public AccessState State => AccessState.Empty;

        public Task<Result<AccessChange[]>> Change(Func<AccessState, IEnumerable<AccessChange>> plan, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}

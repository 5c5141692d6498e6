using System.Net;
using LogBroker.HttpApi;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Http;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The credentials that a node forwards for an HTTP caller, also during a rolling upgrade.</summary>
public sealed class CallerTicketTests : IDisposable
{
    private static readonly IPAddress CallerAddress = IPAddress.Parse("127.0.0.2");

    private readonly TestDirectory _directory = new();
    private readonly Members _members = new();
    private readonly Authenticator _auth;

    public CallerTicketTests()
    {
        var options = new SecurityOptions { Methods = [Identity.ByCertificate], DataDirectory = _directory.Path };
        _auth = new Authenticator(options, TimeProvider.System, NullLoggerFactory.Instance);
        _auth.Open(_members);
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

    [Theory]
    [InlineData("shop", Identity.ByToken, "Bearer own")]
    [InlineData("shop", Identity.ByCertificate, "Ticket ")]
    [InlineData("roamer", Identity.ByToken, "Ticket ")]
    public void Older_nodes_get_the_callers_own_header_only_if_it_authenticates_the_same_way(string user, string method, string sent)
    {
        using IForwardedCaller forwarded = Forward(new Identity(user, method));
        _members.HasOlder = true;
        Assert.StartsWith(sent, forwarded.Authorization);
        _members.HasOlder = false;
        Assert.StartsWith("Ticket ", forwarded.Authorization);
    }

    private IForwardedCaller Forward(Identity identity) =>
        new HttpUser(new Caller(new ClientConnection(_auth, ListenerKind.Http, CallerAddress), identity), "Bearer own").Forward()!;

    private sealed class Members : IAccess
    {
        public bool HasOlder { get; set; }

        public bool IsKnown => true;

        public AccessState State { get; } = AccessState.Empty.With(
            [new AccessChange.OfRule(new("User:roamer", AccessOperation.Read, AccessResource.Topic, "t") { Host = "127.0.0.2" }, true)]);

        public bool HasMemberWithout(ClusterFeature feature) => HasOlder && feature == ClusterFeature.CallerTickets;

        public Task<Result<AccessChange[]>> Change(Func<AccessState, IEnumerable<AccessChange>> plan, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}

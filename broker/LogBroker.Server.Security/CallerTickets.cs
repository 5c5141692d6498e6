using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Security;

/// <summary>
/// Lets a node call the gRPC listeners on behalf of an HTTP caller. A ticket is <c>Ticket NODE SECRET</c>, with a random secret. The node
/// that receives one looks the caller up at the node that issued it, over the peer link and once for each connection. So a ticket is as
/// trustworthy as the peers are, and needs no key and no common clock. Only its hash travels between peers. Thread-safe.
/// </summary>
public sealed class CallerTickets(Func<AccessState> state)
{
    internal const string Scheme = "Ticket ";

    /// <summary>A lookup is this byte and the hash. The response is the caller as lines of text, or empty for an unknown ticket.</summary>
    private const byte FirstByte = 0xFF;

    /// <summary>In place of a SCRAM mechanism, this word and the token's groups, separated by tabs.</summary>
    private const string GroupsWord = "groups";

    /// <summary>Anyone can send a made-up ticket, and must not use up the requests that a node accepts from its peers.</summary>
    private const int LookupsMax = 4;

    private static readonly AuthResult Unknown = AuthResult.Failed("the forwarded caller is no longer authenticated");

    private readonly ConcurrentDictionary<string, Caller> _callers = [];
    private readonly SemaphoreSlim _lookups = new(LookupsMax);
    private NodeId _self;
    private INodeCalls? _peers;

    /// <summary>Called before the node serves gRPC.</summary>
    internal void Open(NodeId self, INodeCalls peers)
    {
        _self = self;
        _peers = peers;
        peers.SetHandler(FirstByte, (request, _) => Task.FromResult(Describe(request.Span[1..])));
    }

    /// <summary>Returns an <c>authorization</c> header that stands for a caller until it is revoked.</summary>
    public string Issue(Caller caller)
    {
        string ticket = $"{Scheme}{_self.Value} {RandomNumberGenerator.GetHexString(64)}";
        _callers[Convert.ToHexString(HashOf(ticket))] = caller;
        return ticket;
    }

    public void Revoke(string ticket) => _callers.TryRemove(Convert.ToHexString(HashOf(ticket)), out _);

    internal async Task<AuthResult> CheckAsync(string ticket, CancellationToken cancellation)
    {
        if (ticket.Split(' ') is not [_, var node, _]
            || !int.TryParse(node, NumberStyles.None, CultureInfo.InvariantCulture, out int issuer))
        {
            return Unknown;
        }

        if (issuer == _self.Value)
        {
            return Read(Describe(HashOf(ticket)));
        }

        await _lookups.WaitAsync(cancellation);
        try
        {
            byte[] request = [FirstByte, .. HashOf(ticket)];
            Result<ReadOnlyMemory<byte>> response = await _peers!.Forward(new NodeId(issuer), request, cancellation);
            return response.IsOk
                ? Read(response.Value)
                : AuthResult.Failed($"node {issuer}, which forwards the caller, is unreachable") with { IsRetriable = true };
        }
        finally
        {
            _lookups.Release();
        }
    }

    private static byte[] HashOf(string ticket) => SHA256.HashData(Encoding.UTF8.GetBytes(ticket));

    private ReadOnlyMemory<byte> Describe(ReadOnlySpan<byte> hash)
    {
        if (!_callers.TryGetValue(Convert.ToHexString(hash), out Caller? caller) || caller.InvalidReason is not null)
        {
            return ReadOnlyMemory<byte>.Empty;
        }

        Identity identity = caller.Identity;
        string expiresAt = identity.ExpiresAt?.ToString("O", CultureInfo.InvariantCulture) ?? "";
        string mechanism = identity.Groups is { } groups
            ? string.Join('\t', groups.Prepend(GroupsWord))
            : identity.Password?.Mechanism.Name ?? "";
        return Encoding.UTF8.GetBytes($"{identity.Method}\n{caller.Host}\n{expiresAt}\n{mechanism}\n{identity.User}");
    }

    /// <summary>The identity keeps its expiry and its tie to the password, so that its streams end as those of a gRPC client do.</summary>
    private AuthResult Read(ReadOnlyMemory<byte> description)
    {
        if (Encoding.UTF8.GetString(description.Span).Split('\n', 5) is not [var method, var host, var expiresAt, var mechanism, var user])
        {
            return Unknown;
        }

        var identity = new Identity(user, method)
        {
            ForwardedFor = IPAddress.Parse(host),
            Groups = mechanism.Split('\t') is [GroupsWord, .. var groups] ? groups : null,
            ExpiresAt = expiresAt.Length == 0 ? null : DateTimeOffset.Parse(expiresAt, CultureInfo.InvariantCulture),
        };
        if (ScramMechanism.All.FirstOrDefault(known => known.Name == mechanism) is not { } scram)
        {
            return new AuthResult(identity, "");
        }

        // Without the credential, this node's metadata is older or newer than the issuer's. A retry finds out which.
        return state().Credentials.GetValueOrDefault((user, scram)) is { } credential
            ? new AuthResult(identity with { Password = (scram, credential) }, "")
            : ClientConnection.NotReady;
    }
}

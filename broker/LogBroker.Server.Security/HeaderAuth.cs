using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Server.Security;

/// <summary>An <c>authorization</c> header, or "" for none, and the caller that it authenticated. Immutable.</summary>
internal sealed class AcceptedHeader(string header, Caller caller)
{
    /// <summary>
    /// Returns the cached caller if the header is the same and the caller still valid. The header must be compared, because different
    /// clients share a connection behind a proxy.
    /// </summary>
    public Caller? CallerOf(string other) =>
        CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(header.AsSpan()), MemoryMarshal.AsBytes(other.AsSpan()))
        && caller.InvalidReason is null ? caller : null;
}

/// <summary>Authenticates a gRPC call or HTTP request by its <c>authorization</c> header, else by the connection's certificate.</summary>
public static class HeaderAuth
{
    /// <summary>The caller, or the error of <see cref="ClientConnection.Admit"/>.</summary>
    public static ValueTask<Result<Caller>> CallerOfAsync(IFeatureCollection request)
    {
        ClientConnection connection = request.GetRequiredFeature<ClientConnection>();
        string header = connection.Authenticator.Options.Authenticates
            ? request.GetRequiredFeature<IHttpRequestFeature>().Headers.Authorization.ToString()
            : "";
        return connection.LastAcceptedHeader?.CallerOf(header) is { } known ? new(known) : AuthenticateAsync(request, connection, header);
    }

    /// <summary>Verifies a header without the cache. The console builds one from its sign-in form.</summary>
    public static async ValueTask<Result<Caller>> AuthenticateAsync(IFeatureCollection request, ClientConnection connection, string header)
    {
        CancellationToken aborted = request.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
        AuthResult result = header.Length == 0
            ? connection.Authenticate(request.Get<TlsPeer>()) : await CheckAsync(header, connection, aborted);
        Result<Caller> caller = connection.Admit(result);
        if (caller.IsOk)
        {
            connection.LastAcceptedHeader = new AcceptedHeader(header, caller.Value);
        }

        return caller;
    }

    private static async Task<AuthResult> CheckAsync(string header, ClientConnection connection, CancellationToken cancellation)
    {
        if (connection.Kind == ListenerKind.Grpc && header.StartsWith(CallerTickets.Scheme, StringComparison.Ordinal))
        {
            return await connection.Authenticator.Tickets.CheckAsync(header, cancellation);
        }

        if (connection.Listener is { Security.UsesSasl: false } listener)
        {
            return AuthResult.Failed($"the listener {listener.Name} uses {listener.Security.Name}, which accepts no password and no token");
        }

        string[] words = header.Split(' ', 2, StringSplitOptions.TrimEntries);
        switch (words[0].ToUpperInvariant(), words[^1], connection.Authenticator)
        {
            case ("BEARER", var token, { Tokens: { } tokens }):
                return await tokens.CheckAsync(token, cancellation);
            case ("BASIC", _, { Passwords: not null, IsStateKnown: false }):
                return ClientConnection.NotReady;
            case ("BASIC", var pair, { Passwords: { } passwords }):
                return Base64.IsValid(pair)
                    && Encoding.UTF8.GetString(Convert.FromBase64String(pair)).Split(':', 2) is [var user, var password]
                    ? await passwords.CheckAsync(user, password, connection.Host, cancellation)
                    : AuthResult.Failed("the authorization header must be Basic and USER:PASSWORD in Base64");
            default:
                return AuthResult.Failed(
                    "the authorization header is neither a password (Basic) nor a token (Bearer) that this node accepts; "
                    + $"it accepts: {connection.Methods}");
        }
    }
}

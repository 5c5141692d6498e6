using LogBroker.Metadata;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The server's side of one SASL mechanism, for one attempt.</summary>
internal abstract class SaslExchange(string mechanism)
{
    /// <summary>The mechanism's name.</summary>
    public string Mechanism => mechanism;

    /// <summary>One exchange for each mechanism that the node supports.</summary>
    public static IEnumerable<SaslExchange> OfferedTo(ClientConnection connection)
    {
        if (connection.Authenticator.Passwords is { } passwords)
        {
            foreach (ScramMechanism scram in ScramMechanism.All)
            {
                yield return new ScramExchange(scram, passwords, connection.Host);
            }

            yield return new Plain(passwords, connection);
        }

        if (connection.Authenticator.Tokens is { } tokens)
        {
            yield return new Bearer(tokens, connection);
        }
    }

    /// <summary>Returns the response to a client message, and the authentication result after the last one.</summary>
    public abstract Task<(string Answer, AuthResult? Proof)> StepAsync(string message, CancellationToken cancellation);

    /// <summary>Fails the exchange on a malformed message. The message may hold a secret, so it is not shown.</summary>
    protected (string, AuthResult?) Malformed(string expected) => ("", AuthResult.Failed($"the {mechanism} message must be {expected}"));

    /// <summary>True unless the client asks to act as another user (<c>a=</c> of RFC 5801).</summary>
    protected static bool ActsAs(string authorization, string user) => authorization.Length == 0 || Unescape(authorization) == "a=" + user;

    /// <summary>Reverses the name escaping of RFC 5801.</summary>
    protected static string Unescape(string name) =>
        name.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);

    /// <summary>RFC 4616.</summary>
    private sealed class Plain(Passwords passwords, ClientConnection connection) : SaslExchange("PLAIN")
    {
        public override async Task<(string, AuthResult?)> StepAsync(string message, CancellationToken cancellation) =>
            message.Split('\0') is [var authzId, var user, var password] && (authzId.Length == 0 || authzId == user)
                ? ("", await passwords.CheckAsync(user, password, connection.Host, cancellation))
                : Malformed("NUL, the user, NUL and the password, for no other user");
    }

    /// <summary>RFC 7628. A bad token is answered with a status first, which the client acknowledges.</summary>
    private sealed class Bearer(Tokens tokens, ClientConnection connection) : SaslExchange("OAUTHBEARER")
    {
        private const string TokenKey = "auth=Bearer ";

        private AuthResult? _failure;

        public override async Task<(string, AuthResult?)> StepAsync(string message, CancellationToken cancellation)
        {
            if (_failure is not null)
            {
                return ("", _failure);
            }

            string[] parts = message.Split('\u0001');
            if (parts[0].Split(',') is not ["n" or "y", var authzId, ""]
                || Array.Find(parts, part => part.StartsWith(TokenKey, StringComparison.OrdinalIgnoreCase)) is not { } token)
            {
                return Malformed("n,, and auth=Bearer with the token");
            }

            AuthResult result = await tokens.CheckAsync(token[TokenKey.Length..].Trim(), cancellation);
            if (result.Identity is not null || result.IsRetriable)
            {
                return result.Identity is { } identity && !ActsAs(authzId, identity.User)
                    ? Malformed("for the token's user") : ("", result);
            }

            // Some clients hang up instead of acknowledging.
            connection.Authenticator.Audit.Refused(connection, result.Problem);
            _failure = result;
            return ("""{"status":"invalid_token"}""", null);
        }
    }
}

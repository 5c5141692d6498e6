using System.Net;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>An authenticated identity. The same name is the same principal, by any method and on any listener. Immutable.</summary>
/// <param name="User">The name.</param>
/// <param name="Method">The authentication method.</param>
public sealed record Identity(string User, string Method)
{
    public const string ByCertificate = "certificate";
    public const string ByPassword = "password";
    public const string ByToken = "token";
    public const string NoMethod = "none";

    /// <summary>Every client of a node without authentication.</summary>
    public static Identity Anonymous { get; } = new("ANONYMOUS", NoMethod);

    /// <summary>
    /// A caller without credentials on a node that checks ACLs. Its method differs from that of <see cref="Anonymous"/>, so that a node
    /// which checks no ACLs rejects requests forwarded on this caller's behalf.
    /// </summary>
    public static Identity Unauthenticated { get; } = new(Anonymous.User, "anonymous");

    /// <summary>The name as ACLs spell it.</summary>
    public string Principal { get; } = AccessRule.UserPrefix + User;

    /// <summary>The address of the HTTP caller on whose behalf a node calls; null for a client that calls for itself.</summary>
    public IPAddress? ForwardedFor { get; init; }

    /// <summary>The groups that the token lists. Null without a token, and if its node has no <c>Auth:TokenGroupsClaim</c>.</summary>
    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>When the token expires, or null.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The credential that the password has matched, or null. The identity is valid only while it exists.</summary>
    public (ScramMechanism Mechanism, ScramCredential Credential)? Password { get; init; }
}

/// <summary>The result of an authentication attempt. Immutable.</summary>
/// <param name="Identity">The identity, or null on failure.</param>
/// <param name="Problem">The error message for the client on failure.</param>
public sealed record AuthResult(Identity? Identity, string Problem)
{
    /// <summary>The detailed cause for the broker's log, if the client must not learn it.</summary>
    public string? Cause { get; init; }

    /// <summary>True when the node cannot decide now, and the client should try again.</summary>
    public bool IsRetriable { get; init; }

    /// <summary>Success, unless the user name is invalid.</summary>
    internal static AuthResult Of(Identity identity) =>
        AccessChecks.ProblemOfUser(identity.User) is { } problem ? Failed(problem) : new AuthResult(identity, "");

    public static AuthResult Failed(string problem) => new(null, problem);
}

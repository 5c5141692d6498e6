using LogBroker.Cluster;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Who somebody has proven to be. The same name is the same principal, by any method and at any door. Immutable.</summary>
/// <param name="User">The name.</param>
/// <param name="Method">How it was proven.</param>
internal sealed record Identity(string User, string Method)
{
    public const string ByCertificate = "certificate";
    public const string ByPassword = "password";
    public const string ByToken = "token";
    public const string ByNothing = "none";

    /// <summary>Everybody on a node without authentication.</summary>
    public static Identity Anonymous { get; } = new("ANONYMOUS", ByNothing);

    /// <summary>
    /// A caller without credentials to whom ACLs apply. Its method differs from that of <see cref="Anonymous"/>, so a node that checks no
    /// ACLs refuses the requests that are forwarded for it.
    /// </summary>
    public static Identity Unauthenticated { get; } = new(Anonymous.User, "anonymous");

    /// <summary>As access rules name it.</summary>
    public string Principal { get; } = AccessRule.UserPrefix + User;

    /// <summary>When the token stops counting, or null.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The credential that the password has matched, or null. The identity ends with it.</summary>
    public (ScramMechanism Mechanism, ScramCredential Credential)? Password { get; init; }
}

/// <summary>What came of an attempt to prove an identity. Immutable.</summary>
/// <param name="Identity">Who it is, or null.</param>
/// <param name="Problem">What the client is told when it is nobody.</param>
internal sealed record Proof(Identity? Identity, string Problem)
{
    /// <summary>What the broker's log says, where that is more than the client may know.</summary>
    public string? Cause { get; init; }

    /// <summary>True when the node cannot judge now, and the client should try again.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Proven, unless the name is one that no user can have.</summary>
    public static Proof Of(Identity identity) =>
        AccessChecks.ProblemOfUser(identity.User) is { } problem ? Failed(problem) : new Proof(identity, "");

    /// <summary>Not proven.</summary>
    public static Proof Failed(string problem) => new(null, problem);
}

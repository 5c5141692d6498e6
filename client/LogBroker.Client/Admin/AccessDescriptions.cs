using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The caller's identity as a broker sees it.</summary>
/// <param name="Principal"><c>User:NAME</c>; <c>User:ANONYMOUS</c> on a node without authentication.</param>
/// <param name="Method"><c>certificate</c>, <c>password</c>, <c>token</c> or <c>none</c>.</param>
/// <param name="IsUnrestricted">True for a super user, and for every caller on a node without authentication.</param>
public sealed record CallerDescription(string Principal, string Method, bool IsUnrestricted)
{
    /// <summary>The groups that its token lists, without <c>Group:</c>. Passwords and certificates have none.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];
}

/// <summary>A user who has a password.</summary>
/// <param name="Name">The name, without <c>User:</c>.</param>
/// <param name="Mechanisms"><c>SCRAM-SHA-256</c>, <c>SCRAM-SHA-512</c>.</param>
public sealed record UserDescription(string Name, IReadOnlyList<string> Mechanisms);

/// <summary>The quotas of a user, client id or address.</summary>
/// <param name="Entity">The entity that they apply to.</param>
/// <param name="Values">The limits by <see cref="QuotaKeys"/>.</param>
public sealed record QuotaDescription(QuotaEntity Entity, IReadOnlyDictionary<string, double> Values);

using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>Finds names in ACLs and quotas that match no client. Rejects them if that is certain, else warns. Thread-safe.</summary>
public sealed class PrincipalChecks(SecurityOptions options, Func<AccessState> state, ILogger log)
{
    /// <summary>Returns another member that has not registered a claim for groups, or null.</summary>
    internal Func<string, NodeId?> FindPeerWithoutClaim { get; set; } = _ => null;

    /// <summary>The reason why a name may match no user, or null.</summary>
    internal static string? WarningOf(string user, PrincipalMapping mapping)
    {
        if (!PrincipalNames.IsSubject(user))
        {
            return PrincipalNames.WarningOf(user);
        }

        if (mapping.ProblemOfSubject(user) is { } problem)
        {
            return $"user {ShownValue.Of(user)} matches no certificate: {problem}";
        }

        return mapping.MapsToItself(user) ? null : PrincipalNames.WarningOf(user);
    }

    /// <summary>
    /// Returns the reason to reject a change, or null. Any user name is allowed if tokens are accepted or authentication is off.
    /// </summary>
    public BrokerError? Check(AccessChange change) => AccessChecks.Check(change) ?? CheckGroupDeny(change) ?? (
        options is { Authenticates: true, Tokens: null } && UnknownUserOf(change) is { } user && PrincipalNames.IsSubject(user)
        && options.Principals.ProblemOfSubject(user) is { } problem
            ? new BrokerError(ErrorCode.InvalidArgument, $"user {ShownValue.Of(user)} would match no client: {problem}")
            : null);

    /// <summary>Logs a warning for each name in the applied changes that may match no user.</summary>
    internal void Warn(IEnumerable<AccessChange> changes)
    {
        foreach (string warning in changes.Select(WarningOf).OfType<string>().Distinct())
        {
            ConfigLog.ConfigWarning(log, warning);
        }
    }

    /// <summary>A group's DENY protects only if every node reads the same groups from a token.</summary>
    private BrokerError? CheckGroupDeny(AccessChange change)
    {
        if (change is not AccessChange.OfRule(var rule, true) || !PrincipalNames.IsGroupDeny(rule))
        {
            return null;
        }

        ConfigKey key = SecurityKeys.TokenGroupsClaim;
        string claim = options.GroupsClaim;
        string? problem = claim.Length == 0 ? "the controller has none"
            : FindPeerWithoutClaim(claim) is { } peer ? $"node {peer} has not registered {ShownValue.Of(claim)}"
            : null;
        return problem is null ? null : new BrokerError(
            ErrorCode.InvalidArgument,
            $"a DENY for {ShownValue.Of(rule.Principal)} needs the same {key.Name} on every node, but {problem}; set it, or deny users");
    }

    private string? WarningOf(AccessChange change)
    {
        if (change is not AccessChange.OfRule(var rule, true) || PrincipalNames.IsUser(rule.Principal))
        {
            return UnknownUserOf(change) is { } user ? WarningOf(user, options.Principals) : null;
        }

        string unmatched = $"the ACL for {ShownValue.Of(rule.Principal)} matches no client";
        return !PrincipalNames.IsGroup(rule.Principal) ? $"{unmatched}: every principal is User:NAME or Group:NAME"
            : options.GroupsClaim.Length == 0 ? $"{unmatched} until {SecurityKeys.TokenGroupsClaim.Name} is set"
            : PrincipalNames.WarningOf(rule);
    }

    /// <summary>
    /// Returns the user of a new ACL or quota, unless that user has a password. Null for deletions, which are never checked.
    /// </summary>
    private string? UnknownUserOf(AccessChange change)
    {
        string? user = change switch
        {
            AccessChange.OfRule(var rule, true) when PrincipalNames.IsUser(rule.Principal) =>
                rule.Principal[AccessRule.UserPrefix.Length..],
            AccessChange.OfQuota(var entity, _, not null) => entity.User,
            _ => null,
        };
        return user is null || state().MechanismsOf(user).Any() ? null : user;
    }
}

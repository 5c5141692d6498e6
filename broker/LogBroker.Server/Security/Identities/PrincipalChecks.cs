using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Process;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>Finds names in ACLs and quotas that match no user. Rejects them if that is certain, else warns. Thread-safe.</summary>
internal sealed class PrincipalChecks(SecurityOptions options, Func<AccessState> state, ILogger log)
{
    /// <summary>The reason why a name may match no user, or null.</summary>
    public static string? WarningOf(string user, PrincipalMapping mapping)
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
    public BrokerError? Check(AccessChange change) => AccessChecks.Check(change) ?? (
        options is { Authenticates: true, Tokens: null } && UnknownUserOf(change) is { } user && PrincipalNames.IsSubject(user)
        && options.Principals.ProblemOfSubject(user) is { } problem
            ? new BrokerError(ErrorCode.InvalidArgument, $"user {ShownValue.Of(user)} would match no client: {problem}")
            : null);

    /// <summary>Logs a warning for each name in the applied changes that may match no user.</summary>
    public void Warn(IEnumerable<AccessChange> changes)
    {
        foreach (string warning in changes.Select(WarningOf).OfType<string>().Distinct())
        {
            ServerLog.ConfigWarning(log, warning);
        }
    }

    private static bool IsUser(string principal) => principal.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal);

    private string? WarningOf(AccessChange change)
    {
        if (change is AccessChange.OfRule({ Principal: var principal }, true) && !IsUser(principal))
        {
            return $"the ACL for {ShownValue.Of(principal)} matches no client: every principal is User:NAME";
        }

        return UnknownUserOf(change) is { } user ? WarningOf(user, options.Principals) : null;
    }

    /// <summary>
    /// Returns the user of a new ACL or quota, unless that user has a password. Null for deletions, which are never checked.
    /// </summary>
    private string? UnknownUserOf(AccessChange change)
    {
        string? user = change switch
        {
            AccessChange.OfRule(var rule, true) when IsUser(rule.Principal) => rule.Principal[AccessRule.UserPrefix.Length..],
            AccessChange.OfQuota(var entity, _, not null) => entity.User,
            _ => null,
        };
        return user is null || state().MechanismsOf(user).Any() ? null : user;
    }
}

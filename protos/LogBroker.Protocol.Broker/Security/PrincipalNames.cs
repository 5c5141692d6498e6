using System.Text.RegularExpressions;

namespace LogBroker.Protocol;

/// <summary>Recognizes principals that probably do not mean what their author expects.</summary>
public static partial class PrincipalNames
{
    /// <summary>True for a name that looks like a certificate's subject, such as <c>CN=shop,O=Example</c>.</summary>
    public static bool IsSubject(string user) => SubjectStart().IsMatch(user);

    /// <summary>True for <c>User:NAME</c>.</summary>
    public static bool IsUser(string principal) => principal.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal);

    /// <summary>True for <c>Group:NAME</c>.</summary>
    public static bool IsGroup(string principal) => principal.StartsWith(AccessRule.GroupPrefix, StringComparison.Ordinal);

    /// <summary>True for an ACL that denies something to a group.</summary>
    public static bool IsGroupDeny(AccessRule rule) => rule.Permission == AccessPermission.Deny && IsGroup(rule.Principal);

    /// <summary>The reason why an ACL may reach fewer clients than its author expects; or null.</summary>
    public static string? WarningOf(AccessRule rule) => rule switch
    {
        _ when IsUser(rule.Principal) => WarningOf(rule.Principal[AccessRule.UserPrefix.Length..]),
        _ when IsGroupDeny(rule) =>
            $"the DENY for {ShownValue.Of(rule.Principal)} applies only to tokens: passwords and certificates have no groups",
        { Principal: [_, .., '*'] } => $"{ShownValue.Of(rule.Principal)} may match nobody: a * within a name is not a wildcard",
        _ => null,
    };

    /// <summary>The reason why a name, given without <c>User:</c>, may match no client; or null.</summary>
    public static string? WarningOf(string user)
    {
        string? cause = user switch
        {
            _ when IsSubject(user) => "a certificate's user is its common name, unless Auth:PrincipalMappingRules keeps the subject",
            [_, .., '*'] => "a * within a name is not a wildcard",
            _ when TypePrefix().IsMatch(user) => "the text before its colon counts as part of a user's name",
            _ => null,
        };
        return cause is null ? null : $"user {ShownValue.Of(user)} may match nobody: {cause}; `logbroker whoami` shows a client's name";
    }

    [GeneratedRegex(@"^/?(CN|OU|O|DC|C|L|ST|STREET|UID|E|EMAILADDRESS|SERIALNUMBER|[0-9]+(\.[0-9]+)+) *=", RegexOptions.IgnoreCase)]
    private static partial Regex SubjectStart();

    [GeneratedRegex("^(User|Group):", RegexOptions.IgnoreCase)]
    private static partial Regex TypePrefix();
}

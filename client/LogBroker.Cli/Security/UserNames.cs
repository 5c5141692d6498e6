using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Parses user names as typed: <c>orders</c> or <c>User:orders</c>.</summary>
internal static class UserNames
{
    /// <summary>Parses the name of a password user. A name with a colon is rejected but not echoed: it may be NAME:PASSWORD.</summary>
    public static string Of(string text, string field)
    {
        string name = WithoutPrefix(text, field);
        return name.Contains(':')
            ? throw CliException.Usage($"{field} has a colon; give the name alone: a password is never taken from the command line")
            : name;
    }

    /// <summary>Warns of a name that the broker has accepted, but that may match no user.</summary>
    public static void WarnIfUnmatchable(CommandContext context, string? user)
    {
        if (user is not null && PrincipalNames.WarningOf(user) is { } warning)
        {
            context.Info("warning: " + warning);
        }
    }

    /// <summary>Parses <c>NAME</c>, <c>User:NAME</c> or <c>Group:NAME</c>.</summary>
    public static string PrincipalOf(string text, string field)
    {
        _ = WithoutPrefix(text, field);
        return AclRules.PrincipalOf(text);
    }

    /// <summary>The name without <c>User:</c>. Names from tokens and certificates may have colons.</summary>
    public static string WithoutPrefix(string text, string field)
    {
        string name = AclRules.UserOf(text);
        return name.Length > 0 && !name.Any(char.IsControl)
            ? name
            : throw CliException.Usage($"{field}: {ShownValue.Of(text)} is empty or has a control character; give a user's name");
    }
}

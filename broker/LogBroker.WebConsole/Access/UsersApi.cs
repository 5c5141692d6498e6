using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Users, their passwords, and what they may do.</summary>
internal static class UsersApi
{
    private const int ResourcesMax = 200;

    /// <summary>The broker audits each denial, and these pages refresh themselves.</summary>
    private static readonly TimeSpan DeniedInterval = TimeSpan.FromMinutes(10);

    /// <summary>The users who have a password, and the users and groups that only have ACLs, as these are not stored.</summary>
    public static async Task<object> ListAsync(ApiCall call)
    {
        HashSet<string> passwords = [.. (await call.Client.Access.ListUsersAsync(call.Cancellation)).Select(user => user.Name)];
        ILookup<string, AccessRule> rules =
            (await call.Client.Access.ListRulesAsync(null, call.Cancellation)).ToLookup(rule => AclRules.NameOf(rule.Principal));
        bool seesConfig = await QuotasAsync(call) is not null;
        return passwords.Union(rules.Select(user => user.Key)).Order(StringComparer.Ordinal).Select(name => new
        {
            Name = name,
            HasPassword = passwords.Contains(name),
            Acls = rules[name].Count(),
            IsSuperUser = seesConfig && call.Host.IsSuperUser(name),
        });
    }

    /// <summary>A user's permissions on each resource that an ACL names, and on the one in the parameters resource and name.</summary>
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        string user = call.Required("user");
        AccessRule[] rules = [.. (await RulesOfAsync(call, user)).Union(await RulesOfAsync(call, AccessRule.Any))];
        var named = rules.Select(rule => (rule.Resource, rule.Name, IsPrefix: rule.Pattern == AccessPattern.Prefixed)).Distinct().ToArray();
        IReadOnlyList<QuotaDescription>? quotas = await QuotasAsync(call);
        return new
        {
            HasPassword = (await call.Client.Access.ListUsersAsync(call.Cancellation)).Any(one => one.Name == user),

            // Super users are part of the configuration, which needs the same permission as quotas.
            IsSuperUser = quotas is null ? (bool?)null : call.Host.IsSuperUser(user),
            Quotas = quotas?.Where(quota => quota.Entity.User == user || quota.Entity.User == QuotaEntity.Default).Select(QuotasApi.Shown),
            Acls = rules,
            Resources = named.Take(ResourcesMax).Select(one => new
            {
                one.Resource,
                one.Name,
                one.IsPrefix,
                Permissions = Permission.AllOn(rules, one.Resource, one.Name, one.IsPrefix).Select(p => new { p.Operation, p.Verdict }),
            }),
            HasMoreResources = named.Length > ResourcesMax,
            Checked = call.Choice<AccessResource>("resource") is { } resource
                ? Permission.AllOn(rules, resource, resource == AccessResource.Cluster ? AccessRule.ClusterName : call.Required("name"))
                : null,
        };
    }

    /// <summary>Validates a name and a password, and says what the user already has.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        NewPassword request = await call.Exchange.ReadAsync<NewPassword>();
        string user = AclRules.UserOf(request.Name);
        if (call.Session.User.Access.CheckUser(user, request.Password) is { } refusal)
        {
            throw new ArgumentException(refusal.Message);
        }

        return new
        {
            Name = user,
            HasPassword = (await call.Client.Access.ListUsersAsync(call.Cancellation)).Any(one => one.Name == user),
            Acls = (await RulesOfAsync(call, user)).Count + (await RulesOfAsync(call, AccessRule.Any)).Count,
        };
    }

    public static async Task<object> SetAsync(ApiCall call)
    {
        NewPassword request = await call.Exchange.ReadAsync<NewPassword>();
        await call.Client.Access.SetUserAsync(AclRules.UserOf(request.Name), request.Password, call.Cancellation);
        return new { };
    }

    public static async Task<object> DeleteAsync(ApiCall call)
    {
        await call.Client.Access.DeleteUserAsync(call.Required("user"), call.Cancellation);
        return new { };
    }

    private static Task<IReadOnlyList<AccessRule>> RulesOfAsync(ApiCall call, string user) =>
        call.Client.Access.ListRulesAsync(new AccessRuleFilter { Principal = AclRules.PrincipalOf(user) }, call.Cancellation);

    /// <summary>Null without the permission.</summary>
    private static async Task<IReadOnlyList<QuotaDescription>?> QuotasAsync(ApiCall call)
    {
        DateTimeOffset now = call.Time.GetUtcNow();
        try
        {
            return now < call.Session.QuotasDeniedUntil ? null : await call.Client.Access.ListQuotasAsync(call.Cancellation);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            call.Session.QuotasDeniedUntil = now + DeniedInterval;
            return null;
        }
    }

    private sealed record NewPassword(string Name, string Password);
}

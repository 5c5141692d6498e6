using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The console's <c>acl list</c>, <c>allow</c>, <c>deny</c> and <c>delete</c>.</summary>
internal static class AclsApi
{
    private const int ChangeBytesMax = 1024 * 1024;

    public static async Task<object> ListAsync(ApiCall call) => await call.Client.Access.ListRulesAsync(null, call.Cancellation);

    /// <summary>The operations of each resource type, and those that each role needs, for the form.</summary>
    public static Task<object> ChoicesAsync(ApiCall call) => Task.FromResult<object>(Enum.GetValues<AccessResource>().Select(resource => new
    {
        Resource = resource,
        Operations = AclRules.OperationsOn(resource).Where(operation => operation != AccessOperation.ClusterAction),
        Producer = AclRules.RoleOperations(resource, isProducer: true, isConsumer: false),
        Consumer = AclRules.RoleOperations(resource, isProducer: false, isConsumer: true),
    }));

    /// <summary>Returns the ACLs as they would be stored, and a warning if they may match no user.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        AccessRule[] rules = [.. (await ReadAsync(call)).Add.Select(Checked)];
        if (rules.Select(call.Session.User.Access.CheckRule).FirstOrDefault(error => error is not null) is { } refusal)
        {
            throw new ArgumentException(refusal.Message);
        }

        return new { Add = rules, Warning = rules is [var first, ..] ? PrincipalNames.WarningOf(first) : null };
    }

    /// <summary>Adds before it deletes, so that a replaced ACL leaves no gap in what it allows or denies.</summary>
    public static async Task<object> ChangeAsync(ApiCall call)
    {
        Change change = await ReadAsync(call);
        AccessRule[] added = [.. change.Add.Select(Checked)];
        AccessRuleFilter[] deleted = [.. change.Delete.Except(added).Select(AclRules.FilterOf)];
        if (added.Length > 0)
        {
            await call.Client.Access.CreateRulesAsync(added, call.Cancellation);
        }

        int count = deleted.Length == 0 ? 0 : (await call.Client.Access.DeleteRulesMatchingAnyAsync(deleted, call.Cancellation)).Count;
        return new { Added = added.Length, Deleted = count };
    }

    private static async Task<Change> ReadAsync(ApiCall call)
    {
        Change change = await call.Exchange.ReadAsync<Change>(ChangeBytesMax);
        return change.Add.Concat(change.Delete).All(rule => rule is { Pattern: AccessPattern.Literal or AccessPattern.Prefixed })
            ? change
            : throw new ArgumentException("an ACL is null, or its pattern is neither literal nor prefixed");
    }

    private static AccessRule Checked(AccessRule rule)
    {
        if (rule.Resource == AccessResource.Cluster)
        {
            return Normalized(rule with { Name = AccessRule.ClusterName, Pattern = AccessPattern.Literal });
        }

        return AclRules.HasMisplacedWildcard(rule)
            ? throw new ArgumentException(
                $"the name {ShownValue.Of(rule.Name)} would match nothing: write * alone, or choose a prefix and leave out the *")
            : Normalized(rule);
    }

    private static AccessRule Normalized(AccessRule rule) => rule with { Principal = AclRules.PrincipalOf(rule.Principal) };

    private sealed record Change(AccessRule[] Add, AccessRule[] Delete);
}

using System.Text.Json;
using LogBroker.Protocol;
using static LogBroker.Protocol.AccessOperation;

namespace LogBroker.Inspection;

/// <summary>The operations of each resource type and role, and an ACL in words. Pure.</summary>
internal static class AclRules
{
    /// <summary>The operations that apply to a resource type; all of them for null.</summary>
    public static AccessOperation[] OperationsOn(AccessResource? resource) => resource switch
    {
        AccessResource.Topic => [All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
        AccessResource.Group => [All, Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        AccessResource.TransactionalId => [All, Write, Describe],
        AccessResource.Cluster => [All, Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite],
        _ => Enum.GetValues<AccessOperation>(),
    };

    /// <summary>The operations that a producer, a consumer or both need on a resource type.</summary>
    public static AccessOperation[] RoleOperations(AccessResource? resource, bool isProducer, bool isConsumer) => resource switch
    {
        AccessResource.Topic when isProducer && isConsumer => [Read, Write, Describe, Create],
        AccessResource.Topic when isProducer => [Write, Describe, Create],
        AccessResource.Topic when isConsumer => [Read, Describe],
        AccessResource.TransactionalId when isProducer => [Write, Describe],
        AccessResource.Group when isConsumer => [Read],
        _ => [],
    };

    /// <summary>True for a name such as <c>shop*</c>: the broker would store the rule, but it would match nothing.</summary>
    public static bool HasMisplacedWildcard(AccessRule rule) =>
        rule.Name.EndsWith('*') && (rule.Name != AccessRule.Any || rule.Pattern == AccessPattern.Prefixed);

    /// <summary>A user's name without <c>User:</c>. Names from tokens and certificates may have colons.</summary>
    public static string UserOf(string text) =>
        text.StartsWith(AccessRule.UserPrefix, StringComparison.OrdinalIgnoreCase) ? text[AccessRule.UserPrefix.Length..] : text;

    /// <summary>The principal for <c>NAME</c>, <c>User:NAME</c> or <c>Group:NAME</c> as typed.</summary>
    public static string PrincipalOf(string text) => text.StartsWith(AccessRule.GroupPrefix, StringComparison.OrdinalIgnoreCase)
        ? AccessRule.GroupPrefix + text[AccessRule.GroupPrefix.Length..]
        : AccessRule.UserPrefix + UserOf(text);

    /// <summary>A principal as it is typed: without <c>User:</c>, unless the rest would then mean another one.</summary>
    public static string NameOf(string principal) => PrincipalOf(UserOf(principal)) == principal ? UserOf(principal) : principal;

    /// <summary>The filter that matches only this rule.</summary>
    public static AccessRuleFilter FilterOf(AccessRule rule) => new()
    {
        Principal = rule.Principal,
        Operation = rule.Operation,
        Resource = rule.Resource,
        Name = rule.Name,
        Pattern = rule.Pattern,
        Host = rule.Host,
        Permission = rule.Permission,
    };

    /// <summary>A rule like <c>allow User:shop: read on topic orders</c>.</summary>
    public static string TextOf(AccessRule rule)
    {
        string what = rule switch
        {
            { Resource: AccessResource.Cluster } => "the cluster",
            { Pattern: AccessPattern.Prefixed } => $"{Word(rule.Resource)}s that begin with {rule.Name}",
            _ => $"{Word(rule.Resource)} {rule.Name}",
        };
        string from = rule.Host == AccessRule.Any ? "" : $" from {rule.Host}";
        return ControlChars.Escape($"{Word(rule.Permission)} {rule.Principal}{from}: {Word(rule.Operation)} on {what}");
    }

    private static string Word(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());
}

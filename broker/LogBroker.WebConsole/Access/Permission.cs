using LogBroker.Protocol;
using static LogBroker.Protocol.AccessOperation;

namespace LogBroker.WebConsole;

/// <summary>The outcome of the ACLs for one operation.</summary>
internal enum Verdict
{
    /// <summary>No ACL allows it.</summary>
    NotAllowed,
    Allowed,
    Denied,

    /// <summary>It is allowed from some addresses only.</summary>
    DependsOnHost,
}

/// <summary>Whether ACLs allow an operation, by the broker's rules, and which of them decide.</summary>
internal sealed record Permission(AccessOperation Operation, Verdict Verdict, AccessRule[] Because)
{
    /// <summary>Evaluates each operation of a resource.</summary>
    /// <param name="rules">The ACLs of the user, and those of all users.</param>
    /// <param name="resource">The resource type.</param>
    /// <param name="name">The resource's name.</param>
    /// <param name="isPrefix">True evaluates the names that begin so, apart from those that have more specific ACLs.</param>
    public static Permission[] AllOn(IReadOnlyList<AccessRule> rules, AccessResource resource, string name, bool isPrefix = false)
    {
        AccessRule[] covering =
        [
            .. rules.Where(rule => rule.Resource == resource && rule.Covers(name)
                && (!isPrefix || rule.Pattern == AccessPattern.Prefixed || rule.Name == AccessRule.Any)),
        ];
        return
        [
            .. from operation in AclRules.OperationsOn(resource)
               where operation is not (All or ClusterAction)
               let own = Of(operation, covering)
               select (resource, operation) is (AccessResource.Topic, Create) ? WithCreateOnCluster(own, rules) : own,
        ];
    }

    /// <summary>Create on the cluster allows creating any topic, even if an ACL of that topic denies it.</summary>
    private static Permission WithCreateOnCluster(Permission own, IReadOnlyList<AccessRule> rules)
    {
        Permission wide = Of(Create, [.. rules.Where(r => r.Resource == AccessResource.Cluster && r.Covers(AccessRule.ClusterName))]);
        return own.Verdict != Verdict.Allowed && wide.Verdict is Verdict.Allowed or Verdict.DependsOnHost ? wide : own;
    }

    private static Permission Of(AccessOperation operation, AccessRule[] rules)
    {
        bool Names(AccessRule rule) => rule.Operation == All || rule.Operation == operation;
        bool Implies(AccessRule rule) =>
            (rule.Operation, operation) is (Read or Write or Delete or Alter, Describe) or (AlterConfigs, DescribeConfigs);
        static bool IsForAnyHost(AccessRule rule) => rule.Host == AccessRule.Any;

        AccessRule[] denying = [.. rules.Where(rule => rule.Permission == AccessPermission.Deny && Names(rule))];
        AccessRule[] allowing = [.. rules.Where(rule => rule.Permission == AccessPermission.Allow && (Names(rule) || Implies(rule)))];
        if (denying.Any(IsForAnyHost))
        {
            return new(operation, Verdict.Denied, denying);
        }

        if (allowing.Length == 0)
        {
            return new(operation, Verdict.NotAllowed, []);
        }

        if (denying.Length == 0 && allowing.Any(IsForAnyHost))
        {
            return new(operation, Verdict.Allowed, allowing);
        }

        return new(operation, Verdict.DependsOnHost, [.. allowing, .. denying]);
    }
}

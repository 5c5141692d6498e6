using System.Collections.Immutable;
using System.Net;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// All ACLs and the operations they allow. They are indexed by principal and name, so a decision takes one lookup per prefix of the
/// name, regardless of the number of ACLs. Sets of operations are bit masks, as in Kafka's protocol. Immutable.
/// </summary>
public sealed class AccessRules
{
    private const string AnyUser = AccessRule.UserPrefix + AccessRule.Any;

    private readonly ImmutableDictionary<Key, ImmutableHashSet<AccessRule>> _rules;

    private AccessRules(ImmutableDictionary<Key, ImmutableHashSet<AccessRule>> rules, int count)
    {
        _rules = rules;
        Count = count;
    }

    /// <summary>No rules: nothing is allowed.</summary>
    public static AccessRules Empty { get; } = new([], 0);

    /// <summary>The number of ACLs.</summary>
    public int Count { get; }

    internal IEnumerable<AccessRule> All => _rules.Values.SelectMany(rules => rules);

    /// <summary>The bit of an operation.</summary>
    public static int BitOf(AccessOperation operation) => 1 << (int)operation;

    /// <summary>The rules that match any of the filters, in order of principal, resource and name.</summary>
    public IEnumerable<AccessRule> Find(params AccessRuleFilter[] filters) => All
        .Where(rule => Array.Exists(filters, filter => filter.Matches(rule)))
        .OrderBy(rule => rule.Principal, StringComparer.Ordinal)
        .ThenBy(rule => rule.Resource)
        .ThenBy(rule => rule.Name, StringComparer.Ordinal)
        .ThenBy(rule => rule.Operation);

    /// <summary>True if exactly this ACL exists.</summary>
    public bool Contains(AccessRule rule) =>
        _rules.GetValueOrDefault(new Key(rule.Principal, rule.Resource, rule.Pattern, rule.Name), []).Contains(rule);

    /// <summary>A copy with one ACL added or removed.</summary>
    public AccessRules With(AccessRule rule, bool isAdded)
    {
        var key = new Key(rule.Principal, rule.Resource, rule.Pattern, rule.Name);
        ImmutableHashSet<AccessRule> before = _rules.GetValueOrDefault(key, []);
        ImmutableHashSet<AccessRule> after = isAdded ? before.Add(rule) : before.Remove(rule);
        return new AccessRules(after.IsEmpty ? _rules.Remove(key) : _rules.SetItem(key, after), Count + after.Count - before.Count);
    }

    /// <summary>The operations a principal may perform on a resource: those that an ACL allows and none denies.</summary>
    public int OperationsOn(string principal, IPAddress host, AccessResource resource, string name)
    {
        int allowed = 0;
        int denied = 0;
        foreach (AccessRule rule in Covering(principal, resource, name).Concat(Covering(AnyUser, resource, name)))
        {
            if (!IsFrom(rule, host))
            {
                continue;
            }

            int operations = rule.Operation == AccessOperation.All ? ~0 : BitOf(rule.Operation);
            if (rule.Permission == AccessPermission.Deny)
            {
                denied |= operations;
            }
            else if (operations != 0)
            {
                allowed |= operations | ImpliedBy(rule.Operation);
            }
        }

        return allowed & ~denied;
    }

    /// <summary>True if any ACL allows the principal to write some topic, ignoring deny ACLs. Scans all ACLs.</summary>
    public bool AllowsSomeWrite(string principal, IPAddress host) => All.Any(rule =>
        (rule.Principal == principal || rule.Principal == AnyUser)
        && rule is { Resource: AccessResource.Topic, Permission: AccessPermission.Allow }
        && rule.Operation is AccessOperation.Write or AccessOperation.All
        && IsFrom(rule, host));

    private static bool IsFrom(AccessRule rule, IPAddress host) =>
        rule.Host == AccessRule.Any || host.Equals(AccessChecks.AddressOf(rule.Host));

    private static int ImpliedBy(AccessOperation operation) => operation switch
    {
        AccessOperation.Read or AccessOperation.Write or AccessOperation.Delete or AccessOperation.Alter => BitOf(AccessOperation.Describe),
        AccessOperation.AlterConfigs => BitOf(AccessOperation.DescribeConfigs),
        _ => 0,
    };

    private IEnumerable<AccessRule> Covering(string principal, AccessResource resource, string name) => Enumerable
        .Range(1, Math.Min(name.Length, AccessChecks.NameBytesMax))
        .Select(length => new Key(principal, resource, AccessPattern.Prefixed, name[..length]))
        .Append(new Key(principal, resource, AccessPattern.Literal, name))
        .Append(new Key(principal, resource, AccessPattern.Literal, AccessRule.Any))
        .SelectMany(key => _rules.GetValueOrDefault(key, []));

    private sealed record Key(string Principal, AccessResource Resource, AccessPattern Pattern, string Name);
}

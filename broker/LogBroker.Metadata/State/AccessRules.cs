using System.Collections.Immutable;
using System.Net;
using LogBroker.Protocol;
using RulesByPrincipal = System.Collections.Immutable.ImmutableDictionary<
    string, System.Collections.Immutable.ImmutableHashSet<LogBroker.Protocol.AccessRule>>;

namespace LogBroker.Metadata;

/// <summary>
/// All ACLs and the operations they allow. They are indexed by name and principal, so a decision takes one lookup per prefix of the
/// name, regardless of the number of ACLs. Sets of operations are bit masks, as in Kafka's protocol. Immutable.
/// </summary>
public sealed class AccessRules
{
    private readonly ImmutableDictionary<Key, RulesByPrincipal> _rules;
    private readonly int _groupDenies;

    private AccessRules(ImmutableDictionary<Key, RulesByPrincipal> rules, int count, int groupDenies)
    {
        _rules = rules;
        _groupDenies = groupDenies;
        Count = count;
    }

    /// <summary>No rules: nothing is allowed.</summary>
    public static AccessRules Empty { get; } = new([], 0, 0);

    /// <summary>The number of ACLs.</summary>
    public int Count { get; }

    /// <summary>True if an ACL denies something to a group.</summary>
    public bool HasGroupDeny => _groupDenies > 0;

    public IEnumerable<AccessRule> All => _rules.Values.SelectMany(byPrincipal => byPrincipal.Values).SelectMany(rules => rules);

    /// <summary>The bit of an operation.</summary>
    public static int BitOf(AccessOperation operation) => 1 << (int)operation;

    /// <summary>The rules that match any of the filters, in order of principal, resource and name.</summary>
    public IEnumerable<AccessRule> Find(params AccessRuleFilter[] filters) => All
        .Where(rule => Array.Exists(filters, filter => filter.Matches(rule)))
        .OrderBy(rule => rule.Principal, StringComparer.Ordinal)
        .ThenBy(rule => rule.Resource)
        .ThenBy(rule => rule.Name, StringComparer.Ordinal)
        .ThenBy(rule => rule.Operation);

    /// <summary>The ACLs of a client, in no order. Scans all names.</summary>
    public IEnumerable<AccessRule> Of(Principals principals) => _rules.Values.SelectMany(principals.ValuesIn).SelectMany(rules => rules);

    /// <summary>True if exactly this ACL exists.</summary>
    public bool Contains(AccessRule rule) =>
        _rules.GetValueOrDefault(new Key(rule.Resource, rule.Pattern, rule.Name), []).GetValueOrDefault(rule.Principal, []).Contains(rule);

    /// <summary>A copy with one ACL added or removed.</summary>
    public AccessRules With(AccessRule rule, bool isAdded)
    {
        var key = new Key(rule.Resource, rule.Pattern, rule.Name);
        RulesByPrincipal byPrincipal = _rules.GetValueOrDefault(key, []);
        ImmutableHashSet<AccessRule> before = byPrincipal.GetValueOrDefault(rule.Principal, []);
        ImmutableHashSet<AccessRule> after = isAdded ? before.Add(rule) : before.Remove(rule);
        byPrincipal = after.IsEmpty ? byPrincipal.Remove(rule.Principal) : byPrincipal.SetItem(rule.Principal, after);
        int added = after.Count - before.Count;
        return new AccessRules(
            byPrincipal.IsEmpty ? _rules.Remove(key) : _rules.SetItem(key, byPrincipal),
            Count + added,
            _groupDenies + (PrincipalNames.IsGroupDeny(rule) ? added : 0));
    }

    /// <summary>The operations a client may perform on a resource: those that an ACL allows and none denies.</summary>
    public int OperationsOn(Principals principals, IPAddress host, AccessResource resource, string name)
    {
        int allowed = 0;
        int denied = 0;
        foreach (AccessRule rule in Covering(resource, name).SelectMany(principals.ValuesIn).SelectMany(rules => rules))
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

    /// <summary>True if any ACL allows a client to write some topic, ignoring deny ACLs.</summary>
    public bool AllowsSomeWrite(Principals principals, IPAddress host) => Of(principals).Any(rule =>
        rule is { Resource: AccessResource.Topic, Permission: AccessPermission.Allow }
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

    private IEnumerable<RulesByPrincipal> Covering(AccessResource resource, string name) => Enumerable
        .Range(1, Math.Min(name.Length, AccessChecks.NameBytesMax))
        .Select(length => new Key(resource, AccessPattern.Prefixed, name[..length]))
        .Append(new Key(resource, AccessPattern.Literal, name))
        .Append(new Key(resource, AccessPattern.Literal, AccessRule.Any))
        .Select(key => _rules.GetValueOrDefault(key))
        .OfType<RulesByPrincipal>();

    private sealed record Key(AccessResource Resource, AccessPattern Pattern, string Name);
}

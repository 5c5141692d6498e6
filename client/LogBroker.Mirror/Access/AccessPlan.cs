using System.Net;
using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Access;

/// <summary>The ACLs and quotas of the source that the target lacks. Nothing is ever removed from the target.</summary>
internal sealed class AccessPlan
{
    private const int RulesPerRequest = 100;

    private AccessPlan()
    {
    }

    public List<AccessRule> Rules { get; } = [];

    public List<(QuotaEntity Entity, string Key, double Value)> Quotas { get; } = [];

    public List<MirrorNote> Notes { get; } = [];

    public static async Task<AccessPlan> ReadAsync(MirrorClusters clusters, CancellationToken ct)
    {
        var plan = new AccessPlan();
        await plan.ReadRulesAsync(clusters, ct);
        plan.AddQuotas(await clusters.Source.GetQuotasAsync(ct), await clusters.Target.Access.ListQuotasAsync(ct));
        plan.AddUsers(await clusters.Source.GetScramUsersAsync(ct), await clusters.Target.Access.ListUsersAsync(ct));
        return plan;
    }

    /// <summary>Creates the DENY rules first, so that a failure never leaves more allowed than in the source.</summary>
    public async Task ApplyAsync(LogBrokerClient target, CancellationToken ct)
    {
        foreach (AccessRule[] some in Rules.OrderBy(r => r.Permission != AccessPermission.Deny).Chunk(RulesPerRequest))
        {
            await target.Access.CreateRulesAsync(some, ct);
        }

        foreach ((QuotaEntity entity, string key, double value) in Quotas)
        {
            await target.Access.SetQuotaAsync(entity, key, value, ct);
        }
    }

    private static AccessRule RuleOf(SourceAcl acl) =>
        new(acl.Principal, (AccessOperation)acl.Operation, (AccessResource)acl.ResourceType, acl.ResourceName)
        {
            Pattern = acl.IsPrefix ? AccessPattern.Prefixed : AccessPattern.Literal,
            Host = IPAddress.TryParse(acl.Host, out IPAddress? address) ? address.ToString() : acl.Host,
            Permission = acl.IsDeny ? AccessPermission.Deny : AccessPermission.Allow,
        };

    private static bool HasSubject(SourceAcl acl) => PrincipalNames.IsSubject(acl.Principal[(acl.Principal.IndexOf(':') + 1)..]);

    private async Task ReadRulesAsync(MirrorClusters clusters, CancellationToken ct)
    {
        if (await clusters.Source.GetAclsAsync(ct) is not { } acls)
        {
            Notes.Add(new MirrorNote("ACLs", "the source has no authorizer, so it has none to copy"));
            return;
        }

        bool mapsSubjects = acls.Any(HasSubject) && (await clusters.Target.Cluster.ListConfigAsync(ct))
            .Any(c => c is { Key: "Auth:PrincipalMappingRules", Value.Length: > 0 });
        HashSet<AccessRule> existing = [.. await clusters.Target.Access.ListRulesAsync(null, ct)];
        string[] writable = await clusters.Target.Topics.ListAsync(false, ct)
            .Where(t => t.Mirror is null).Select(t => t.Name).ToArrayAsync(ct);
        bool losesDeny = false;
        foreach (SourceAcl acl in acls)
        {
            AccessRule rule = RuleOf(acl);
            bool applies = Enum.IsDefined(rule.Resource) && Enum.IsDefined(rule.Operation);
            string? obstacle = !applies ? "LogBroker has no such resource or operation"
                : !acl.Principal.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal) ? "only User: principals are supported"
                : acl.Host != AccessRule.Any && !IPAddress.TryParse(acl.Host, out _) ? "its host is not an IP address"
                : HasSubject(acl) && !mapsSubjects
                    ? "the target names a certificate's user by its common name; set Auth:PrincipalMappingRules=DEFAULT there"
                : null;
            if (obstacle is not null)
            {
                losesDeny |= acl.IsDeny && applies;
                string shown = $"{ShownValue.Of(acl.Principal)} {acl.Operation} {acl.ResourceType} {ShownValue.Of(acl.ResourceName)}";
                Notes.Add(new MirrorNote($"ACL {(acl.IsDeny ? "DENY" : "ALLOW")} {shown}", "it is not copied: " + obstacle));
            }
            else if (acl is { IsDeny: true, Principal: "User:*", Host: AccessRule.Any, Operation: SourceOperation.Write }
                && rule.Resource == AccessResource.Topic && !existing.Contains(rule) && writable.FirstOrDefault(rule.Covers) is { } topic)
            {
                Notes.Add(new MirrorNote($"ACL {rule}", $"it is not copied, because it would stop the producers of topic {topic}"));
            }
            else if (existing.Add(rule))
            {
                Rules.Add(rule);
            }
        }

        if (losesDeny)
        {
            Rules.Clear();
            Notes.Add(new MirrorNote("ACLs", "none is copied, because without a DENY the others would allow too much", IsError: true));
        }
    }

    private void AddQuotas(IReadOnlyList<SourceQuota>? quotas, IReadOnlyList<QuotaDescription> existing)
    {
        if (quotas is null)
        {
            Notes.Add(new MirrorNote("quotas", "Kafka before 2.6 cannot list them; set them with: logbroker quota set"));
        }

        var stored = existing.SelectMany(q => q.Values.Select(v => (q.Entity, v.Key, v.Value))).ToHashSet();
        foreach (SourceQuota quota in quotas ?? [])
        {
            string? NameOf(string type) => quota.Entity.TryGetValue(type, out string? name) ? name ?? QuotaEntity.Default : null;
            var entity = new QuotaEntity(NameOf("user"), NameOf("client-id"), NameOf("ip"));
            foreach ((string key, double value) in quota.Values)
            {
                if (!QuotaKeys.All.Contains(key) || quota.Entity.Keys.Except(["user", "client-id", "ip"]).Any())
                {
                    Notes.Add(new MirrorNote($"quota {entity}", $"{key} is not copied: LogBroker has no such quota"));
                }
                else if (!stored.Contains((entity, key, value)))
                {
                    Quotas.Add((entity, key, value));
                }
            }
        }
    }

    private void AddUsers(IReadOnlyList<string>? users, IReadOnlyList<UserDescription> existing)
    {
        const string Text = "passwords cannot be read from the source; create the user with: logbroker user set";
        Notes.AddRange(users is null
            ? [new MirrorNote("each SCRAM user", Text)]
            : users.Except(existing.Select(u => u.Name)).Select(user => new MirrorNote("user " + ShownValue.Of(user), Text)));
    }
}

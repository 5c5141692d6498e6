using System.Net;
using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Access;

/// <summary>
/// The changes that make the target's ACLs follow the source's. Only an ACL that the target has stored with this source is ever removed.
/// </summary>
internal sealed class AclPlan
{
    private const int RulesPerRequest = 100;

    private readonly string _sourceClusterId;

    /// <summary>True if a DENY of the source is not copied. It may replace one that the source has lost.</summary>
    private bool _lacksDeny;

    private AclPlan(string sourceClusterId) => _sourceClusterId = sourceClusterId;

    public List<AccessRule> Added { get; } = [];

    public List<AccessRule> Removed { get; } = [];

    /// <summary>The ACLs that the source lacks, including <see cref="Removed"/>.</summary>
    public List<AccessRule> OnlyInTarget { get; } = [];

    public List<MirrorNote> Notes { get; } = [];

    /// <summary>A selected topic that was promoted from the source, or null.</summary>
    public string? PromotedTopic { get; private set; }

    private string SourceId => MirrorSourceId.Of(_sourceClusterId, topicId: Guid.Empty);

    /// <summary>Fails if any listing does, so that nothing is removed.</summary>
    public static async Task<AclPlan> ReadAsync(MirrorClusters clusters, CancellationToken ct)
    {
        var plan = new AclPlan((await clusters.GetSourceMetadataAsync(ct)).ClusterId);

        // In this order, an ACL that the source has was listed there after it was copied, and one that was deleted after a promotion
        // comes with that promotion's mark.
        IReadOnlyList<MirroredRule> existing = await clusters.Target.Mirrors.ListRulesAsync(ct);
        IReadOnlyList<SourceAcl>? acls = await clusters.Source.GetAclsAsync(ct);
        TopicDescription[] topics = await clusters.Target.Topics.ListAsync(false, ct).ToArrayAsync(ct);
        plan.PromotedTopic = MirrorSourceId.FindPromoted(topics.Where(t => clusters.Options.IncludesTopic(t.Name)), plan._sourceClusterId);

        HashSet<AccessRule> inSource = [.. (acls ?? []).Select(RuleOf)];
        MirroredRule[] onlyInTarget = [.. existing.Where(r => !inSource.Contains(r.Rule))];
        plan.OnlyInTarget.AddRange(onlyInTarget.Select(r => r.Rule));
        if (acls is null)
        {
            plan.Notes.Add(new MirrorNote("ACLs", "the source has no authorizer, so none is copied or removed"));
            return plan;
        }

        string[] settings = acls.Any(acl => HasSubject(acl) || PrincipalNames.IsGroup(acl.Principal))
            ? [.. (await clusters.Target.Cluster.ListConfigAsync(ct)).Where(c => c.Value is { Length: > 0 }).Select(c => c.Key)]
            : [];
        plan.PlanAdditions(acls, existing, [.. topics.Where(t => t.Mirror is null).Select(t => t.Name)], settings);
        plan.PlanRemovals(onlyInTarget, MirrorSourceId.FindPromoted(topics, plan._sourceClusterId));
        return plan;
    }

    /// <summary>
    /// Adds DENYs, adds ALLOWs, removes ALLOWs, and removes DENYs. So no step allows what neither the old nor the new ACLs do, and a client
    /// whose ALLOW is replaced keeps its access. A refused addition holds up no revocation of an ALLOW.
    /// </summary>
    public async Task ApplyAsync(LogBrokerClient target, CancellationToken ct)
    {
        try
        {
            await AddAsync(target, ct);
        }
        catch (LogBrokerException e) when (e.IsRefusal())
        {
            await RemoveAsync(target, AccessPermission.Allow, ct);
            throw;
        }

        await RemoveAsync(target, AccessPermission.Allow, ct);
        await RemoveAsync(target, AccessPermission.Deny, ct);
    }

    private static AccessRule RuleOf(SourceAcl acl) =>
        new(acl.Principal, (AccessOperation)acl.Operation, (AccessResource)acl.ResourceType, acl.ResourceName)
        {
            Pattern = acl.IsPrefix ? AccessPattern.Prefixed : AccessPattern.Literal,
            Host = IPAddress.TryParse(acl.Host, out IPAddress? address) ? address.ToString() : acl.Host,
            Permission = acl.IsDeny ? AccessPermission.Deny : AccessPermission.Allow,
        };

    private static bool HasSubject(SourceAcl acl) =>
        PrincipalNames.IsUser(acl.Principal) && PrincipalNames.IsSubject(acl.Principal[AccessRule.UserPrefix.Length..]);

    private static bool Applies(AccessRule rule) => Enum.IsDefined(rule.Resource) && Enum.IsDefined(rule.Operation);

    /// <summary>Why an ACL cannot be copied to a target on which these settings are set, or null.</summary>
    private static string? FindObstacle(SourceAcl acl, string[] settings) => acl switch
    {
        _ when !Applies(RuleOf(acl)) => "LogBroker has no such resource or operation",
        _ when !PrincipalNames.IsUser(acl.Principal) && !PrincipalNames.IsGroup(acl.Principal) =>
            "only User: and Group: principals are supported",
        _ when PrincipalNames.IsGroup(acl.Principal) && !settings.Contains("Auth:TokenGroupsClaim") =>
            "the target reads no groups from tokens; set Auth:TokenGroupsClaim there",
        { Principal: AccessRule.GroupPrefix + AccessRule.Any } => "* is no wildcard for groups",
        _ when acl.Host != AccessRule.Any && !IPAddress.TryParse(acl.Host, out _) => "its host is not an IP address",
        _ when HasSubject(acl) && !settings.Contains("Auth:PrincipalMappingRules") =>
            "the target names a certificate's user by its common name; set Auth:PrincipalMappingRules=DEFAULT there",
        _ => null,
    };

    private void PlanAdditions(IReadOnlyList<SourceAcl> acls, IReadOnlyList<MirroredRule> existing, string[] writable, string[] settings)
    {
        // An ACL that only another source's mirror has added is added again, so that it stays when that source loses it.
        HashSet<AccessRule> present = [.. existing.Where(r => r.Sources.Count == 0 || r.Sources.Contains(SourceId)).Select(r => r.Rule)];
        bool allowsTooMuch = false;
        foreach (SourceAcl acl in acls)
        {
            AccessRule rule = RuleOf(acl);
            if (FindObstacle(acl, settings) is { } obstacle)
            {
                allowsTooMuch |= acl.IsDeny && Applies(rule);
                string shown = $"{ShownValue.Of(acl.Principal)} {acl.Operation} {acl.ResourceType} {ShownValue.Of(acl.ResourceName)}";
                Notes.Add(new MirrorNote($"ACL {(acl.IsDeny ? "DENY" : "ALLOW")} {shown}", "it is not copied: " + obstacle));
            }
            else if (acl is { IsDeny: true, Principal: "User:*", Host: AccessRule.Any, Operation: SourceOperation.Write }
                && rule.Resource == AccessResource.Topic && !present.Contains(rule) && writable.FirstOrDefault(rule.Covers) is { } topic)
            {
                _lacksDeny = true;
                Notes.Add(new MirrorNote($"ACL {rule}", $"it is not copied, because it would stop the producers of topic {topic}"));
            }
            else if (present.Add(rule))
            {
                Added.Add(rule);
            }
        }

        if (allowsTooMuch)
        {
            _lacksDeny = true;
            Added.Clear();
            Notes.Add(new MirrorNote("ACLs", "none is copied, because without a DENY the others would allow too much", IsError: true));
        }
    }

    private void PlanRemovals(MirroredRule[] onlyInTarget, string? promotedTopic)
    {
        foreach (AccessRule rule in onlyInTarget.Where(r => r.Sources.Contains(SourceId)).Select(r => r.Rule))
        {
            if (promotedTopic is not null)
            {
                Keep(rule, $"topic {promotedTopic} was promoted from that cluster");
            }
            else if (_lacksDeny && rule.Permission == AccessPermission.Deny)
            {
                Keep(rule, "another DENY cannot be copied");
            }
            else
            {
                Removed.Add(rule);
            }
        }
    }

    private void Keep(AccessRule rule, string reason) => Notes.Add(new MirrorNote(
        $"ACL {rule}", $"the source no longer has it, but it stays, because {reason}; to remove it, use: logbroker acl delete"));

    private async Task AddAsync(LogBrokerClient target, CancellationToken ct)
    {
        foreach (AccessRule[] some in Added.OrderBy(r => r.Permission != AccessPermission.Deny).Chunk(RulesPerRequest))
        {
            if (!await target.Mirrors.CreateRulesAsync(SourceId, some, ct))
            {
                const string Text = "it will not be removed when the source loses it, because a node of the target runs version 0.6.0";
                Notes.AddRange(some.Select(rule => new MirrorNote($"ACL {rule}", Text)));
            }
        }
    }

    private async Task RemoveAsync(LogBrokerClient target, AccessPermission permission, CancellationToken ct)
    {
        foreach (AccessRule[] some in Removed.Where(r => r.Permission == permission).Chunk(RulesPerRequest))
        {
            await target.Mirrors.DeleteRulesAsync(SourceId, some, ct);
        }
    }
}

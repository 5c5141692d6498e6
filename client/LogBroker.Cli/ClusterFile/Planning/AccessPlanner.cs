using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Plans the sections <c>acls</c> and <c>quotas</c>. A request without changes checks the caller's permission.</summary>
internal sealed class AccessPlanner(LogBrokerClient client, ClusterPlan plan, PruneScope prune)
{
    private const int RulesPerRequest = 1_000;

    public async Task PlanAclsAsync(IReadOnlyList<AccessRule> wanted, CancellationToken ct)
    {
        IReadOnlyList<AccessRule> current = await client.Access.ListRulesAsync(filter: null, ct);
        ILookup<AccessPermission, AccessRule> added = wanted.Except(current).ToLookup(rule => rule.Permission);
        AddRuleStep(PlanStage.AddDenies, ChangeAction.Create, [.. added[AccessPermission.Deny]], client.Access.CreateRulesAsync);
        AddRuleStep(PlanStage.AddAllows, ChangeAction.Create, [.. added[AccessPermission.Allow]], client.Access.CreateRulesAsync);
        foreach (string warning in added.SelectMany(rules => rules).Select(PrincipalNames.WarningOf).OfType<string>().Distinct())
        {
            plan.AddNote(warning);
        }

        // In one step, with the DENYs last: the caller may be removing its own permission to do that.
        AccessRule[] removed = [.. current.Except(wanted).Where(IsPruned).OrderBy(rule => rule.Permission == AccessPermission.Deny)];
        AddRuleStep(
            PlanStage.RemoveAcls, ChangeAction.Delete, removed,
            (rules, ct) => client.Access.DeleteRulesMatchingAnyAsync(rules.Select(AclRules.FilterOf), ct));
    }

    public async Task PlanQuotasAsync(IReadOnlyList<FileQuota> wanted, CancellationToken ct)
    {
        var current = (await client.Access.ListQuotasAsync(ct)).ToDictionary(quota => quota.Entity, quota => quota.Values);
        foreach (FileQuota quota in wanted)
        {
            current.Remove(quota.Entity, out IReadOnlyDictionary<string, double>? values);
            PlanQuota(quota, values ?? new Dictionary<string, double>());
        }

        foreach ((QuotaEntity entity, IReadOnlyDictionary<string, double> values) in current.Where(quota => IsPruned(quota.Key)))
        {
            PlanQuota(new FileQuota(entity, new Dictionary<string, double>()), values);
        }
    }

    /// <summary>A rule or a quota that no file can have is never pruned.</summary>
    private bool IsPruned(AccessRule rule) =>
        prune.Has(rule.Resource == AccessResource.Cluster ? null : rule.Name) && AccessSectionReader.ProblemOf(rule) is null;

    private bool IsPruned(QuotaEntity entity) => prune.Has(entity.User ?? entity.ClientId) && entity.ClientId != QuotaArguments.Default;

    private void AddRuleStep(PlanStage stage, ChangeAction action, AccessRule[] rules, Func<AccessRule[], CancellationToken, Task> send)
    {
        if (rules.Length > 0)
        {
            plan.Add(new PlanStep(stage, [.. rules.Select(rule => new PlannedChange(action, "acl", AclRules.TextOf(rule)))], RunAsync)
            {
                Validate = ct => client.Access.CreateRulesAsync([], ct),
            });
        }

        async Task RunAsync(CancellationToken ct)
        {
            foreach (AccessRule[] some in rules.Chunk(RulesPerRequest))
            {
                await send(some, ct);
            }
        }
    }

    private void PlanQuota(FileQuota quota, IReadOnlyDictionary<string, double> current)
    {
        Dictionary<string, double> set = quota.Values.Except(current).ToDictionary();
        string[] unset = [.. current.Keys.Except(quota.Values.Keys)];
        if (!IsPruned(quota.Entity))
        {
            plan.AddKept($"the quota for {quota.Entity}", unset);
            unset = [];
        }

        if (set.Count + unset.Length == 0)
        {
            return;
        }

        IEnumerable<string> transitions = set.Keys.Concat(unset).Select(key => PlannedChange.Transition(
            key, current.TryGetValue(key, out double before) ? before : null, set.TryGetValue(key, out double after) ? after : null));
        (ChangeAction action, IEnumerable<string> details) = (current.Count, quota.Values.Count) switch
        {
            (0, _) => (ChangeAction.Create, PlannedChange.Pairs(set)),
            (_, 0) => (ChangeAction.Delete, PlannedChange.Pairs(current)),
            _ => (ChangeAction.Update, transitions),
        };
        var change = new PlannedChange(action, "quota", quota.Entity.ToString(), string.Join(", ", details));
        plan.Add(new PlanStep(PlanStage.ChangeQuotas, [change], ct => client.Access.AlterQuotasAsync(quota.Entity, set, unset, ct))
        {
            Validate = ct => client.Access.AlterQuotasAsync(quota.Entity, [], [], ct),
            Line = action == ChangeAction.Delete ? null : quota.Line,
        });
    }
}

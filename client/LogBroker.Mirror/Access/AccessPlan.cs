using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Access;

/// <summary>The changes of ACLs, and the quotas of the source that the target lacks. No quota is ever removed.</summary>
internal sealed class AccessPlan
{
    private readonly List<MirrorNote> _notes = [];

    private AccessPlan(AclPlan acls) => Acls = acls;

    public AclPlan Acls { get; }

    public List<(QuotaEntity Entity, string Key, double Value)> Quotas { get; } = [];

    public IEnumerable<MirrorNote> Notes => Acls.Notes.Concat(_notes);

    /// <param name="clusters">The clusters.</param>
    /// <param name="promotedTopic">A selected topic that is known to have been promoted, even if it was deleted since; or null.</param>
    /// <param name="ct">Cancels the calls.</param>
    public static async Task<AccessPlan> ReadAsync(MirrorClusters clusters, string? promotedTopic, CancellationToken ct)
    {
        IReadOnlyList<QuotaDescription> quotas = await clusters.Target.Access.ListQuotasAsync(ct);
        var plan = new AccessPlan(await AclPlan.ReadAsync(clusters, ct));
        plan.AddQuotas(await clusters.Source.GetQuotasAsync(ct), quotas);
        plan.AddUsers(await clusters.Source.GetScramUsersAsync(ct), await clusters.Target.Access.ListUsersAsync(ct));
        if (!clusters.Options.ConvertsExisting && (promotedTopic ?? plan.Acls.PromotedTopic) is { } promoted)
        {
            plan.DropChanges(promoted);
        }

        return plan;
    }

    public async Task ApplyAsync(LogBrokerClient target, CancellationToken ct)
    {
        await Acls.ApplyAsync(target, ct);
        foreach ((QuotaEntity entity, string key, double value) in Quotas)
        {
            await target.Access.SetQuotaAsync(entity, key, value, ct);
        }
    }

    private void DropChanges(string promotedTopic)
    {
        if (Acls.Added.Count + Quotas.Count > 0)
        {
            string text = $"none is copied, because topic {promotedTopic} was promoted from this source, and the target may have changed "
                + "them since; to copy them, leave out the promoted topics with --exclude-topics";
            _notes.Add(new MirrorNote("ACLs and quotas", text, IsError: true));
        }

        Acls.Added.Clear();
        Acls.Removed.Clear();
        Quotas.Clear();
    }

    private void AddQuotas(IReadOnlyList<SourceQuota>? quotas, IReadOnlyList<QuotaDescription> existing)
    {
        if (quotas is null)
        {
            _notes.Add(new MirrorNote("quotas", "Kafka before 2.6 cannot list them; set them with: logbroker quota set"));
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
                    _notes.Add(new MirrorNote($"quota {entity}", $"{key} is not copied: LogBroker has no such quota"));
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
        _notes.AddRange(users is null
            ? [new MirrorNote("each SCRAM user", Text)]
            : users.Except(existing.Select(u => u.Name)).Select(user => new MirrorNote("user " + ShownValue.Of(user), Text)));
    }
}

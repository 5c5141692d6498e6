using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Compares a cluster with a file. It reads only what the file's sections need, and changes nothing.</summary>
internal sealed class ClusterPlanner(LogBrokerClient client, TopicSurvey survey, PruneScope prune, FileProblems problems)
{
    private readonly ClusterPlan _plan = new(problems);

    /// <param name="file">The file.</param>
    /// <param name="validates">True to let the broker check each step, which needs the permissions to run it.</param>
    /// <param name="ct">Ends the wait.</param>
    public async Task<ClusterPlan> PlanAsync(ClusterFile file, bool validates, CancellationToken ct)
    {
        var limits = new LimitPlanner(client, _plan, prune);
        if (file.Limits is not null)
        {
            await limits.PlanAsync(file.Limits, ct);
        }

        var defaults = new DefaultsPlanner(client, _plan, prune);
        if (file.Defaults is not null)
        {
            await defaults.PlanAsync(file.Defaults, ct);
            if (validates)
            {
                await defaults.PreviewAsync(file.Defaults, ct);
            }
        }

        var topics = new TopicPlanner(client, _plan, prune, defaults.Effect);
        Dictionary<string, TopicDescription> current = file is { Topics: null, Queues: null }
            ? []
            : (await client.Topics.ListAsync(includeInternal: false, ct).ToListAsync(ct)).ToDictionary(topic => topic.Name);
        await PlanTopicsAndQueuesAsync(file, current, topics, ct);
        await PlanAccessAsync(file, ct);
        if (validates)
        {
            await _plan.ValidateAsync(ct);
            await limits.CheckAsync(file, current, ct);
            TopicConfigChange[] others = [.. defaults.Effect.Topics.Where(change => !topics.Configured.Contains(change.Topic))];
            _plan.AddEffects(await SettingsPlan.OfDefaultsAsync(client, defaults.Effect with { Topics = others }, ct));
        }

        return _plan;
    }

    private async Task PlanTopicsAndQueuesAsync(
        ClusterFile file, Dictionary<string, TopicDescription> current, TopicPlanner topics, CancellationToken ct)
    {
        foreach (FileTopic topic in file.Topics ?? [])
        {
            topics.Plan(topic, current.GetValueOrDefault(topic.Name));
        }

        if (file.Topics is not null)
        {
            await new TopicPruning(client, survey, _plan, prune).PlanAsync(file, current.Values, ct);
        }

        if (file.Queues is not null)
        {
            HashSet<string> known = [.. current.Keys, .. (file.Topics ?? []).Select(topic => topic.Name)];
            await new QueuePlanner(client, _plan, prune).PlanAsync(file.Queues, known, ct);
        }
    }

    private async Task PlanAccessAsync(ClusterFile file, CancellationToken ct)
    {
        var access = new AccessPlanner(client, _plan, prune);
        if (file.Acls is not null)
        {
            await access.PlanAclsAsync(file.Acls, ct);
        }

        if (file.Quotas is not null)
        {
            await access.PlanQuotasAsync(file.Quotas, ct);
        }
    }
}

using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Plans the section <c>defaults</c>, which is changed in one request.</summary>
internal sealed class DefaultsPlanner(LogBrokerClient client, ClusterPlan plan, PruneScope prune)
{
    /// <summary>The effect of the step; empty until <see cref="PreviewAsync"/>.</summary>
    public ClusterDefaultsUpdate Effect { get; private set; } = new([], [], 0);

    private Dictionary<string, string> Set { get; } = [];

    private List<string> Unset { get; } = [];

    public async Task PlanAsync(FileSettings wanted, CancellationToken ct)
    {
        Dictionary<string, ClusterDefault> current = (await client.Cluster.ListDefaultsAsync(ct)).ToDictionary(entry => entry.Key);
        List<PlannedChange> changes = [];
        foreach ((string key, string value) in wanted.Values)
        {
            // A built-in value is set too, because another version may have another one.
            ClusterDefault? before = current.GetValueOrDefault(key);
            if (before?.Value != value || before.Origin == ConfigOrigin.Default)
            {
                Set[key] = value;
                changes.Add(new PlannedChange(ChangeAction.Update, "default", key, $"{before?.Value} -> {value}"));
            }
        }

        ClusterDefault[] others = [.. current.Values.Where(d => d.Origin == ConfigOrigin.Cluster && !wanted.Values.ContainsKey(d.Key))];
        if (prune.HasEverything)
        {
            Unset.AddRange(others.Select(other => other.Key));
            changes.AddRange(others.Select(other => new PlannedChange(ChangeAction.Delete, "default", other.Key, other.Value)));
        }
        else
        {
            plan.AddKept("the cluster", [.. others.Select(other => $"the default {other.Key}={other.Value}")]);
        }

        if (changes.Count > 0)
        {
            plan.Add(new PlanStep(PlanStage.ChangeDefaults, changes, ct => client.Cluster.UpdateDefaultsAsync(Set, Unset, false, ct)));
        }
    }

    /// <summary>Lets the broker check the step. The topics' steps depend on the result.</summary>
    public async Task PreviewAsync(FileSettings wanted, CancellationToken ct)
    {
        try
        {
            if (Set.Count + Unset.Count > 0)
            {
                Effect = await client.Cluster.UpdateDefaultsAsync(Set, Unset, validateOnly: true, ct);
            }
        }
        catch (LogBrokerException e)
        {
            if (!plan.TryAddRefusal(e, "defaults", wanted.LineNamedBy(e.Message)))
            {
                throw;
            }
        }
    }
}

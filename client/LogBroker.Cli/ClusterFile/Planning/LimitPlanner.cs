using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;
using DefaultKeys = LogBroker.Metadata.DefaultKeys;

namespace LogBroker.Cli;

/// <summary>
/// Plans the section <c>limits</c>. A limit is loosened before the topics change, and tightened afterwards: a cluster may have topics that
/// are older than a limit and break it, and its file must fit an empty cluster.
/// </summary>
internal sealed class LimitPlanner(LogBrokerClient client, ClusterPlan plan, PruneScope prune)
{
    public const string DurabilityKey = "durability";

    private readonly Dictionary<string, PrefixLimits> _loosened = [];
    private IReadOnlyList<PrefixUsageDescription>? _usage;

    public async Task PlanAsync(IReadOnlyList<FileLimits> wanted, CancellationToken ct)
    {
        _usage = await client.Cluster.ListLimitsAsync(ct);
        Dictionary<string, PrefixLimits> current = _usage.ToDictionary(usage => usage.Limits.Prefix, usage => usage.Limits);
        foreach (FileLimits listed in wanted)
        {
            var none = new PrefixLimits(listed.Prefix);
            PrefixLimits before = current.Remove(listed.Prefix, out PrefixLimits? stored) ? stored : none;
            bool isPruned = prune.Has(listed.Prefix);
            if (!isPruned)
            {
                plan.AddKept($"prefix {listed.Prefix}", [.. LimitCommands.ValuesOf(before).Keys.Except(listed.Limits.Values.Keys)]);
            }

            PrefixLimits after =
                listed.Limits.Values.Aggregate(isPruned ? none : before, (all, limit) => LimitCommands.With(all, limit.Key, limit.Value));
            PlanChange(before, after, listed.Line);
        }

        foreach (PrefixLimits unlisted in current.Values.Where(limits => prune.Has(limits.Prefix)))
        {
            PlanChange(unlisted, new PrefixLimits(unlisted.Prefix), line: null);
        }
    }

    /// <summary>Checks the file's topics together, against the limits that hold while they change. The broker checks each alone.</summary>
    public async Task CheckAsync(ClusterFile file, Dictionary<string, TopicDescription> current, CancellationToken ct)
    {
        FileTopic[] topics = [.. file.Topics ?? []];
        if (plan.Problems.Count > 0 || !plan.Changes.Exists(change => change.Kind == "topic"))
        {
            return;
        }

        string? partitionsOfNew = file.Defaults?.Values.GetValueOrDefault(DefaultKeys.Partitions);
        try
        {
            _usage ??= await client.Cluster.ListLimitsAsync(ct);
            partitionsOfNew ??= (await client.Cluster.ListDefaultsAsync(ct)).First(entry => entry.Key == DefaultKeys.Partitions).Value;
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.NotAuthorized or ErrorCode.UnsupportedVersion)
        {
            plan.AddNote("the limits could not be read, so the topics were checked against them one by one, and not together");
            return;
        }

        int Added(FileTopic topic) => current.TryGetValue(topic.Name, out TopicDescription? existing)
            ? (topic.Partitions ?? existing.Partitions.Count) - existing.Partitions.Count
            : topic.Partitions ?? int.Parse(partitionsOfNew, CultureInfo.InvariantCulture);
        int total = current.Values.Sum(topic => topic.Partitions.Count);
        CheckPartitions(topics, Added, total, Limits.PartitionsPerNodeMax, "the cluster's limit");
        foreach (PrefixUsageDescription usage in _usage)
        {
            PrefixLimits limits = _loosened.GetValueOrDefault(usage.Limits.Prefix, usage.Limits);
            FileTopic[] matching = Array.FindAll(topics, topic => limits.Matches(topic.Name));
            CheckPartitions(matching, Added, usage.Partitions, limits.PartitionsMax, $"the limit of prefix {limits.Prefix}");
            foreach (FileTopic topic in matching.Where(topic => !current.ContainsKey(topic.Name) && Breaks(topic, limits)))
            {
                plan.Problems.Add(topic.Line, $"topic {topic.Name} would break the limits {limits}", ExitCode.Conflict);
            }
        }
    }

    /// <summary>The broker raises an even number of replicas by one.</summary>
    private static bool Breaks(FileTopic topic, PrefixLimits limits) => (topic.Replicas | 1) < limits.ReplicasMin
        || (!limits.AllowsMemoryDurability && topic.Config.Values.GetValueOrDefault(DurabilityKey) == "memory");

    private static PrefixLimits Looser(PrefixLimits one, PrefixLimits other) => new(one.Prefix)
    {
        PartitionsMax = (one.PartitionsMax, other.PartitionsMax) is (int a, int b) ? Math.Max(a, b) : null,
        BytesMax = (one.BytesMax, other.BytesMax) is (long c, long d) ? Math.Max(c, d) : null,
        ReplicasMin = (one.ReplicasMin, other.ReplicasMin) is (int e, int f) ? Math.Min(e, f) : null,
        AllowsMemoryDurability = one.AllowsMemoryDurability || other.AllowsMemoryDurability,
    };

    private static PlannedChange Describe(PrefixLimits before, PrefixLimits after)
    {
        Dictionary<string, string> was = LimitCommands.ValuesOf(before);
        Dictionary<string, string> now = LimitCommands.ValuesOf(after);
        IEnumerable<string> transitions = PrefixUse.Keys.Where(key => was.GetValueOrDefault(key) != now.GetValueOrDefault(key))
            .Select(key => PlannedChange.Transition(key, was.GetValueOrDefault(key), now.GetValueOrDefault(key)));
        (ChangeAction action, IEnumerable<string> details) = (before.IsEmpty, after.IsEmpty) switch
        {
            (true, _) => (ChangeAction.Create, PlannedChange.Pairs(now)),
            (_, true) => (ChangeAction.Delete, PlannedChange.Pairs(was)),
            _ => (ChangeAction.Update, transitions),
        };
        return new PlannedChange(action, "limit", after.Prefix, string.Join(", ", details));
    }

    private void CheckPartitions(FileTopic[] topics, Func<FileTopic, int> added, int used, int? max, string limit)
    {
        long more = topics.Sum(topic => (long)added(topic));
        if (more > 0 && used + more > max)
        {
            plan.Problems.Add(
                topics.Last(topic => added(topic) > 0).Line,
                $"the file adds {HumanSize.Counted(more, "partition")} to {used}, and {limit} is {max}; ask for fewer",
                ExitCode.Conflict);
        }
    }

    private void PlanChange(PrefixLimits before, PrefixLimits after, int? line)
    {
        PrefixLimits loosened = Looser(before, after);
        _loosened[after.Prefix] = loosened;
        if (loosened != before)
        {
            plan.LoosenedPrefixes.Add(after.Prefix);
            AddStep(PlanStage.LoosenLimits, before, loosened, line);
        }

        if (after != loosened)
        {
            AddStep(PlanStage.TightenLimits, loosened, after, line);
        }
    }

    private void AddStep(PlanStage stage, PrefixLimits before, PrefixLimits after, int? line) =>
        plan.Add(new PlanStep(stage, [Describe(before, after)], ct => client.Cluster.SetLimitsAsync(after, validateOnly: false, ct))
        {
            Validate = ct => client.Cluster.SetLimitsAsync(after, validateOnly: true, ct),
            Line = line,
        });
}

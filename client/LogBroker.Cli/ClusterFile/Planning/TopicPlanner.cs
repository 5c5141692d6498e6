using LogBroker.Client;
using LogBroker.Protocol;
using DefaultKeys = LogBroker.Metadata.DefaultKeys;
using TopicConfigKeys = LogBroker.Metadata.TopicConfigKeys;

namespace LogBroker.Cli;

/// <summary>Plans the creation and the changes of the topics that a file lists.</summary>
/// <param name="client">The cluster.</param>
/// <param name="plan">Gets the steps.</param>
/// <param name="prune">The topics that lose the settings that the file lacks.</param>
/// <param name="defaults">The plan's change of the cluster's defaults.</param>
internal sealed class TopicPlanner(LogBrokerClient client, ClusterPlan plan, PruneScope prune, ClusterDefaultsUpdate defaults)
{
    private readonly HashSet<string> _configured = [];
    private readonly Dictionary<string, FileTopic> _createdByFoldedName = [];
    private readonly ListedQueues _queues = new();

    /// <summary>The topics whose settings change. Their steps report what the new defaults delete of them, too.</summary>
    public IReadOnlySet<string> Configured => _configured;

    /// <param name="wanted">The topic in the file.</param>
    /// <param name="current">The topic in the cluster, or null.</param>
    public void Plan(FileTopic wanted, TopicDescription? current)
    {
        if (current is null)
        {
            PlanCreation(wanted);
            return;
        }

        if (wanted.Replicas is { } replicas && !TopicComparison.HasReplicas(current, replicas))
        {
            plan.Problems.Add(
                wanted.Line,
                $"topic {wanted.Name} has {HumanSize.Counted(current.ReplicationFactor, "replica")}, not {replicas}; change that with: "
                + $"logbroker cluster reassign --topic {wanted.Name} --replicas {replicas} --apply --wait",
                ExitCode.Conflict);
        }

        PlanPartitions(wanted, current);
        PlanConfig(wanted, current);
    }

    /// <summary>True for a setting that the broker gives a topic by itself, so that a file need not have it.</summary>
    private static bool IsFromBroker(string key, Dictionary<string, string> own) => key switch
    {
        SettingValues.ArchiveKey or TopicConfigKeys.DeadLetters or TopicConfigKeys.InheritedRetention => true,
        TopicConfigKeys.RetentionMs => own[key] == "-1" && own.GetValueOrDefault(TopicConfigKeys.DeadLetters) == "true",
        _ => false,
    };

    /// <summary>A value that a topic only inherits is set too, because the default may change.</summary>
    private static bool IsSatisfied(string key, string value, Dictionary<string, string> own)
    {
        bool hasDefault = DefaultKeys.Find(key)?.TopicKey is not null;
        return value == (own.GetValueOrDefault(key) ?? (hasDefault ? null : SettingValues.BuiltInOfTopic(key)));
    }

    private void PlanCreation(FileTopic topic)
    {
        // The broker checks each new name only against the topics that exist.
        string folded = topic.Name.Replace('.', '_');
        if (!_createdByFoldedName.TryAdd(folded, topic))
        {
            plan.Problems.Add(
                topic.Line, $"topic {topic.Name} collides with {_createdByFoldedName[folded].Name}: they differ only in '.' and '_'");
        }

        List<string> details = [.. PlannedChange.Pairs(topic.Config.Values)];
        if (topic.Replicas is { } replicas)
        {
            details.Insert(0, HumanSize.Counted(replicas, "replica"));
        }

        if (topic.Partitions is { } partitions)
        {
            details.Insert(0, HumanSize.Counted(partitions, "partition"));
        }

        var change = new PlannedChange(ChangeAction.Create, "topic", topic.Name, string.Join(", ", details));
        plan.Add(new PlanStep(PlanStage.CreateTopics, [change], ct => client.Topics.CreateAsync(topic.Name, Configure, false, ct))
        {
            Validate = ct => client.Topics.CreateAsync(topic.Name, Configure, validateOnly: true, ct),
            Line = topic.Line,
            Settings = topic.Config,
        });

        void Configure(TopicSpec spec)
        {
            spec.Partitions = topic.Partitions ?? 0;
            spec.ReplicationFactor = topic.Replicas ?? 0;
            foreach ((string key, string value) in topic.Config.Values)
            {
                spec.Config[key] = value;
            }
        }
    }

    private void PlanPartitions(FileTopic topic, TopicDescription current)
    {
        int before = current.Partitions.Count;
        if (topic.Partitions is not { } after || after == before)
        {
            return;
        }

        if (after < before)
        {
            plan.Problems.Add(
                topic.Line,
                $"topic {topic.Name} has {before} partitions, and cannot shrink to {after}; write {before}, or copy it to a new topic "
                + "with: logbroker topic copy --repartition",
                ExitCode.Conflict);
            return;
        }

        string detail = $"{PlannedChange.Transition("partitions", before, after)}; keys may map to other partitions afterwards";
        var change = new PlannedChange(ChangeAction.Update, "topic", topic.Name, detail);
        plan.Add(new PlanStep(PlanStage.AddPartitions, [change], ct => client.Topics.AddPartitionsAsync(topic.Name, after, false, ct))
        {
            Validate = ct => client.Topics.AddPartitionsAsync(topic.Name, after, validateOnly: true, ct),
            Line = topic.Line,
        });
    }

    private void PlanConfig(FileTopic topic, TopicDescription current)
    {
        Dictionary<string, string> own = TopicComparison.OwnConfig(current);
        Dictionary<string, string> set = topic.Config.Values.Where(wanted => !IsSatisfied(wanted.Key, wanted.Value, own)).ToDictionary();
        string[] unset = [.. own.Keys.Where(key => !topic.Config.Values.ContainsKey(key) && !IsFromBroker(key, own))];
        if (!prune.Has(topic.Name))
        {
            plan.AddKept($"topic {topic.Name}", [.. unset.Select(key => $"{key}={own[key]}")]);
            unset = [];
        }

        if (set.Count + unset.Length == 0)
        {
            return;
        }

        IEnumerable<string> details = set.Keys.Concat(unset).Order(StringComparer.Ordinal)
            .Select(key => PlannedChange.Transition(key, TopicComparison.ValueOf(current, key), set.GetValueOrDefault(key)));
        var change = new PlannedChange(ChangeAction.Update, "topic", topic.Name, string.Join(", ", details));

        // The broker drops this mark whenever the time limit is set.
        if (set.ContainsKey(TopicConfigKeys.RetentionMs)
            && topic.Config.Values.TryGetValue(TopicConfigKeys.InheritedRetention, out string? mark))
        {
            set[TopicConfigKeys.InheritedRetention] = mark;
        }

        Dictionary<string, string> inherited = NewDefaultsExcept([.. own.Keys.Except(unset), .. set.Keys]);
        AddConfigStep(topic, current, change, set.Concat(inherited).ToDictionary(), [.. unset.Except(inherited.Keys)]);
        if (inherited.Count > 0)
        {
            Dictionary<string, string> none = [];
            plan.Add(new PlanStep(
                PlanStage.InheritDefaults, [], ct => client.Topics.UpdateAsync(topic.Name, none, inherited.Keys, false, ct)));
        }
    }

    /// <summary>
    /// The new defaults that a topic will inherit. It has them as its own until the defaults are changed, because its new settings
    /// together with the old defaults might delete records, and so might its old settings together with the new defaults.
    /// </summary>
    private Dictionary<string, string> NewDefaultsExcept(string[] ownKeys)
    {
        Dictionary<string, string> values = defaults.Changes
            .Where(change => change.Before.Value != change.After.Value && DefaultKeys.Find(change.After.Key)?.TopicKey is not null)
            .ExceptBy(ownKeys, change => change.After.Key)
            .ToDictionary(change => change.After.Key, change => change.After.Value);
        if (values.ContainsKey(TopicConfigKeys.RetentionMs) && !ownKeys.Contains(TopicConfigKeys.InheritedRetention))
        {
            values[TopicConfigKeys.InheritedRetention] = "true"; // so that it waits for queues, as a default does
        }

        return values;
    }

    private void AddConfigStep(
        FileTopic topic, TopicDescription current, PlannedChange change, Dictionary<string, string> set, string[] unset)
    {
        _configured.Add(topic.Name);
        plan.Add(new PlanStep(PlanStage.ConfigureTopics, [change], ct => client.Topics.UpdateAsync(topic.Name, set, unset, false, ct))
        {
            Validate = async ct => plan.AddEffects(await SettingsPlan.OfTopicAsync(client, current, await PreviewAsync(ct), _queues, ct)),
            Line = topic.Line,
            Settings = topic.Config,
        });

        async Task<TopicDescription> PreviewAsync(CancellationToken ct)
        {
            try
            {
                return await client.Topics.UpdateAsync(topic.Name, set, unset, validateOnly: true, ct);
            }
            catch (LogBrokerException e) when (plan.IsForLoosenedLimit(e))
            {
                Dictionary<string, string> others = set.Where(setting => setting.Key != LimitPlanner.DurabilityKey).ToDictionary();
                return await client.Topics.UpdateAsync(topic.Name, others, [.. unset.Except([LimitPlanner.DurabilityKey])], true, ct);
            }
        }
    }
}

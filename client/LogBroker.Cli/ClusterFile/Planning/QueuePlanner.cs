using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Plans the section <c>queues</c>.</summary>
internal sealed class QueuePlanner(LogBrokerClient client, ClusterPlan plan, PruneScope prune)
{
    private static readonly IReadOnlyDictionary<string, string> OfNewQueue = NewQueueSettings.For(firstTopic: "");

    /// <summary>The settings that a queue was given, without its id and its dead-letter topic.</summary>
    public static Dictionary<string, string> SettingsUnlikeNewQueue(QueueDefinition queue) => queue.Settings
        .Where(setting => setting.Key is not (NewQueueSettings.IdKey or QueueSetting.DeadLetterTopic))
        .Where(setting => OfNewQueue.TryGetValue(setting.Key, out string? usual) ? setting.Value != usual : !setting.IsDefault)
        .ToDictionary(setting => setting.Key, setting => setting.Value);

    public static string DeadLetterTopicOfNew(FileQueue queue) => queue.Config.Values.GetValueOrDefault(QueueSetting.DeadLetterTopic)
        ?? NewQueueSettings.For(queue.Topics[0])[QueueSetting.DeadLetterTopic];

    /// <param name="wanted">The queues in the file.</param>
    /// <param name="topics">The topics that are in the cluster or in the file.</param>
    /// <param name="ct">Ends the wait.</param>
    public async Task PlanAsync(IReadOnlyList<FileQueue> wanted, HashSet<string> topics, CancellationToken ct)
    {
        Dictionary<string, QueueDefinition> current = (await client.Queues.ListAsync(ct).ToListAsync(ct)).ToDictionary(queue => queue.Name);
        foreach (FileQueue queue in wanted)
        {
            foreach (string missing in queue.Topics.Where(topic => !topics.Contains(topic)))
            {
                plan.Problems.Add(
                    queue.Line, $"queue {queue.Name} reads topic {missing}, which does not exist; add it to topics", ExitCode.NotFound);
            }

            if (current.Remove(queue.Name, out QueueDefinition? existing))
            {
                PlanUpdate(queue, existing);
            }
            else
            {
                PlanCreation(queue);
            }
        }

        foreach (string unlisted in current.Keys.Where(prune.Has))
        {
            PlanDeletion(unlisted);
        }
    }

    private void PlanCreation(FileQueue queue)
    {
        string detail = string.Join(", ", [.. queue.Topics.Select(topic => $"topic {topic}"), .. PlannedChange.Pairs(queue.Config.Values)]);
        AddChange(
            queue,
            new PlannedChange(ChangeAction.Create, "queue", queue.Name, detail),
            (validateOnly, ct) => client.Queues.CreateAsync(queue.Name, queue.Topics, queue.Config.Values, validateOnly, ct));
    }

    private void PlanUpdate(FileQueue queue, QueueDefinition current)
    {
        Dictionary<string, string> set = queue.Config.Values.Where(wanted => current.ValueOf(wanted.Key) != wanted.Value).ToDictionary();
        string[] reset = [.. SettingsUnlikeNewQueue(current).Keys.Except(queue.Config.Values.Keys)];
        string[] removed = [.. current.Topics.Except(queue.Topics)];
        if (!prune.Has(queue.Name))
        {
            plan.AddKept(
                $"queue {queue.Name}",
                [.. reset.Select(key => $"{key}={current.ValueOf(key)}"), .. removed.Select(topic => $"topic {topic}")]);
            reset = [];
            removed = [];
        }

        var update = new QueueUpdate
        {
            Set = set.Concat(OfNewQueue.IntersectBy(reset, setting => setting.Key)).ToDictionary(),
            Unset = [.. reset.Except(OfNewQueue.Keys)],
            AddTopics = [.. queue.Topics.Except(current.Topics)],
            RemoveTopics = removed,
        };
        string[] details =
        [
            .. update.AddTopics.Select(topic => $"adds topic {topic}"),
            .. removed.Select(topic => $"removes topic {topic}"),
            .. set.Keys.Concat(reset).Select(key => PlannedChange.Transition(key, current.ValueOf(key), update.Set.GetValueOrDefault(key))),
        ];
        if (details.Length > 0)
        {
            plan.AddLosses(removed.Select(topic => $"queue {queue.Name}: its progress in topic {topic}"));
            AddChange(
                queue,
                new PlannedChange(ChangeAction.Update, "queue", queue.Name, string.Join(", ", details)),
                (validateOnly, ct) => client.Queues.UpdateAsync(queue.Name, update, validateOnly, ct));
        }
    }

    private void AddChange(FileQueue queue, PlannedChange change, Func<bool, CancellationToken, Task> send)
    {
        plan.Add(new PlanStep(PlanStage.ChangeQueues, [change], ct => send(false, ct))
        {
            Validate = ValidateAsync,
            Line = queue.Line,
            Settings = queue.Config,
        });

        async Task ValidateAsync(CancellationToken ct)
        {
            try
            {
                await send(true, ct);
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
            {
                // An earlier stage creates the topic. The broker looks for the topics last, so the rest of the request is valid.
            }
        }
    }

    private void PlanDeletion(string queue)
    {
        var change = new PlannedChange(ChangeAction.Delete, "queue", queue);
        plan.Add(new PlanStep(PlanStage.DeleteQueues, [change], ct => client.Queues.DeleteAsync(queue, validateOnly: false, ct))
        {
            Validate = async ct => plan.AddLosses(await DeletionPlan.OfQueueAsync(client, queue, ct)),
        });
    }
}

using LogBroker.Client;
using LogBroker.Protocol;
using TopicConfigKeys = LogBroker.Metadata.TopicConfigKeys;

namespace LogBroker.Cli;

/// <summary>Plans the deletion of the topics that are pruned.</summary>
internal sealed class TopicPruning(LogBrokerClient client, TopicSurvey survey, ClusterPlan plan, PruneScope prune)
{
    /// <param name="file">The file, which has the section <c>topics</c>.</param>
    /// <param name="current">The cluster's topics.</param>
    /// <param name="ct">Ends the wait.</param>
    public async Task PlanAsync(ClusterFile file, IReadOnlyCollection<TopicDescription> current, CancellationToken ct)
    {
        TopicDescription[] unlisted = [.. current.Where(t => prune.Has(t.Name)).ExceptBy(file.Topics!.Select(t => t.Name), t => t.Name)];
        if (unlisted.Length == 0)
        {
            return;
        }

        List<QueueDefinition> queues = await client.Queues.ListAsync(ct).ToListAsync(ct);
        HashSet<string?> deadLetterTopics =
            [.. queues.Select(queue => queue.DeadLetterTopic), .. (file.Queues ?? []).Select(QueuePlanner.DeadLetterTopicOfNew)];
        deadLetterTopics.UnionWith(current.Where(topic => prune.Has(topic.Name) && HasDeadLetters(topic)).Select(topic => topic.Name));
        HashSet<string> replays = [.. deadLetterTopics.Select(name => name + TopicName.ReplaysSuffix)];
        foreach (TopicDescription topic in unlisted)
        {
            if (deadLetterTopics.Contains(topic.Name))
            {
                plan.AddNote($"topic {topic.Name} is not pruned, because it is a dead-letter topic");
            }
            else if (replays.Contains(topic.Name))
            {
                plan.AddNote($"topic {topic.Name} is not pruned, because it stores which dead letters were replayed");
            }
            else if (topic.Mirror is not null)
            {
                plan.AddNote($"topic {topic.Name} is not pruned, because it is a mirror topic");
            }
            else if (file.Queues?.FirstOrDefault(queue => queue.Topics.Contains(topic.Name)) is { } reader)
            {
                plan.Problems.Add(
                    reader.Line,
                    $"queue {reader.Name} reads topic {topic.Name}, which --prune would delete; add it to topics",
                    ExitCode.Conflict);
            }
            else
            {
                PlanDeletion(topic);
            }
        }
    }

    /// <summary>The broker marks the dead-letter topics of queues. Those of handlers are known only by their default name.</summary>
    private static bool HasDeadLetters(TopicDescription topic) => topic.Name.EndsWith(TopicName.DeadLettersSuffix, StringComparison.Ordinal)
        || TopicComparison.OwnConfig(topic).GetValueOrDefault(TopicConfigKeys.DeadLetters) == "true";

    /// <summary>Deletes by id, so that a topic that is created again in the meantime stays.</summary>
    private void PlanDeletion(TopicDescription topic)
    {
        var change = new PlannedChange(ChangeAction.Delete, "topic", topic.Name);
        plan.Add(new PlanStep(PlanStage.DeleteTopics, [change], ct => client.Topics.DeleteAsync(topic.Name, topic.TopicId, false, ct))
        {
            Validate = async ct =>
            {
                await client.Topics.DeleteAsync(topic.Name, topic.TopicId, validateOnly: true, ct);
                plan.AddLosses(DeletionPlan.ContentsOf(await survey.SurveyAsync(topic.Name, ct)));
                plan.AddWarnings(await DeletionPlan.WarningsAsync(client, [topic], ct));
            },
        });
    }
}

using System.Globalization;
using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>The effects of a change of a topic's settings, or of the cluster's defaults, on records.</summary>
/// <param name="Deletions">The data that is due for deletion at once, or whose amount is unknown.</param>
/// <param name="Warnings">How records become less safe, even if nothing is due yet, and what waits for a node.</param>
internal sealed record SettingsPlan(IReadOnlyList<string> Deletions, IReadOnlyList<string> Warnings)
{
    private const int ParallelTopics = 16;
    private const int NamedTopicsMax = 5;

    public bool IsHarmless => Deletions.Count == 0 && Warnings.Count == 0;

    /// <param name="client">Counts the records.</param>
    /// <param name="before">The topic now.</param>
    /// <param name="after">The broker's response to the change with validateOnly.</param>
    /// <param name="ct">Cancels the plan.</param>
    public static Task<SettingsPlan> OfTopicAsync(
        LogBrokerClient client, TopicDescription before, TopicDescription after, CancellationToken ct) =>
        OfTopicAsync(client, before, after, new ListedQueues(), ct);

    /// <summary>The same for one of many topics, which share the list of queues.</summary>
    public static Task<SettingsPlan> OfTopicAsync(
        LogBrokerClient client, TopicDescription before, TopicDescription after, ListedQueues queues, CancellationToken ct) =>
        OfTopicsAsync(new PlanLookups(client, ct), queues, [(before, new TopicSettings(after.Config))]);

    /// <param name="client">Counts the records.</param>
    /// <param name="update">The broker's response to the change with validateOnly.</param>
    /// <param name="ct">Cancels the plan.</param>
    public static async Task<SettingsPlan> OfDefaultsAsync(LogBrokerClient client, ClusterDefaultsUpdate update, CancellationToken ct)
    {
        string[] expiring = [.. update.Changes.Select(change => Expiring(change.Before, change.After)).OfType<string>()];
        if (update.Topics.Count == 0)
        {
            return new SettingsPlan(expiring, []);
        }

        var lookups = new PlanLookups(client, ct);
        Lookup<TopicDescription[]> listed =
            await lookups.RunAsync(async limit => await client.Topics.ListAsync(includeInternal: true, limit).ToArrayAsync(limit));
        if (listed.Value is not { } topics)
        {
            return new SettingsPlan(expiring, [$"the effect on the records of the topics is unknown: {listed.Failure}"]);
        }

        SettingsPlan plan = await OfTopicsAsync(lookups, new ListedQueues(),
        [
            .. from change in update.Topics
               join topic in topics on change.Topic equals topic.Name
               select (topic, new TopicSettings(topic.Config).With(change.Values)),
        ]);
        return plan with { Deletions = [.. plan.Deletions, .. expiring] };
    }

    private static string? Expiring(ClusterDefault before, ClusterDefault after)
    {
        string? what = after.Key switch
        {
            "offsets.retention.ms" => "the offsets of groups that have had no member",
            "transactional.id.expiration.ms" => "the transactional ids that have been idle",
            _ => null,
        };
        if (what is null || after.Value == "-1")
        {
            return null;
        }

        long ms = long.Parse(after.Value, CultureInfo.InvariantCulture);
        bool isLower = before.Value == "-1" || ms < long.Parse(before.Value, CultureInfo.InvariantCulture);
        return isLower ? $"{what} for {SettingsChange.Duration(ms)}" : null;
    }

    private static async Task<SettingsPlan> OfTopicsAsync(
        PlanLookups lookups, ListedQueues listed, (TopicDescription Topic, TopicSettings After)[] topics)
    {
        SettingsChange[] changes = [.. topics.Select(one => new SettingsChange(one.Topic.Name, new(one.Topic.Config), one.After))];
        Task<Lookup<QueueDefinition[]>> findingQueues = changes.Any(change => change.MayAffectQueues)
            ? listed.GetAsync(lookups)
            : Task.FromResult(new Lookup<QueueDefinition[]>([], null));
        Task<NodeConditions> findingNodes = changes.Any(change => change.LowersRetention || change.RaisesInSyncReplicas)
            ? NodeConditions.FetchAsync(lookups)
            : Task.FromResult(new NodeConditions([], [], []));

        List<(string Topic, string Text)> deletions = [];
        foreach (SettingsChange[] some in changes.Where(change => change.Before.AreKnown).Chunk(ParallelTopics))
        {
            List<string>[] due = await Task.WhenAll(some.Select(change => DueRecords.DescribeAsync(lookups, change)));
            deletions.AddRange(some.Zip(due, (change, texts) => texts.Select(text => (change.Topic, text))).SelectMany(texts => texts));
        }

        Lookup<QueueDefinition[]> queues = await findingQueues;
        NodeConditions nodes = await findingNodes;
        List<(string Topic, string Text)> warnings = [];
        List<PartitionDescription> shortened = [];
        foreach ((SettingsChange change, TopicDescription topic) in changes.Zip(topics.Select(one => one.Topic)))
        {
            if (!change.Before.AreKnown)
            {
                warnings.Add((topic.Name, "the effect is unknown, without the permission to describe its configuration"));
                continue;
            }

            IEnumerable<string> ofNodes = change.RaisesInSyncReplicas ? change.WarningsOfNodes(topic.Partitions, nodes) : [];
            warnings.AddRange(
                change.Warnings().Concat(change.WarningsOfQueues(queues.Value ?? [])).Concat(ofNodes).Select(text => (topic.Name, text)));
            if (change.LowersRetention)
            {
                shortened.AddRange(topic.Partitions);
            }
        }

        string[] unknownQueues = queues.Value is null ? [$"which queues are affected is unknown: {queues.Failure}"] : [];
        return new SettingsPlan([.. Lines(deletions)], [.. Lines(warnings), .. unknownQueues, .. nodes.OfDeletion(shortened)]);
    }

    /// <summary>Puts the topic before each text. Many topics with the same text share a line.</summary>
    private static IEnumerable<string> Lines(List<(string Topic, string Text)> texts)
    {
        foreach (IGrouping<string, string> same in texts.GroupBy(one => one.Text, one => one.Topic))
        {
            if (same.Count() > NamedTopicsMax)
            {
                string named = string.Join(", ", same.Take(NamedTopicsMax));
                yield return $"each of {named} and {HumanSize.Count(same.Count() - NamedTopicsMax)} more: {same.Key}";
                continue;
            }

            foreach (string topic in same)
            {
                yield return $"{topic}: {same.Key}";
            }
        }
    }
}

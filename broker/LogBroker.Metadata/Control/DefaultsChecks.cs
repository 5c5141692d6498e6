using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Validates a <see cref="DefaultsChange"/>, and finds its effect. Pure.</summary>
internal static class DefaultsChecks
{
    public static Result<DefaultsPlan> Plan(DefaultsChange change, MetadataState state, NodeDefaults own, bool hasArchive)
    {
        ClusterDefaults next = state.Defaults.Stored ?? ClusterDefaults.Initial;
        var errors = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string name in change.Unset)
        {
            if (DefaultKeys.Find(name) is null && !next.Set.ContainsKey(name))
            {
                errors[name] = DefaultKeys.UnknownKey(name);
            }
            else if (change.Set.ContainsKey(name))
            {
                errors[name] = $"{name} is both set and unset";
            }

            next = change.RemovesLeftOutValues ? next.Unset(name) : next with { Set = next.Set.Remove(name) };
        }

        foreach ((string name, string text) in change.Set)
        {
            Result<string> value = Normalize(name, text, hasArchive);
            if (value.IsOk)
            {
                next = next with { Set = next.Set.SetItem(name, value.Value) };
            }
            else
            {
                errors[name] = value.Error.Message;
            }
        }

        if (errors.Count > 0)
        {
            return TopicConfigKeys.InvalidConfig(errors);
        }

        var after = new EffectiveDefaults(next, own);
        if (TopicConfigKeys.Resolve(after.Values.Topic, new Dictionary<string, string>()).Error is { } contradiction)
        {
            return contradiction;
        }

        BrokerError? violation = state.Catalog.Topics
            .Select(topic => state.TopicLimits.CheckConfig(topic, after.ConfigOf(topic.Name, topic.Overrides)))
            .FirstOrDefault(error => error is not null);
        return violation is null ? new DefaultsPlan(state.Defaults, after, [.. Affected(state.Catalog, after)]) : violation;
    }

    private static Result<string> Normalize(string name, string text, bool hasArchive)
    {
        if (DefaultKeys.Find(name) is not { } key)
        {
            return new BrokerError(ErrorCode.InvalidConfig, DefaultKeys.UnknownKey(name));
        }

        const int CharsMax = 256;
        Result<DefaultValues> applied = text.Length > CharsMax
            ? new BrokerError(ErrorCode.InvalidConfig, $"{name}: {ShownValue.Of(text)} is longer than {CharsMax} characters")
            : key.Apply(new DefaultValues(), text);
        if (!applied.IsOk)
        {
            return applied.Error;
        }

        return applied.Value.ArchivesNewTopics && !hasArchive
            ? new BrokerError(ErrorCode.InvalidConfig, $"{name}: \"true\" needs a store that all nodes share; start them with Archive:Url")
            : key.Show(applied.Value);
    }

    private static IEnumerable<AffectedTopic> Affected(TopicCatalog catalog, EffectiveDefaults after)
    {
        foreach (TopicInfo topic in catalog.Topics.Where(t => !TopicName.IsInternal(t.Name)).OrderBy(t => t.Name, StringComparer.Ordinal))
        {
            TopicConfig config = after.ConfigOf(topic.Name, topic.Overrides);
            Dictionary<string, string> changes = TopicConfigKeys.Differences(config, topic.Config);
            if (changes.Count > 0)
            {
                yield return new AffectedTopic(topic.Name, changes);
            }
        }
    }
}

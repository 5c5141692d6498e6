using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Compares a topic with what a file or a command line asks for. Pure.</summary>
internal static class TopicComparison
{
    /// <summary>The topic's own settings that a file may have.</summary>
    /// <exception cref="CliException">The caller may not see them.</exception>
    public static Dictionary<string, string> OwnConfig(TopicDescription topic) => topic.Config.Count == 0
        ? throw new CliException(
            ExitCode.Auth, $"the configuration of topic {topic.Name} is hidden", "it needs the permission describe-configs on the topic")
        : topic.Config.Where(entry => entry.Origin == ConfigOrigin.Topic && SettingValues.IsTopicKeyOfFile(entry.Key))
            .ToDictionary(entry => entry.Key, entry => entry.Value);

    /// <summary>The value in force, wherever it comes from.</summary>
    public static string? ValueOf(TopicDescription topic, string key) =>
        topic.Config.FirstOrDefault(entry => entry.Key == key)?.Value ?? SettingValues.BuiltInOfTopic(key);

    /// <summary>The broker raises an even number by one if it can.</summary>
    public static bool HasReplicas(TopicDescription topic, int wanted) =>
        topic.ReplicationFactor == wanted || (wanted % 2 == 0 && topic.ReplicationFactor == wanted + 1);

    /// <summary>Describes each given count and setting that the topic does not have.</summary>
    public static IEnumerable<string> Differences(
        TopicDescription topic, long? partitions, long? replicas, IReadOnlyDictionary<string, string> config)
    {
        if (partitions is not null && partitions != topic.Partitions.Count)
        {
            yield return $"partitions is {topic.Partitions.Count}, not {partitions}";
        }

        if (replicas is not null && !HasReplicas(topic, (int)replicas))
        {
            yield return $"the replication factor is {topic.ReplicationFactor}, not {replicas}";
        }

        foreach ((string key, string text) in topic.Config.Count == 0 ? [] : config.ToArray())
        {
            Result<string> wanted = SettingValues.OfTopic(key, text);
            string? actual = ValueOf(topic, key);
            if (actual != (wanted.IsOk ? wanted.Value : text))
            {
                yield return $"{key} is {ShownValue.Of(actual ?? "")}, not {ShownValue.Of(text)}";
            }
        }
    }
}

using LogBroker.Protocol;
using YamlDotNet.RepresentationModel;

namespace LogBroker.Cli;

/// <summary>Reads a cluster file, and checks all that needs no cluster. The result is complete only if no problem was added.</summary>
internal sealed class ClusterFileReader(FileProblems problems)
{
    private readonly YamlInput _yaml = new(problems);

    public ClusterFile Read(string text)
    {
        if (_yaml.Load(text) is not { } root)
        {
            return new ClusterFile();
        }

        Dictionary<string, YamlEntry> sections =
            _yaml.Fields(root, "the file", "defaults", "topics", "queues", "acls", "quotas", "limits");
        var access = new AccessSectionReader(_yaml, problems);
        return new ClusterFile
        {
            Defaults = Section("defaults", node => ReadSettings(node, "defaults", SettingValues.OfDefault)),
            Topics = Section("topics", node => _yaml.Entries(node, "topics").ConvertAll(ReadTopic)),
            Queues = Section("queues", node => _yaml.Entries(node, "queues").ConvertAll(ReadQueue)),
            Acls = Section("acls", access.ReadAcls),
            Quotas = Section("quotas", access.ReadQuotas),
            Limits = Section("limits", node => _yaml.Entries(node, "limits").ConvertAll(ReadLimits)),
        };

        T? Section<T>(string name, Func<YamlNode, T> read)
            where T : class => sections.TryGetValue(name, out YamlEntry? section) ? read(section.Value) : null;
    }

    private static Result<string> TopicValue(string key, string text) => SettingValues.IsTopicKeyOfFile(key)
        ? SettingValues.OfTopic(key, text)
        : new BrokerError(ErrorCode.InvalidConfig, $"{key} is set by the broker or by a mirror; leave it out");

    private static Result<string> LimitValue(string key, string text)
    {
        try
        {
            _ = LimitCommands.With(new PrefixLimits(PrefixLimits.AllTopics), key, text);
            return text;
        }
        catch (CliException e)
        {
            string known = PrefixUse.Keys.Contains(key) ? "" : $"; {e.Hint}";
            return new BrokerError(ErrorCode.InvalidArgument, e.Message + known);
        }
    }

    private FileLimits ReadLimits(YamlEntry prefix) =>
        new(prefix.Key, ReadSettings(prefix.Value, $"the limits of {prefix.Key}", LimitValue), prefix.Line);

    private FileTopic ReadTopic(YamlEntry topic)
    {
        CheckTopicName(topic.Key, topic.Line);
        Dictionary<string, YamlEntry> fields = _yaml.Fields(topic.Value, $"topic {topic.Key}", "partitions", "replicas", "config");
        return new FileTopic(
            topic.Key,
            _yaml.Count(fields.GetValueOrDefault("partitions")),
            _yaml.Count(fields.GetValueOrDefault("replicas")),
            ReadSettings(fields.GetValueOrDefault("config")?.Value, "config", TopicValue),
            topic.Line);
    }

    private FileQueue ReadQueue(YamlEntry queue)
    {
        Dictionary<string, YamlEntry> fields = _yaml.Fields(queue.Value, $"queue {queue.Key}", "topics", "config");
        YamlEntry? listed = fields.GetValueOrDefault("topics");
        List<string> topics = listed is null ? [queue.Key] : _yaml.Texts(listed);
        if (queue.Key.Length == 0 || topics.Count == 0)
        {
            problems.Add(queue.Line, $"queue {ShownValue.Of(queue.Key)} needs a name and at least one topic");
        }

        foreach (string topic in topics)
        {
            CheckTopicName(topic, (listed ?? queue).Line);
        }

        FileSettings config = ReadSettings(fields.GetValueOrDefault("config")?.Value, "config", SettingValues.OfQueue);
        return new FileQueue(queue.Key, topics, config, queue.Line);
    }

    private FileSettings ReadSettings(YamlNode? node, string what, Func<string, string, Result<string>> normalize)
    {
        Dictionary<string, string> values = [];
        Dictionary<string, int> lines = [];
        foreach (YamlEntry entry in node is null ? [] : _yaml.Entries(node, what))
        {
            if (_yaml.Text(entry) is not { } text)
            {
                continue;
            }

            if (AmbiguousDuration.ProblemOfSetting(entry.Key, text) is { } ambiguity)
            {
                problems.Add(entry.Line, $"{ambiguity}; {AmbiguousDuration.Hint}");
                continue;
            }

            Result<string> value = normalize(entry.Key, text);
            if (!value.IsOk)
            {
                problems.Add(entry.Line, value.Error.Message);
                continue;
            }

            values[entry.Key] = value.Value;
            lines[entry.Key] = entry.Line;
        }

        return new FileSettings(values) { Lines = lines };
    }

    private void CheckTopicName(string name, int line)
    {
        if (TopicName.Check(name) is { } invalid)
        {
            problems.Add(line, invalid.Message);
        }
        else if (TopicName.IsInternal(name))
        {
            problems.Add(line, $"topic {name} belongs to the broker; leave it out");
        }
    }
}

using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Writes a cluster file with all sections. Everything is sorted, so equal clusters give equal files.</summary>
internal sealed class ClusterFileWriter(TextWriter writer)
{
    private static readonly StringComparer Ordinal = StringComparer.Ordinal;

    private readonly YamlOutput _yaml = new(writer);

    public void Write(ClusterFile file) => _yaml.Document(() =>
    {
        WriteSettings("defaults", file.Defaults!);
        _yaml.Mapping("topics", file.Topics!.OrderBy(topic => topic.Name, Ordinal), WriteTopic);
        _yaml.Mapping("queues", file.Queues!.OrderBy(queue => queue.Name, Ordinal), WriteQueue);
        _yaml.List("acls", Sorted(file.Acls!).GroupBy(rule => rule with { Operation = AccessOperation.All }), WriteAcl);
        _yaml.List("quotas", file.Quotas!.OrderBy(quota => quota.Entity.ToString(), Ordinal), WriteQuota);
        _yaml.Mapping("limits", file.Limits!.OrderBy(each => each.Prefix, Ordinal), each => WriteSettings(each.Prefix, each.Limits));
    });

    private static IEnumerable<AccessRule> Sorted(IEnumerable<AccessRule> rules) => rules
        .OrderBy(rule => rule.Principal, Ordinal).ThenBy(rule => rule.Resource).ThenBy(rule => rule.Name, Ordinal)
        .ThenBy(rule => rule.Pattern).ThenBy(rule => rule.Host, Ordinal).ThenBy(rule => rule.Permission).ThenBy(rule => rule.Operation);

    private void WriteSettings(string key, FileSettings settings) =>
        _yaml.Mapping(key, settings.Values.OrderBy(setting => setting.Key, Ordinal), setting => _yaml.Value(setting.Key, setting.Value));

    private void WriteTopic(FileTopic topic) => _yaml.Mapping(topic.Name, () =>
    {
        _yaml.Value("partitions", topic.Partitions);
        _yaml.Value("replicas", topic.Replicas);
        if (topic.Config.Values.Count > 0)
        {
            WriteSettings("config", topic.Config);
        }
    });

    private void WriteQueue(FileQueue queue) => _yaml.Mapping(queue.Name, () =>
    {
        _yaml.Texts("topics", queue.Topics.Order(Ordinal));
        WriteSettings("config", queue.Config);
    });

    private void WriteAcl(IGrouping<AccessRule, AccessRule> rules)
    {
        AccessRule rule = rules.Key;
        _yaml.Text("principal", rule.Principal);
        _yaml.Texts(RuleOptions.KebabCaseName(rule.Permission), rules.Select(each => RuleOptions.KebabCaseName(each.Operation)));
        _yaml.Text("resource", RuleOptions.KebabCaseName(rule.Resource));
        _yaml.Text("name", rule is { Resource: AccessResource.Cluster, Name: AccessRule.ClusterName } ? null : rule.Name);
        _yaml.Text("pattern", rule.Pattern == AccessPattern.Literal ? null : RuleOptions.KebabCaseName(rule.Pattern));
        _yaml.Text("host", rule.Host == AccessRule.Any ? null : rule.Host);
    }

    private void WriteQuota(FileQuota quota)
    {
        // The reader drops one such prefix, which a name from a token or a certificate may have itself.
        string? user = quota.Entity.User is { } name && AclRules.UserOf(name) != name ? AccessRule.UserPrefix + name : quota.Entity.User;
        _yaml.Text("user", QuotaCommands.Shown(user));
        _yaml.Text("client-id", QuotaCommands.Shown(quota.Entity.ClientId));
        _yaml.Text("ip", QuotaCommands.Shown(quota.Entity.Ip));
        foreach ((string key, double value) in quota.Values.OrderBy(limit => limit.Key, Ordinal))
        {
            _yaml.Value(key, value);
        }
    }
}

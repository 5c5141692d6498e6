using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Protocol;
using YamlDotNet.RepresentationModel;

namespace LogBroker.Cli;

/// <summary>Reads the sections <c>acls</c> and <c>quotas</c> of a cluster file.</summary>
internal sealed class AccessSectionReader(YamlInput yaml, FileProblems problems)
{
    private static readonly string[] EntityKeys = ["user", "client-id", "ip"];

    /// <summary>Returns why a file cannot have a rule, or null. Kafka's tools can store such rules.</summary>
    public static string? ProblemOf(AccessRule rule) => AclRules.HasMisplacedWildcard(rule)
        ? $"name {ShownValue.Of(rule.Name)}: write '*' alone, or leave out the * and add pattern: prefixed"
        : AccessChecks.Check(new AccessChange.OfRule(rule, IsAdded: true))?.Message;

    public List<AccessRule> ReadAcls(YamlNode section)
    {
        Dictionary<AccessRule, int> lines = [];
        foreach (YamlNode item in yaml.Items(section, "acls"))
        {
            int line = YamlInput.LineOf(item);
            foreach (AccessRule rule in ReadRules(item, line))
            {
                if (ProblemOf(rule) is { } problem)
                {
                    problems.Add(line, problem);
                }
                else if (!lines.TryAdd(rule, line))
                {
                    problems.Add(line, $"line {lines[rule]} has this rule too: {AclRules.TextOf(rule)}");
                }
            }
        }

        return [.. lines.Keys];
    }

    public List<FileQuota> ReadQuotas(YamlNode section)
    {
        Dictionary<QuotaEntity, FileQuota> quotas = [];
        foreach (YamlNode item in yaml.Items(section, "quotas"))
        {
            FileQuota quota = ReadQuota(item);
            if (!quotas.TryAdd(quota.Entity, quota))
            {
                problems.Add(quota.Line, $"line {quotas[quota.Entity].Line} has a quota for {quota.Entity} too; join them");
            }
        }

        return [.. quotas.Values];
    }

    private List<AccessRule> ReadRules(YamlNode item, int line)
    {
        int problemsBefore = problems.Count;
        Dictionary<string, YamlEntry> fields =
            yaml.Fields(item, "an ACL", "principal", "allow", "deny", "resource", "name", "pattern", "host");
        string? principal = yaml.Text(fields.GetValueOrDefault("principal"));
        AccessResource? resource = Word(fields.GetValueOrDefault("resource"), Enum.GetValues<AccessResource>());
        AccessPattern? pattern = Word(fields.GetValueOrDefault("pattern"), [AccessPattern.Literal, AccessPattern.Prefixed]);
        string? name = yaml.Text(fields.GetValueOrDefault("name")) ?? (resource == AccessResource.Cluster ? AccessRule.ClusterName : null);
        string host = yaml.Text(fields.GetValueOrDefault("host")) ?? AccessRule.Any;
        (AccessPermission Permission, AccessOperation Operation)[] operations =
        [
            .. Operations(fields.GetValueOrDefault("allow")).Select(operation => (AccessPermission.Allow, operation)),
            .. Operations(fields.GetValueOrDefault("deny")).Select(operation => (AccessPermission.Deny, operation)),
        ];
        if (problems.Count > problemsBefore)
        {
            return [];
        }

        if (principal is null || resource is null || name is null || operations.Length == 0)
        {
            problems.Add(line, "an ACL needs principal, allow or deny, resource, and name");
            return [];
        }

        return
        [
            .. operations.Select(each => new AccessRule(principal, each.Operation, resource.Value, name)
            {
                Pattern = pattern ?? AccessPattern.Literal,
                Host = host,
                Permission = each.Permission,
            }),
        ];
    }

    private List<AccessOperation> Operations(YamlEntry? entry) => entry is null
        ? []
        : [.. yaml.Texts(entry).Select(text => Word(entry, text, Enum.GetValues<AccessOperation>())).OfType<AccessOperation>()];

    private T? Word<T>(YamlEntry? entry, T[] choices)
        where T : struct, Enum => yaml.Text(entry) is { } text ? Word(entry!, text, choices) : null;

    private T? Word<T>(YamlEntry entry, string text, T[] choices)
        where T : struct, Enum
    {
        string[] words = Array.ConvertAll(choices, RuleOptions.KebabCaseName);
        int at = Array.FindIndex(words, word => word.Equals(text, StringComparison.OrdinalIgnoreCase));
        if (at < 0)
        {
            problems.Add(entry.Line, $"{entry.Key}: {ShownValue.Of(text)} is not one of {string.Join(", ", words)}");
            return null;
        }

        return choices[at];
    }

    private FileQuota ReadQuota(YamlNode item)
    {
        List<YamlEntry> entries = yaml.Entries(item, "a quota");
        string? Name(string key)
        {
            YamlEntry? entry = entries.Find(each => each.Key == key);
            string? name = yaml.Text(entry);
            if (name is "")
            {
                problems.Add(entry!.Line, $"{key} is empty; name one, or '{QuotaArguments.Default}' for the default");
            }

            return name == QuotaArguments.Default ? QuotaEntity.Default : name;
        }

        var entity = new QuotaEntity(Name("user") is { } user ? AclRules.UserOf(user) : null, Name("client-id"), Name("ip"));
        YamlEntry[] limits = [.. entries.Where(entry => !EntityKeys.Contains(entry.Key))];
        if (limits.Length == 0)
        {
            problems.Add(YamlInput.LineOf(item), $"a quota needs some of {string.Join(", ", QuotaKeys.All)}");
        }

        Dictionary<string, double> values = [];
        foreach (YamlEntry limit in limits)
        {
            if (ReadQuotaValue(entity, limit) is { } value)
            {
                values[limit.Key] = value;
            }
        }

        return new FileQuota(entity, values, YamlInput.LineOf(item));
    }

    private double? ReadQuotaValue(QuotaEntity entity, YamlEntry limit)
    {
        if (yaml.Text(limit) is not { } text)
        {
            return null;
        }

        double? value = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            ? number
            : QuotaText.Parse(limit.Key, text);
        string? problem = AccessChecks.Check(new AccessChange.OfQuota(entity, limit.Key, value))?.Message;
        if (problem is null && value is null)
        {
            problem = $"{limit.Key}: {ShownValue.Of(text)} is not a number above 0, such as {QuotaText.ExampleOf(limit.Key)}";
        }

        if (problem is not null)
        {
            problems.Add(limit.Line, problem);
        }

        return value;
    }
}

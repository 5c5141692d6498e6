using System.CommandLine;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The options of <c>acl</c>. The same options create ACLs and filter them.</summary>
internal sealed class RuleOptions
{
    private readonly Argument<string?> _user = new("user")
    {
        HelpName = "USER",
        Description = "A user, '*' for every user, or Group:NAME for a group of the identity provider.",
    };

    private readonly Option<string[]> _topics = Options.Repeatable("--topic", "-t", "TOPIC", "A topic, or '*' for every topic.");
    private readonly Option<string[]> _groups = Options.Repeatable("--group", "-g", "GROUP", "A group, or '*' for every group.");
    private readonly Option<string[]> _transactionalIds = Options.Repeatable(
        "--transactional-id", null, "ID", "A transactional id, or '*' for all.");
    private readonly Option<bool> _cluster = Options.Switch("--cluster", null, "The cluster: its state, users, ACLs and quotas.");
    private readonly Option<bool> _prefix = Options.Switch("--prefix", null, "Treat the given resource names as prefixes.");
    private readonly Option<string?> _host = Options.Text("--host", null, "IP", "Only for calls from this address.");
    private readonly Option<string[]> _operations = Options.Repeatable("--operation", null, "NAME,…", $"Some of: {OperationNames}.");
    private readonly Option<bool> _producer = Options.Switch(
        "--producer", null, "write, describe and create on the topics, write on the transactional ids.");
    private readonly Option<bool> _consumer = Options.Switch("--consumer", null, "read and describe on the topics, read on the groups.");
    private readonly Option<string?> _permission =
        Options.Choice("--permission", null, "WHICH", "Only ACLs that allow, or only those that deny.", "allow", "deny");

    private static string OperationNames => string.Join(", ", Enum.GetValues<AccessOperation>().Select(KebabCaseName));

    /// <summary>A value as it is typed and shown: <c>describe-configs</c>.</summary>
    public static string KebabCaseName<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <summary>Gives a command the options of <see cref="Rules"/> or of <see cref="Filters"/>.</summary>
    public CliCommand AddTo(CliCommand command, bool isFilter)
    {
        _user.Arity = isFilter ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne;
        command.Arguments.Add(_user);
        Option[] all = [_topics, _groups, _transactionalIds, _cluster, _prefix, _host, _operations, _producer, _consumer];
        foreach (Option option in isFilter ? all.Append(_permission) : all)
        {
            command.Options.Add(option);
        }

        return command;
    }

    /// <summary>The ACLs that the command line describes.</summary>
    public AccessRule[] Rules(ParseResult given, AccessPermission permission) =>
    [
        .. ExpandFilters(given, AccessPattern.Literal).Select(part => new AccessRule(
            part.Principal!,
            part.Operation ?? throw CliException.Usage("no operation is named; add --producer, --consumer or --operation NAME"),
            part.Resource ?? throw CliException.Usage("no resource is named; add --topic TOPIC, --group GROUP or --cluster"),
            part.Name!)
        {
            Pattern = part.Pattern!.Value,
            Host = part.Host ?? AccessRule.Any,
            Permission = permission,
        }),
    ];

    /// <summary>The filters that the command line describes; <paramref name="pattern"/> applies without <c>--prefix</c>.</summary>
    public AccessRuleFilter[] Filters(ParseResult given, AccessPattern pattern)
    {
        AccessPermission? permission = given.GetValue(_permission) is { } word ? Enum.Parse<AccessPermission>(word, true) : null;
        return [.. ExpandFilters(given, pattern).Select(part => part with { Permission = permission })];
    }

    private AccessRuleFilter[] ExpandFilters(ParseResult given, AccessPattern pattern)
    {
        var common = new AccessRuleFilter
        {
            Principal = given.GetValue(_user) is { } user ? UserNames.PrincipalOf(user, "USER") : null,
            Host = given.GetValue(_host) is { } host ? NotEmpty(host, _host) : null,
            Pattern = given.GetValue(_prefix) ? AccessPattern.Prefixed : null,
        };
        List<AccessRuleFilter> resources =
        [
            .. Named(_topics, AccessResource.Topic), .. Named(_groups, AccessResource.Group),
            .. Named(_transactionalIds, AccessResource.TransactionalId),
        ];
        if (given.GetValue(_cluster))
        {
            resources.Add(common with { Resource = AccessResource.Cluster, Name = AccessRule.ClusterName, Pattern = pattern });
        }

        return [.. WithOperations(given, resources.Count > 0 ? resources : [common]).Distinct()];

        IEnumerable<AccessRuleFilter> Named(Option<string[]> option, AccessResource resource) => given.GetRequiredValue(option)
            .Select(name => common with { Resource = resource, Name = NotEmpty(name, option), Pattern = common.Pattern ?? pattern });
    }

    private List<AccessRuleFilter> WithOperations(ParseResult given, List<AccessRuleFilter> resources)
    {
        AccessOperation[] named = [.. given.GetRequiredValue(_operations).SelectMany(o => o.Split(',')).Select(OperationOf)];
        bool isProducer = given.GetValue(_producer);
        bool isConsumer = given.GetValue(_consumer);
        if (named.Length == 0 && !isProducer && !isConsumer)
        {
            return resources;
        }

        if ((isProducer || isConsumer) && !resources.Exists(r => r.Resource == AccessResource.Topic))
        {
            throw CliException.Usage($"{(isProducer ? _producer : _consumer).Name} needs a topic; add --topic TOPIC");
        }

        var parts = new List<AccessRuleFilter>();
        foreach (AccessRuleFilter one in resources)
        {
            AccessOperation[] possible = AclRules.OperationsOn(one.Resource);
            AccessOperation[] chosen = [.. named.Intersect(possible), .. AclRules.RoleOperations(one.Resource, isProducer, isConsumer)];
            parts.AddRange(chosen.Length > 0 ? chosen.Select(operation => one with { Operation = operation }) : throw CliException.Usage(
                $"--{KebabCaseName(one.Resource!.Value)} has none of these operations; "
                + $"it has {string.Join(", ", possible.Select(KebabCaseName))}"));
        }

        string unused = string.Join(", ", named.Where(o => !parts.Exists(p => p.Operation == o)).Select(KebabCaseName));
        return unused.Length == 0 ? parts : throw CliException.Usage($"--operation: none of these resources has {unused}; leave it out");
    }

    private static AccessOperation OperationOf(string text)
    {
        string bare = text.Trim().Replace("-", "").Replace("_", "");
        return bare.All(char.IsAsciiLetter) && Enum.TryParse(bare, ignoreCase: true, out AccessOperation operation)
            ? operation
            : throw CliException.Usage($"--operation: {ShownValue.Of(text)} is not one of {OperationNames}");
    }

    private static string NotEmpty(string text, Option option) =>
        text.Length > 0 ? text : throw CliException.Usage($"{option.Name} is empty; name one, or '*' for all");
}

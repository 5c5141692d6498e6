using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using static LogBroker.EndToEnd.Tests.Call;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Checks docs/reference/permissions.md against a running broker: every call of every listener, in every role.</summary>
[Collection(SecuredDefinition.Name)]
[Guarantee("Every call is authenticated and authorised")]
public sealed class PermissionsTests(SecuredServer secured)
{
    private static readonly Dictionary<string, string[]> Table = File.ReadLines(
        Path.Combine(RepositoryRoot.Path, "docs", "reference", "permissions.md"))
        .Where(line => line.StartsWith("| ", StringComparison.Ordinal) && !line.StartsWith("| call", StringComparison.Ordinal))
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .SelectMany(cells => cells[1].Split(", ").Select(call => (call, cells[2].Split(", "))))
        .ToDictionary();

    private static readonly string[] Everything = ["All topic", "All group", "All cluster", "All transactionalid"];

    [Fact]
    public async Task The_permissions_table_lists_exactly_the_calls_that_are_served() =>
        Assert.Equal(Table.Keys.Order(), (await AllAsync(secured)).Select(call => call.Name).Distinct().Order());

    /// <summary>
    /// The roles: anonymous, a user without permissions, one with the permissions of each row, and one that lacks each single permission.
    /// </summary>
    [Fact]
    public async Task Each_role_may_do_only_what_the_table_allows()
    {
        string[][] rows = [.. Table.Values.Where(needs => needs[0].Split(' ').Length == 2).DistinctBy(needs => string.Concat(needs))];
        Role[] roles =
        [
            new(null, [], []),
            new("role-none", [], []),
            .. rows.Select((needs, i) => new Role($"role-only-{i}", needs, [])),
            .. rows.SelectMany(needs => needs).Distinct().Select((permission, i) => new Role($"role-but-{i}", Everything, [permission])),
        ];
        await secured.Admin.Access.CreateRulesAsync(roles.SelectMany(role => role.Rules));
        SampleRequests samples = await CreateAsync("walked");
        Call[] calls = await AllAsync(secured);
        await using var admin = new AnyCaller(secured, "admin");
        var wrong = new List<string>();
        foreach (Role role in roles)
        {
            await using var caller = new AnyCaller(secured, role.User);
            foreach (Call call in calls)
            {
                if (call.Name == nameof(KafkaApi.OffsetDelete))
                {
                    // An earlier role may have deleted the last offset, and with it the group.
                    await admin.RequestAsync(KafkaApi.OffsetCommit, samples.Of(KafkaApi.OffsetCommit), 8);
                }

                if (call.Name == nameof(KafkaApi.ShareAcknowledge))
                {
                    // Topics are checked only in an open share session.
                    await caller.RequestAsync(KafkaApi.ShareFetch, samples.Of(KafkaApi.ShareFetch), 2);
                }

                CallOutcome outcome = await call.Make(caller, samples);
                if (outcome.IsRefused == Table[call.Name].All(role.Has))
                {
                    wrong.Add($"{call.Name} with {string.Join('+', role.Allowed)} but {string.Join('+', role.Denied)}: {outcome}");
                }
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task A_change_of_a_default_is_audited()
    {
        await secured.Admin.Cluster.UpdateDefaultsAsync(new Dictionary<string, string> { ["segment.jitter.ms"] = "5" });
        Assert.Contains("defaults: segment.jitter.ms=5", File.ReadAllText(secured.AuditFile), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_of_limits_is_audited()
    {
        await secured.Admin.Cluster.SetLimitsAsync(new Protocol.PrefixLimits("audited.") { BytesMax = 1024, PartitionsMax = 3 });
        await secured.Admin.Cluster.DeleteLimitsAsync("audited.");
        string audit = File.ReadAllText(secured.AuditFile);
        Assert.Contains("set the limits of prefix audited. partitions=3 bytes=1KiB", audit, StringComparison.Ordinal);
        Assert.Contains("deleted the limits of prefix audited.", audit, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hidden_resource_looks_like_a_missing_one_and_is_not_listed()
    {
        string[] permissions = ["All topic", "All group", "Alter cluster", "AlterConfigs cluster"];
        await secured.Admin.Access.CreateRulesAsync(new Role("role-outside", permissions, []).Rules);
        SampleRequests hidden = await CreateAsync("hidden");
        await using var admin = new AnyCaller(secured, "admin");
        await admin.RequestAsync(KafkaApi.OffsetCommit, (hidden with { Group = "walked-both" }).Of(KafkaApi.OffsetCommit), 8);
        await using var caller = new AnyCaller(secured, "role-outside");

        Call[] calls = await AllAsync(secured);
        foreach (Call call in calls.Where(call => Table[call.Name].Any(need => need.Split(' ') is [_, "topic" or "group"])))
        {
            CallOutcome missing = await call.Make(caller, new SampleRequests("absent", "absent", hidden.TopicId));
            CallOutcome there = await call.Make(caller, hidden);
            Assert.Equal((call.Name, true, missing.Text), (call.Name, there.IsRefused, there.Text.Replace("hidden", "absent")));
        }

        Assert.Contains("set offsets of group walked-both: hidden/0=0", File.ReadAllText(secured.AuditFile), StringComparison.Ordinal);
        Assert.True((await caller.CallAsync(MethodOf("ListClusterPartitions"), new Protocol.V1.ListClusterPartitionsRequest())).IsRefused);
        Func<AnyCaller, Task<CallOutcome>>[] lists =
        [
            c => c.GetAsync("/metrics/detail"),
            c => c.CallAsync(MethodOf("ListTopics"), new Protocol.V1.ListTopicsRequest()),
            c => c.CallAsync(MethodOf("ListGroups"), new Protocol.V1.ListGroupsRequest()),
            c => c.CallAsync(MethodOf("ListClusterPartitions"), new Protocol.V1.ListClusterPartitionsRequest()),
            c => c.CallAsync(MethodOf("DescribeGroup"), new Protocol.V1.DescribeGroupRequest { Group = "walked-both" }),
            c => c.CallAsync(MethodOf("FetchCommitted"), new Protocol.V1.FetchCommittedRequest { Group = "walked-both" }),
            c => c.RequestAsync(KafkaApi.Metadata, new MetadataRequest(), 12),
            c => c.RequestAsync(KafkaApi.Metadata, new MetadataRequest { Topics = [new() { TopicId = hidden.TopicId }] }, 12),
            c => c.RequestAsync(KafkaApi.DescribeTopicPartitions, new DescribeTopicPartitionsRequest(), 0),
            c => c.RequestAsync(KafkaApi.DescribeLogDirs, new DescribeLogDirsRequest(), 4),
            c => c.RequestAsync(KafkaApi.ListConfigResources, new ListConfigResourcesRequest(), 1),
            c => c.RequestAsync(KafkaApi.ListGroups, new ListGroupsRequest(), 4),
            c => c.RequestAsync(KafkaApi.OffsetFetch, new OffsetFetchRequest { GroupId = "walked-both" }, 7),
        ];
        await Assert.AllAsync(lists, async list =>
        {
            Assert.Contains("hidden", (await list(admin)).Text, StringComparison.Ordinal);
            Assert.DoesNotContain("hidden", (await list(caller)).Text, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Samples_and_connections_show_only_what_the_caller_may_describe()
    {
        await secured.Admin.Access.CreateRulesAsync(new Role("role-sampling", ["All topic", "All group", "Describe cluster"], []).Rules);
        SampleRequests unseen = await CreateAsync("unseen");
        await using var admin = new AnyCaller(secured, "admin");
        await admin.RequestAsync(KafkaApi.OffsetCommit, (unseen with { Group = "walked-sampled" }).Of(KafkaApi.OffsetCommit), 8);
        await using Client.Producer producer = secured.Admin.CreateProducer();
        await producer.ProduceAsync("unseen", new Client.ProducerRecord("x"u8.ToArray()));
        await using var caller = new AnyCaller(secured, "role-sampling");
        (string Method, Google.Protobuf.IMessage Request)[] lists =
        [
            ("ListLatestSamples", new Protocol.V1.ListLatestSamplesRequest { Kind = Protocol.V1.SampleKind.Topic }),
            ("ListLatestSamples", new Protocol.V1.ListLatestSamplesRequest { Kind = Protocol.V1.SampleKind.Group }),
            ("ListConnections", new Protocol.V1.ListConnectionsRequest()),
        ];
        foreach ((string method, Google.Protobuf.IMessage request) in lists)
        {
            await Wait.UntilAsync(async () => (await admin.CallAsync(MethodOf(method), request)).Text.Contains("unseen"));
            Assert.DoesNotContain("unseen", (await caller.CallAsync(MethodOf(method), request)).Text, StringComparison.Ordinal);
        }

        var totals = new Protocol.V1.GetSampleHistoryRequest { Kind = Protocol.V1.SampleKind.Node };
        Assert.True((await caller.CallAsync(MethodOf("GetSampleHistory"), totals)).IsRefused);
    }

    [Fact]
    public async Task Writing_in_a_transaction_needs_permission_for_its_id()
    {
        await secured.Admin.Access.CreateRulesAsync(new Role("role-plain", Everything, ["Write transactionalid"]).Rules);
        SampleRequests samples = await CreateAsync("walked-in-a-transaction") with { IsTransactional = true };
        await using var caller = new AnyCaller(secured, "role-plain");
        Call[] calls = await AllAsync(secured);
        Call[] writes = [.. calls.Where(c => c.Name is "Produce" or "InitProducerId" or "Producer/Produce" or "Groups/CommitOffsets")];
        await Assert.AllAsync(
            writes, async call => Assert.Equal((call.Name, true), (call.Name, (await call.Make(caller, samples)).IsRefused)));
    }

    [Fact]
    public async Task A_collision_does_not_name_the_other_topic()
    {
        await secured.Admin.Topics.EnsureAsync("twin_a");
        await secured.Admin.Access.CreateRulesAsync([new("User:twin", AccessOperation.All, AccessResource.Topic, "twin.a")]);
        await using var caller = new AnyCaller(secured, "twin");
        CallOutcome outcome = await caller.CallAsync(MethodOf("CreateTopic"), new Protocol.V1.CreateTopicRequest { Name = "twin.a" });
        Assert.Equal("topic \"twin.a\" collides with another name; choose a new one", outcome.Text);
    }

    [Fact]
    public async Task Not_even_a_super_user_reads_the_metadata_log()
    {
        await using var admin = new AnyCaller(secured, "admin");
        var samples = new SampleRequests(TopicName.ClusterMetadata, "", default);
        Assert.True((await admin.CallAsync(MethodOf("Fetch"), [.. samples.Of(MethodOf("Fetch"))])).IsRefused);
        Assert.True((await admin.RequestAsync(KafkaApi.Fetch, samples.Of(KafkaApi.Fetch), 12)).IsRefused);
    }

    /// <summary>A topic, and a group that has committed for it.</summary>
    private async Task<SampleRequests> CreateAsync(string name)
    {
        await using KafkaConnection kafka = await secured.KafkaAsync(secured.Authority.Issue("admin"));
        var creation = new CreateTopicsRequest { Topics = [new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 }] };
        var samples = new SampleRequests(name, name, (await kafka.RequestAsync<CreateTopicsResponse>(creation, 7)).Topics[0].TopicId);
        await kafka.RequestAsync<FindCoordinatorResponse>(samples.Of(KafkaApi.FindCoordinator), 3);
        await Wait.UntilAsync(async () =>
            (await kafka.RequestAsync<OffsetCommitResponse>(samples.Of(KafkaApi.OffsetCommit), 8)).Topics[0].Partitions[0].ErrorCode == 0);
        return samples;
    }

    /// <summary>Permissions as the table writes them, on the cluster and on names that begin with "walked".</summary>
    private sealed record Role(string? User, string[] Allowed, string[] Denied)
    {
        public IEnumerable<AccessRule> Rules =>
            Allowed.Select(RuleOf).Concat(Denied.Select(permission => RuleOf(permission) with { Permission = AccessPermission.Deny }));

        public bool Has(string need) => need.Split(' ') switch
        {
            ["nothing"] => true,
            ["identity"] => User is not null,
            ["a", "super", "user"] => false,
            ["Write", "some", "topic"] => Has("Write topic") || Has("IdempotentWrite cluster"),
            ["Create", "topic"] when Has("Create cluster") => true,
            [var operation, var kind] => !Denied.Contains(need) && Implying(operation).Any(other => Allowed.Contains($"{other} {kind}")),
            _ => throw new FormatException(need),
        };

        private static string[] Implying(string operation) => operation switch
        {
            "Describe" => ["All", operation, "Read", "Write", "Delete", "Alter"],
            "DescribeConfigs" => ["All", operation, "AlterConfigs"],
            _ => ["All", operation],
        };

        private AccessRule RuleOf(string permission)
        {
            AccessResource kind = Enum.Parse<AccessResource>(permission.Split(' ')[1], ignoreCase: true);
            var rule = new AccessRule("User:" + User, Enum.Parse<AccessOperation>(permission.Split(' ')[0]), kind, AccessRule.ClusterName);
            return kind == AccessResource.Cluster ? rule : rule with { Name = "walked", Pattern = AccessPattern.Prefixed };
        }
    }
}

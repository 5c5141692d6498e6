using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary><c>logbroker cluster export</c> and <c>cluster apply</c>.</summary>
public sealed class ClusterFileTests : IDisposable
{
    private const string OldRecord = """{"key":"k","value":"old","timestampMs":1000}""";

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("logbroker-store-");

    public void Dispose() => _store.Delete(recursive: true);

    [Fact]
    public async Task An_export_gives_an_empty_cluster_the_same_file_and_a_second_apply_is_empty()
    {
        await using Target source = await Target.StartAsync(nodes: 3, new() { ["TopicDefaults:RetentionTime"] = "30d" });
        string[] commands =
        [
            "topic create no -p 2 -r 1", "topic create 007 -c cleanup.policy=compact,delete -c retention.ms=1d",
            "topic create null -c cleanup.policy= -c durability=memory", "topic create 1e3",
            "cluster config set segment.ms=7d node.replace.after.ms=1h --yes",
            "queue create yes --topic no --topic 007 --order none --attempts 9 --filter value.city:\"Köln\"",
            "queue create drops --topic 1e3 -c errors.deadletterqueue.topic.name=", "topic alter no.dead --unset retention.ms --yes",
            "acl allow shop --producer --topic shop. --prefix", "acl deny * --operation delete --topic * --host ::1",
            "acl allow Group:x --operation describe --cluster", "acl allow User:Group:x --operation alter --cluster",
            "acl allow off --operation read --group 12:30",
            "quota set user=true client-id=* producer_byte_rate=1MiB", "quota set ip=* connection_creation_rate=2.5",
            "limit set n partitions=1 bytes=5GiB", "limit set * min-replicas=3 allow-memory=false",
        ];
        foreach (string command in commands)
        {
            (await source.Run(command)).MustSucceed();
        }

        await source.Client.Access.SetUserAsync("shop", "a secret password");
        string file = await source.Export();
        Assert.Contains("  \"no\":\n    partitions: 2\n    replicas: 1\n", file, StringComparison.Ordinal);
        Assert.Contains("topics: [\"007\", \"no\"]", file, StringComparison.Ordinal);
        Assert.Contains("retention.ms: 2592000000", file, StringComparison.Ordinal);
        Assert.Contains("bytes: 5GiB", file, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", file, StringComparison.Ordinal);
        (await source.Apply(file, "--check --prune *")).MustSucceed();

        await using Target empty = await Target.StartAsync(nodes: 3);
        (await empty.Apply(file)).MustSucceed();
        Assert.Equal(file, await empty.Export());
        Assert.Equal("nothing to change\n", (await empty.Apply(file, "--prune *")).MustSucceed().Error);
        Assert.Equal(await source.Client.Access.ListRulesAsync(), await empty.Client.Access.ListRulesAsync());
    }

    [Fact]
    public async Task A_topic_without_an_archive_gets_none_from_the_default()
    {
        var archive = new Dictionary<string, string> { ["Archive:Url"] = _store.FullName, ["Archive:Backups"] = "false" };
        await using Target source = await Target.StartAsync(nodes: 1, archive);
        (await source.Run("topic create older")).MustSucceed();
        const string Archived = "defaults: {remote.storage.enable: true}\ntopics: {newer: }";
        (await source.Apply(Archived)).MustSucceed();
        (await source.Apply(Archived, "--check --prune new")).MustSucceed();
        string file = await source.Export();
        (await source.Apply(file, "--check --prune *")).MustSucceed();

        await using Target empty = await Target.StartAsync(nodes: 1, archive);
        (await empty.Apply(file)).MustSucceed();
        Assert.Equal("false", await empty.Own("older", "remote.storage.enable"));
        Assert.Equal("true", await empty.Own("newer", "remote.storage.enable"));
    }

    [Fact]
    public async Task A_check_has_its_own_exit_code_and_only_a_confirmed_plan_changes_anything()
    {
        const string File = "topics:\n  no: {partitions: 2, config: {retention.ms: 1d}}\n  007:\n";
        await using Target target = await Target.StartAsync();
        CliRun check = await target.Apply(File, "--check -o tsv");
        Assert.Equal(12, check.ExitCode);
        Assert.Equal("create\ttopic\tno\t2 partitions, retention.ms=86400000\ncreate\ttopic\t007\t\n", check.Output);
        (await target.Apply(File, "--dry-run")).MustSucceed();
        Assert.Contains("needs confirmation", (await target.Apply(File, "--no-color")).Error, StringComparison.Ordinal);
        Assert.Empty(await target.Topics());

        (await target.Apply(File)).MustSucceed();
        Assert.Equal(["007", "no"], await target.Topics());
        (await target.Apply(File, "--check")).MustSucceed();
        (await target.Run("topic add-partitions no 3 --yes")).MustSucceed();
        Assert.Equal(12, (await target.Apply(File, "--check")).ExitCode);
    }

    [Theory]
    [InlineData("  old: {partitions: 1}", 4, "line 4: topic old has 2 partitions, and cannot shrink")]
    [InlineData("  old: {replicas: 3}", 4, "cluster reassign --topic old --replicas 3")]
    [InlineData("  table: {partitions: 5}", 2, "line 4: topic table: partitions:")]
    [InlineData("  wide: {replicas: 3}", 2, "line 4: topic wide: replication_factor 3")]
    [InlineData("  a.b:\n  a_b:", 2, "line 5: topic a_b collides with a.b")]
    [InlineData("  far:\n    config: {remote.storage.enable: true, durability: memory}", 2, "line 5: topic far: config:")]
    [InlineData("queues:\n  old:\n    config:\n      queue.order: none", 2, "line 7: queue old:")]
    [InlineData("queues:\n  fresh:\n    config:\n      queue.backof.ms: 5", 2, "line 7: queue fresh:")]
    [InlineData("queues:\n  lost:", 3, "line 5: queue lost reads topic lost, which does not exist")]
    [InlineData("  shop.a: {partitions: 3}\n  shop.b: {partitions: 3}", 4, "line 5: the file adds 6 partitions to 0")]
    [InlineData("  shop.a: {partitions: 9}\nlimits: {shop.: {partitions: 8}}", 4, "the limit of prefix shop. is 8")]
    public async Task What_cannot_be_done_fails_the_plan_before_its_first_step(string rest, int exitCode, string message)
    {
        await using Target target = await Target.StartAsync();
        (await target.Apply("topics: {old: {partitions: 2}, table: {config: {cleanup.policy: compact}}}\nqueues: {old: }")).MustSucceed();
        (await target.Run("limit set shop. partitions=5")).MustSucceed();
        (await target.Run("produce table -i jsonl", OldRecord)).MustSucceed();
        string before = await target.Export();

        CliRun run = await target.Apply($"acls: [{{principal: 'User:a', deny: all, resource: cluster}}]\ntopics:\n  fresh:\n{rest}");
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Equal(before, await target.Export());
    }

    [Fact]
    public async Task A_refused_DENY_stops_the_plan_before_any_other_step()
    {
        await using Target target = await Target.StartAsync();
        CliRun run = await target.Apply("topics: {t: }\nacls: [{principal: 'Group:guests', deny: all, resource: topic, name: t}]");
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("passwords and certificates have no groups", run.Error, StringComparison.Ordinal);
        Assert.Contains("Auth:TokenGroupsClaim", run.Error, StringComparison.Ordinal);
        Assert.Empty(await target.Topics());
    }

    [Fact]
    public async Task The_dead_letters_of_a_handler_and_the_progress_of_replays_are_not_pruned()
    {
        await using Target target = await Target.StartAsync();
        (await target.Apply(
            """
            topics: {jobs: , failed.replays: , orders: , orders.dead: , orders.dead.replays: , games.replays: }
            queues: {jobs: {config: {errors.deadletterqueue.topic.name: failed}}}
            """)).MustSucceed();
        (await target.Apply("topics:\nqueues:", "--prune * --yes")).MustSucceed();
        Assert.Equal(["failed", "failed.replays", "orders.dead", "orders.dead.replays"], await target.Topics());
    }

    [Fact]
    public async Task Only_a_prefix_is_pruned_and_its_dead_letters_stay()
    {
        const string Before =
            """
            defaults: {segment.ms: 1d}
            topics: {shop.kept: {config: {segment.ms: 1h}}, shop.gone: , pay.other: {config: {segment.ms: 1h}}}
            queues:
              shop.gone:
              shop.kept: {topics: [shop.kept, pay.other], config: {queue.backoff.ms: 5, queue.ttl.ms: 1h}}
            acls:
              - {principal: User:shop, allow: read, resource: topic, name: shop., pattern: prefixed}
              - {principal: User:shop, allow: describe, resource: cluster}
              - {principal: User:shop, deny: delete, resource: topic, name: "*"}
            quotas: [{user: shop.a, max_connections: 5}, {user: pay, max_connections: 5}]
            limits: {shop.: {partitions: 50}, pay.: {partitions: 50}}
            """;
        const string After = "defaults:\ntopics: {shop.kept: , pay.other: }\nqueues: {shop.kept: }\nacls:\nquotas:\nlimits:";
        await using Target target = await Target.StartAsync();
        (await target.Apply(Before)).MustSucceed();
        (await target.Run("produce shop.gone", "one\ntwo")).MustSucceed();
        string all = await target.Export();
        Assert.Contains("topic shop.kept keeps segment.ms=3600000", (await target.Apply(After)).MustSucceed().Error);
        (await target.Apply("defaults: {segment.ms: 1d}", "--prune * --yes")).MustSucceed();
        Assert.Equal(4, (await target.Apply("topics:\nqueues: {shop.kept: }", "--prune shop. --yes")).ExitCode);
        CliRun unconfirmed = await target.Apply(After, "--prune shop.");
        Assert.Contains("deletes topic shop.gone: 3 partitions, 2 records", unconfirmed.Error, StringComparison.Ordinal);
        Assert.Contains("deletes queue shop.gone:", unconfirmed.Error, StringComparison.Ordinal);
        Assert.Equal(all, await target.Export());

        (await target.Apply(After, "--prune shop. --yes")).MustSucceed();
        Assert.Equal(["pay.other", "shop.gone.dead", "shop.kept", "shop.kept.dead"], await target.Topics());
        Assert.Equal((null, "3600000"), (await target.Own("shop.kept", "segment.ms"), await target.Own("pay.other", "segment.ms")));
        QueueDefinition queue = Assert.Single(await target.Client.Queues.ListAsync().ToListAsync());
        Assert.Equal(["shop.kept"], queue.Topics);
        Assert.Equal(("1000", "-1"), (queue.ValueOf("queue.backoff.ms"), queue.ValueOf("queue.ttl.ms")));
        Assert.Equal(["*", "kafka-cluster"], (await target.Client.Access.ListRulesAsync()).Select(rule => rule.Name).Order());
        Assert.Equal("pay", Assert.Single(await target.Client.Access.ListQuotasAsync()).Entity.User);
        Assert.Equal("pay.", Assert.Single(await target.Client.Cluster.ListLimitsAsync()).Limits.Prefix);

        (await target.Apply("defaults:\ntopics: {shop.gone.dead: }\nqueues:\nacls:\nquotas:\nlimits:", "--prune * --yes")).MustSucceed();
        Assert.Equal(["shop.gone.dead", "shop.kept.dead"], await target.Topics());
        Assert.Equal("-1", await target.Own("shop.gone.dead", "retention.ms"));
        Assert.Matches(@"^defaults: \{\}\n(.*\n)*queues: \{\}\nacls: \[\]\nquotas: \[\]\nlimits: \{\}\n$", await target.Export());
    }

    [Fact]
    public async Task A_plan_names_the_records_that_its_settings_delete()
    {
        await using Target target = await Target.StartAsync();
        (await target.Apply("defaults: {retention.ms: -1}\ntopics: {own: , inherits: , later: , safe: , table: }")).MustSucceed();
        foreach (string topic in await target.Topics())
        {
            (await target.Run($"produce {topic} -i jsonl", OldRecord)).MustSucceed();
        }

        CliRun plan = await target.Apply(
            """
            defaults: {retention.ms: 0}
            topics:
              own: {config: {retention.ms: 0}}
              later: {config: {retention.ms: 1d}}
              safe: {config: {retention.ms: -1}}
              table: {config: {cleanup.policy: compact}}
            """,
            "--dry-run");
        Assert.Equal(
            [
                "- deletes inherits: up to 1 of 1 record, written more than 0 milliseconds ago",
                "- deletes own: up to 1 of 1 record, written more than 0 milliseconds ago",
                "- deletes table: all but the newest record of each key",
            ],
            plan.MustSucceed().Error.Split('\n').Where(line => line.StartsWith('-')));
        Assert.Contains("warning: later: records are kept for 1 day, instead of forever", plan.Error, StringComparison.Ordinal);
    }

    /// <summary>Stops a plan after each of its stages, as an interruption may.</summary>
    [Fact]
    public async Task No_stage_opens_access_or_shortens_retention_and_the_next_apply_finishes()
    {
        const string Before =
            """
            defaults: {retention.ms: 1d, retention.bytes: -1}
            topics: {a: {config: {retention.ms: -1}}, b: }
            acls:
              - {principal: User:u, allow: read, deny: all, resource: topic, name: old}
            limits: {"*": {partitions: 6, allow-memory: false}}
            """;
        const string After =
            """
            defaults: {retention.ms: -1, retention.bytes: 1MiB}
            topics: {a: {partitions: 4}, b: {config: {retention.bytes: -1, durability: memory}}, c: }
            queues: {c: }
            acls:
              - {principal: User:u, allow: read, deny: all, resource: topic, name: new}
            limits: {"*": {partitions: 11, bytes: 1GiB}}
            """;
        foreach (Cli.PlanStage last in Enum.GetValues<Cli.PlanStage>())
        {
            await using Target target = await Target.StartAsync();
            (await target.Apply(Before)).MustSucceed();
            Cli.ClusterPlan plan = await target.Plan(After);
            foreach (Cli.PlanStage stage in Enum.GetValues<Cli.PlanStage>().Where(stage => stage <= last))
            {
                await plan.RunAsync(stage, TestContext.Current.CancellationToken);
            }

            Assert.Equal(("-1", "-1"), (await target.Value("a", "retention.ms"), await target.Value("b", "retention.bytes")));
            IReadOnlyList<AccessRule> rules = await target.Client.Access.ListRulesAsync();
            Assert.All(rules, rule => Assert.Contains(rules, deny => deny.Name == rule.Name && deny.Permission == AccessPermission.Deny));

            (await target.Apply(After, "--prune * --yes")).MustSucceed();
            (await target.Apply(After, "--prune * --check")).MustSucceed();
            Assert.Equal((null, null), (await target.Own("a", "retention.ms"), await target.Own("a", "retention.ms.inherited")));
        }
    }

    [Fact]
    public async Task Topics_that_are_created_together_are_spread_and_obey_a_limit()
    {
        await using Target target = await Target.StartAsync(nodes: 3);
        (await target.Run("limit set t partitions=30")).MustSucceed();
        async Task<ErrorCode> Create(string name)
        {
            var refusal = await Record.ExceptionAsync(() => target.Client.Topics.CreateAsync(name, spec => spec.Partitions = 1));
            return refusal is null ? ErrorCode.None : Assert.IsType<LogBrokerException>(refusal, exactMatch: false).Reason;
        }

        ErrorCode[] limited = await Task.WhenAll(Enumerable.Range(0, 40).Select(i => Create($"t{i}")));
        Assert.Equal((30, 10), (limited.Count(ErrorCode.None), limited.Count(ErrorCode.PolicyViolation)));
        List<TopicDescription> topics = await target.Client.Topics.ListAsync().ToListAsync();
        Assert.Equal([10, 10, 10], topics.CountBy(topic => topic.Partitions[0].ReplicaNodeIds[0]).Select(node => node.Value));

        ErrorCode[] colliding = await Task.WhenAll(Create("first"), Create("a.b"), Create("a_b"), Create("a.b"));
        Assert.Equal(2, colliding.Count(ErrorCode.None));
    }

    [Fact]
    public async Task Creating_a_topic_if_it_is_missing_says_how_it_differs()
    {
        await using Target target = await Target.StartAsync();
        (await target.Run("topic create t -p 2 -c retention.ms=86400000")).MustSucceed();
        CliRun same = await target.Run("topic create t -p 2 -c retention.ms=1d -c search.index=false --if-not-exists");
        Assert.DoesNotContain("differs", same.MustSucceed().Error, StringComparison.Ordinal);
        CliRun other = await target.Run("topic create t -p 9 -c retention.ms=2d --if-not-exists");
        Assert.Contains(
            "topic t differs, and was not changed: partitions is 2, not 9; retention.ms is \"86400000\", not \"2d\"",
            other.MustSucceed().Error,
            StringComparison.Ordinal);
    }

    private sealed class Target(LogBrokerTestServer server) : IAsyncDisposable
    {
        public LogBrokerClient Client { get; } = server.CreateClient();

        public static async Task<Target> StartAsync(int nodes = 1, Dictionary<string, string>? configuration = null) =>
            new(await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = nodes, Configuration = configuration ?? [] }));

        public Task<CliRun> Run(string line, string input = "") => CliRun.With([.. line.Split(' '), "-s", server.Servers], input);

        public Task<CliRun> Apply(string file, string options = "--yes") => Run($"cluster apply - {options}", file);

        public async Task<string> Export() => (await Run("cluster export")).MustSucceed().Output;

        public async Task<string[]> Topics() => await Client.Topics.ListAsync().Select(topic => topic.Name).ToArrayAsync();

        public async Task<string> Value(string topic, string key) => (await Entry(topic, key))!.Value;

        public async Task<string?> Own(string topic, string key) =>
            await Entry(topic, key) is { Origin: ConfigOrigin.Topic } own ? own.Value : null;

        /// <summary>The checked plan that prunes everything.</summary>
        public async Task<Cli.ClusterPlan> Plan(string file)
        {
            var problems = new Cli.FileProblems("the file");
            await using var survey = new Inspection.TopicSurvey(Client, server.CreateClient());
            var planner = new Cli.ClusterPlanner(Client, survey, Cli.PruneScope.Parse(["*"]), problems);
            Cli.ClusterPlan plan = await planner.PlanAsync(new Cli.ClusterFileReader(problems).Read(file), validates: true, default);
            Assert.Equal(0, problems.Count);
            return plan;
        }

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await server.DisposeAsync();
        }

        private async Task<TopicConfigEntry?> Entry(string topic, string key) =>
            (await Client.Topics.GetAsync(topic)).Config.FirstOrDefault(entry => entry.Key == key);
    }
}

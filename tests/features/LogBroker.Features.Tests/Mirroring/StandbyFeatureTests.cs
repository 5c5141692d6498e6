using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Mirror.Promoting;
using LogBroker.Mirror.Schemas;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>
/// Tests each feature with a planned and a forced switch. Each case uses the feature in east before and after a first copy, and returns the
/// checks to run in west after the switch. MirrorPermissionTests covers callers without a permission.
/// </summary>
public sealed class StandbyFeatureTests : StandbyScenario
{
    private static readonly Dictionary<string, Func<StandbyFeatureTests, Task<Func<Task>>>> Features = new()
    {
        ["groups"] = test => test.GroupsAsync(),
        ["http"] = test => test.HttpAsync(),
        ["tables"] = test => test.TablesAsync(),
        ["compaction"] = test => test.CompactionAsync(),
        ["transactions"] = test => test.TransactionsAsync(),
        ["queues"] = test => test.QueuesAsync(),
        ["filters"] = test => test.FiltersAsync(),
        ["index"] = test => test.IndexAsync(),
        ["archive"] = test => test.ArchiveAsync(),
        ["schemas"] = test => test.SchemasAsync(),
        ["enforced schemas"] = test => test.EnforcedSchemasAsync(),
        ["a topic created again"] = test => test.RecreatedTopicAsync(),
        ["added partitions"] = test => test.AddedPartitionsAsync(),
        ["a table with added partitions"] = test => test.GrownTableAsync(),
        ["trims"] = test => test.TrimsAsync(),
    };

    private long _gap;

    public static MatrixTheoryData<string, bool> Rows => new(Features.Keys, [false, true]);

    [HeavyTheory]
    [MemberData(nameof(Rows))]
    [Trait(TestTraits.Category, TestTraits.Long)]
    public async Task A_feature_works_after_a_switch(string feature, bool isForced)
    {
        _gap = isForced ? ForcedPromotion.GapDefault : 0;
        Func<Task> check = await Features[feature](this);
        await CopyAsync();
        await West.RunAsync("mirror verify " + East.Server.KafkaServers);
        await SwitchAsync(isForced);
        await check();
    }

    private async Task CreateAsync(string options, string words)
    {
        await East.RunAsync($"topic create t -p 1 {options}".TrimEnd());
        await East.ProduceAsync(words.Contains(':') ? "t -K :" : "t", words);
        await CopyAsync();
    }

    private async Task<Func<Task>> GroupsAsync()
    {
        await CreateAsync("", "a b c");
        await East.RunAsync("consume t -g billing --from start -n 2");
        return async () =>
        {
            await West.ProduceAsync("t", "d");
            Assert.Equal($"2=c {3 + _gap}=d", await West.RunAsync("consume t -g billing -n 2 -f %o=%v"));
        };
    }

    private async Task<Func<Task>> HttpAsync()
    {
        await CreateAsync("", "a b");
        await using SiteHttp east = await SiteHttp.StartAsync(East);
        await using SiteHttp standby = await SiteHttp.StartAsync(West);
        Assert.Contains("\"offset\":2", await east.PostAsync("topics/t/records/raw", "c"));
        Assert.Contains("\"code\":\"MIRROR_TOPIC\",\"written\":\"none\"", await standby.PostAsync("topics/t/records/raw", "early"));
        (_, string id) = await east.FollowAsync("from=start", 2);
        return async () =>
        {
            await using SiteHttp west = await SiteHttp.StartAsync(West);
            Assert.Contains($"\"offset\":{3 + _gap}", await west.PostAsync("topics/t/records/raw", "d"));
            await Assert.ThrowsAsync<HttpRequestException>(() => west.FollowAsync("lastEventId=" + id, 1));
            Assert.Equal($"2=c {3 + _gap}=d", (await west.FollowAsync("lastEventId=" + id.Split('/')[1], 2)).Records);
        };
    }

    private async Task<Func<Task>> TablesAsync()
    {
        await CreateAsync("-c cleanup.policy=compact", "a:1 b:1");
        await East.ProduceAsync("t -K :", "a:2");
        await East.ProduceAsync("t -i jsonl", """{"key":"b","value":null}""");
        return async () =>
        {
            Assert.StartsWith("a\t2\t", await West.RunAsync("table get t a --linearizable"));
            Assert.Equal(3, (await West.TryAsync("table get t b --linearizable")).ExitCode);
            await West.ProduceAsync("t -K :", "b:3");
            Assert.StartsWith("b\t3\t", await West.RunAsync("table get t b --linearizable"));
        };
    }

    private async Task<Func<Task>> CompactionAsync()
    {
        await CreateAsync("-c cleanup.policy=compact -c max.compaction.lag.ms=1 -c segment.ms=1000", "a:1 b:1");
        await East.ProduceAsync("t -K :", "a:2 a:3");
        await UntilCompactedAsync(East, "1=1 3=3");
        return async () =>
        {
            await West.ProduceAsync("t -K :", "b:2");
            await UntilCompactedAsync(West, $"3=3 {4 + _gap}=2");
        };

        static Task UntilCompactedAsync(Site site, string records) =>
            Wait.UntilAsync(async () => await site.RunAsync("consume t -f %o=%v") == records);
    }

    private async Task<Func<Task>> TransactionsAsync()
    {
        await CreateAsync("", "plain");
        await East.RunAsync("queue create work -t t");
        await WriteAsync(East, "aborted", commits: false);
        await WriteAsync(East, "committed", commits: true);
        return async () =>
        {
            await WriteAsync(West, "aborted", commits: false);
            await WriteAsync(West, "later", commits: true);
            Assert.Equal("plain committed later", await West.RunAsync("consume t"));
            Assert.Equal("committed later plain", await West.WorkAsync("work", "t"));
        };

        static async Task WriteAsync(Site site, string value, bool commits)
        {
            await using TransactionalProducer producer = site.Client.CreateTransactionalProducer("billing-1");
            await using var transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync("t", "key", value);
            await transaction.FlushAsync();
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
            await site.Server.SettleAsync();
        }
    }

    private async Task<Func<Task>> QueuesAsync()
    {
        await CreateAsync("-c retention.queues=wait", "done bad1 bad2");
        await East.RunAsync("queue create work -t t --attempts 3 --order none --lock 20s");
        await East.Client.Queues.UpdateAsync("work", new QueueUpdate { Unset = [QueueSetting.BackoffMaxMs] });
        await East.WorkAsync("work", "t");
        await East.RunAsync("queue redrive work --offset 1 --yes");
        await East.WorkAsync("work", "t", rejectsBad: false);
        await East.ProduceAsync("t --delay 1h", "scheduled");
        await East.ProduceAsync("t", "again");
        await East.WorkAsync("work", "t");
        await East.ProduceAsync("t", "open");
        await East.RunAsync("consume t -g work --from start -n 1"); // a group of the same name
        QueueDefinition before = await East.Client.Queues.GetAsync("work");
        return async () =>
        {
            Assert.Equal(before.Settings, (await West.Client.Queues.GetAsync("work")).Settings);
            Assert.Equal(2, Assert.Single(await West.OpenDeadLettersAsync("work")));
            Assert.Equal(_gap > 0 ? "again open" : "open", await West.WorkAsync("work", "t"));
            await West.RunAsync("queue redrive work --yes");
            West.Server.AdvanceQueueClock(TimeSpan.FromHours(2));
            await Wait.UntilAsync(async () => (await West.Client.Queues.DescribeAsync("work")).Total.Waiting == 0);
            Assert.Equal("bad2 scheduled", await West.WorkAsync("work", "t"));
            Assert.Equal(2, Assert.Single(await West.OpenDeadLettersAsync("work")));
            Assert.Equal(1, Assert.Single(await West.Client.Groups.GetCommittedAsync("work")).Offset);
        };
    }

    /// <summary>A queue keeps its filter. A group keeps only its offsets, and stores the filter of its first member again.</summary>
    private async Task<Func<Task>> FiltersAsync()
    {
        await CreateAsync("", "a:a1 b:b1");
        await East.RunAsync("queue create work -t t --filter key=a");
        await East.WorkAsync("work", "t");
        await East.RunAsync("consume t -g billing --filter key=b -n 1");
        await East.ProduceAsync("t -K :", "a:a2 b:b2");
        return async () =>
        {
            await West.ProduceAsync("t -K :", "a:a3 b:b3");
            Assert.Equal("a2 a3", await West.WorkAsync("work", "t"));
            Assert.Contains("this member has no filter", (await West.TryAsync("consume t -g billing -n 1")).Error);
            Assert.Equal($"3=b2 {5 + _gap}=b3", await West.RunAsync("consume t -g billing --filter key=b -n 2 -f %o=%v"));
        };
    }

    private async Task<Func<Task>> IndexAsync()
    {
        await CreateAsync("-c search.index=true", "timeout fine");
        await East.ProduceAsync("t", "timeout");
        return async () =>
        {
            await West.ProduceAsync("t", "fine timeout");
            Assert.Contains((await West.Client.Topics.GetAsync("t")).Config, c => c is { Key: "search.index", Value: "true" });
            Assert.Equal($"0 2 {4 + _gap}", await West.RunAsync("search t --query timeout -f %o"));
        };
    }

    private async Task<Func<Task>> ArchiveAsync()
    {
        const string Tiered = "-c remote.storage.enable=true -c local.retention.bytes=64KiB -c segment.bytes=64KiB";
        await CreateAsync(Tiered, "first");
        await West.RunAsync($"topic alter t {Tiered} --yes");
        for (int i = 0; i < 12; i++)
        {
            await East.ProduceAsync("t", new string('x', 20_000));
        }

        await UntilOnlyArchivedAsync(East);
        return async () =>
        {
            await West.ProduceAsync("t", "last");
            await UntilOnlyArchivedAsync(West);
            Assert.Equal($"{string.Join(' ', Enumerable.Range(0, 13))} {13 + _gap}", await West.RunAsync("consume t -f %o"));
            await West.RunAsync("archive verify");
        };

        static Task UntilOnlyArchivedAsync(Site site) => Wait.UntilAsync(async () =>
            (await site.Client.Archive.GetStatusAsync()).Partitions.Any(p => p is { Topic: "t", LocalStartOffset: > 5 }));
    }

    private async Task<Func<Task>> SchemasAsync()
    {
        await East.RunAsync("topic create t -p 1");
        await CopyAsync();
        await East.RegisterAsync("t-value", "Payment", "account", "cents");
        await East.ProduceAsync("t --schema t-value", """{"account":4711,"cents":5}""");
        return async () =>
        {
            Assert.Equal(SchemaIdGap.Size + 2, await West.RegisterAsync("refunds-value", "Refund", "cents", "account"));
            Assert.Equal(1, await West.RegisterAsync("t-value", "Payment", "account", "cents"));
            Assert.Equal("""{"account":4711,"cents":5}""", await West.RunAsync("consume t --decode"));
        };
    }

    /// <summary>The standby imports a record that the topic would refuse by now.</summary>
    private async Task<Func<Task>> EnforcedSchemasAsync()
    {
        await East.RunAsync("topic create t -p 1");
        await East.ProduceAsync("t", "plain");
        await East.RegisterAsync("t-value", "Payment", "cents");
        await East.RunAsync("topic alter t --set confluent.value.schema.validation=true --set schema.content.validation=true --yes");
        await East.ProduceAsync("t --schema t-value", """{"cents":5}""");
        return async () =>
        {
            Assert.Contains("has no schema id", (await West.TryAsync("produce t", "plain\n")).Error);
            await West.ProduceAsync("t --schema t-value", """{"cents":6}""");
            Assert.Equal("""plain {"cents":5} {"cents":6}""", await West.RunAsync("consume t --decode"));
        };
    }

    /// <summary>The progress that the standby holds for the old topic must not skip records of the new one.</summary>
    private async Task<Func<Task>> RecreatedTopicAsync()
    {
        await CreateAsync("", "old1 old2");
        await East.RunAsync("queue create work -t t");
        await East.WorkAsync("work", "t");
        await East.RunAsync("consume t -g billing --from start -n 2");
        await CopyAsync();
        await East.RunAsync("topic delete t --yes");
        await East.RunAsync("topic create t -p 1");
        await East.RunAsync("queue alter work --add-topic t --yes");
        await East.ProduceAsync("t", "new1 new2 new3");
        Assert.Contains("deleted and created again", (await TryCopyAsync()).Partitions.Single(p => p.Partition.Topic == "t").Problem);
        Assert.Equal("old1 old2", await West.RunAsync("consume t"));
        await West.RunAsync("topic delete t --yes");
        return async () =>
        {
            Assert.Equal("new1 new2 new3", await West.WorkAsync("work", "t"));
            Assert.Equal("new1", await West.RunAsync("consume t -g billing --from start -n 1"));
        };
    }

    private async Task<Func<Task>> AddedPartitionsAsync()
    {
        await CreateAsync("", "done");
        await East.RunAsync("queue create work -t t");
        await East.WorkAsync("work", "t");
        await CopyAsync();
        await East.Client.Topics.AddPartitionsAsync("t", 3);
        await East.ProduceAsync("t -p 2", "added");
        return async () =>
        {
            await West.ProduceAsync("t -p 1", "later");
            Assert.Equal("added later", await West.WorkAsync("work", "t"));
        };
    }

    private async Task<Func<Task>> GrownTableAsync()
    {
        await CreateAsync("-c cleanup.policy=compact", "a:1 b:1");
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(East.Server.KafkaServers);
        var request = new CreatePartitionsRequest { Topics = [new() { Name = "t", Count = 3 }], TimeoutMs = 30_000 };
        Assert.Equal(0, (await kafka.RequestAsync<CreatePartitionsResponse>(request, 3)).Results[0].ErrorCode);
        return async () =>
        {
            Assert.Equal(3, (await West.Client.Topics.GetAsync("t")).Partitions.Count);
            Assert.Contains("topic copy t NEW --repartition", (await West.TryAsync("table get t a")).Error);
            await West.RunAsync("topic copy t wide --repartition");
            Assert.StartsWith("a\t1\t", await West.RunAsync("table get wide a"));
        };
    }

    private async Task<Func<Task>> TrimsAsync()
    {
        await CreateAsync("", "a b c");
        await East.RunAsync("queue create work -t t");
        await CopyAsync();
        await East.ProduceAsync("t", "d");
        await East.RunAsync("topic trim t --before 2 --yes");
        return async () =>
        {
            Assert.Equal("2=c 3=d", await West.RunAsync("consume t -f %o=%v"));
            Assert.Equal("c d", await West.WorkAsync("work", "t"));
        };
    }
}

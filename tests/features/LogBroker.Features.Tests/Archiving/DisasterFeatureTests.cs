using LogBroker.Client;
using LogBroker.Features.Tests.Mirroring;

namespace LogBroker.Features.Tests;

/// <summary>
/// Tests each feature after a restore, and after a recovery whose survivor missed the second half of the writes. Each case uses the
/// feature, and returns the checks to run afterwards.
/// </summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class DisasterFeatureTests : IAsyncDisposable
{
    private const string Archived = "-c remote.storage.enable=true";
    private const string Compacted = "-c cleanup.policy=compact";

    private static readonly Dictionary<string, Func<DisasterFeatureTests, Task<Func<Task>>>> Features = new()
    {
        ["groups"] = test => test.GroupsAsync(),
        ["http"] = test => test.HttpAsync(),
        ["tables"] = test => test.TablesAsync(),
        ["compaction"] = test => test.CompactionAsync(),
        ["transactions"] = test => test.TransactionsAsync(Archived),
        ["transactions in a table"] = test => test.TransactionsAsync(Compacted),
        ["queues"] = test => test.QueuesAsync(),
        ["filters"] = test => test.FiltersAsync(),
        ["index"] = test => test.IndexAsync(),
        ["schemas"] = test => test.SchemasAsync(),
        ["enforced schemas"] = test => test.EnforcedSchemasAsync(Archived),
        ["enforced schemas in a table"] = test => test.EnforcedSchemasAsync(Compacted),
        ["a topic created again"] = test => test.RecreatedTopicAsync(),
        ["added partitions"] = test => test.AddedPartitionsAsync(),
        ["trims"] = test => test.TrimsAsync(),
        ["counts"] = test => test.CountsAsync(Archived),
        ["counts in a table"] = test => test.CountsAsync(Compacted),
    };

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("logbroker-archive-");
    private readonly List<IAsyncDisposable> _owned = [];
    private Site _site = null!;
    private bool _isRecovery;

    public static MatrixTheoryData<string, string> Rows => new(Features.Keys, ["restore", "recovery"]);

    private long Gap => _isRecovery ? 0 : 1_000_000_000;

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable owned in Enumerable.Reverse(_owned))
        {
            await owned.DisposeAsync();
        }

        _store.Delete(recursive: true);
    }

    [HeavyTheory]
    [MemberData(nameof(Rows))]
    public async Task A_feature_works_after_a_disaster(string feature, string way)
    {
        _isRecovery = way == "recovery";
        await StartAsync(nodes: _isRecovery ? 3 : 1);
        Func<Task> check = await Features[feature](this);
        await UntilUploadedAsync();
        await Task.WhenAll(_site.Server.Nodes.Where(node => node.IsRunning).Select(node => node.KillAsync()));
        if (_isRecovery)
        {
            await RecoverAsync();
        }
        else
        {
            await StartAsync(nodes: 1);
            await _site.RunAsync($"cluster restore {_store.FullName} --take-over");
        }

        await check();
        await UntilUploadedAsync();
        await _site.RunAsync("archive verify --read-records");
    }

    [HeavyFact]
    public Task The_gap_of_a_restore_is_not_counted() => A_feature_works_after_a_disaster("counts", "restore");

    [HeavyFact]
    public async Task A_recovery_without_the_archive_is_resolved_and_both_histories_can_be_read()
    {
        _isRecovery = true;
        await StartAsync(nodes: 3);
        await CreateAsync(Archived, "early");
        await _site.ProduceAsync("t", "lost");
        await UntilUploadedAsync();
        await Task.WhenAll(_site.Server.Nodes.Skip(1).Select(node => node.KillAsync()));

        Assert.Matches("(?m)^t\t0\t.*\tfrom-archive\t2$", (await PlanAsync("--archive", _store.FullName)).MustSucceed().Output);
        Assert.Contains("add --archive URL", (await PlanAsync()).MustSucceed().Error);
        Assert.Contains("is not this cluster's archive", (await PlanAsync("--archive", _site.Server.DirectoryPath!, "--apply")).Error);
        Assert.Equal(2, (await PlanAsync("--archive", _store.FullName, "--without-archive")).ExitCode);
        await RecoverAsync("--without-archive");
        await _site.ProduceAsync("t", "new");
        await Wait.UntilAsync(async () => (await _site.RunAsync("archive status")).Contains("logbroker archive resolve"));
        await Wait.UntilAsync(async () => (await _site.TryAsync("archive resolve --dry-run")).ExitCode == 0);

        string url = (await _site.RunAsync("archive resolve --yes")).Split('\t', ' ')[1];
        await UntilUploadedAsync();
        Assert.Equal("0=early 1=new", await _site.RunAsync("consume t -f %o=%v"));
        Assert.Contains("no partition reports", (await _site.TryAsync("archive resolve")).MustSucceed().Error);
        await StartAsync(nodes: 1);
        await _site.RunAsync($"cluster restore {url} --gap 0");
        Assert.EndsWith("1=lost", await _site.RunAsync("consume t -f %o=%v"));
    }

    private async Task StartAsync(int nodes)
    {
        LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions
        {
            Nodes = nodes,
            InMemory = nodes == 1,
            Configuration = new Dictionary<string, string>
            {
                ["Archive:Url"] = _store.FullName,
                ["Archive:UploadInterval"] = "100ms",
                ["Storage:RetentionCheckInterval"] = "50ms",
                ["Storage:CleanerInterval"] = "100ms",
                ["Groups:OffsetsPartitions"] = "1",
                ["Transactions:Partitions"] = "1",
            },
        });
        _site = new Site(server, server.CreateClient());
        _owned.AddRange(server, _site.Client);
    }

    private Task<CliRun> PlanAsync(params string[] more) =>
        CliRun.Of(["storage", "recover", Path.Combine(_site.Server.DirectoryPath!, "node-1"), "--lost", "2,3", .. more]);

    /// <summary>Follows docs/operations/recovery.md.</summary>
    private async Task RecoverAsync(params string[] more)
    {
        (await PlanAsync(["--apply", .. more])).MustSucceed();
        await _site.Server.Nodes[0].StartAsync();
        foreach (LogBrokerTestNode lost in _site.Server.Nodes.Skip(1))
        {
            Directory.Delete(Path.Combine(_site.Server.DirectoryPath!, $"node-{lost.Id}"), recursive: true);
            await lost.StartAsync();
        }

        await _site.RunAsync("cluster moves --wait");
    }

    /// <summary>Waits until every archived partition is uploaded, up to its first open transaction.</summary>
    private Task UntilUploadedAsync() => Wait.UntilAsync(async () =>
    {
        IReadOnlyList<ArchivedPartition> stored = (await _site.Client.Archive.GetStatusAsync()).Partitions;
        List<TopicDescription> topics = await _site.Client.Topics.ListAsync(includeInternal: true).ToListAsync();
        return stored.Any(p => p.Topic == "__cluster_metadata")
            && topics.Where(topic => topic.Name is "t" or "__consumer_offsets" or "__share_group_state")
                .All(topic => stored.Count(p => p.Topic == topic.Name) == topic.Partitions.Count)
            && stored.All(p => p is { IsListed: true, Problem: "" } && Math.Max(p.ArchivedEndOffset, p.StartOffset) == p.HighWatermark);
    });

    /// <summary>Creates the topic "t" with its first records. The survivor of a recovery sees nothing after them.</summary>
    private async Task CreateAsync(string options, string words, Func<Task>? early = null)
    {
        await _site.RunAsync($"topic create t -p 1 {options}");
        await _site.ProduceAsync(words.Contains(':') ? "t -K :" : "t", words);
        await (early?.Invoke() ?? Task.CompletedTask);
        if (_isRecovery)
        {
            await _site.RunAsync("cluster health --wait-healthy");
            await _site.Server.Nodes[0].StopAsync();
        }
    }

    private async Task<Func<Task>> GroupsAsync()
    {
        await CreateAsync(Archived, "a", () => _site.RunAsync("consume t -g billing --from start -n 1"));
        await _site.ProduceAsync("t", "b c");
        await _site.RunAsync("consume t -g billing -n 1");
        return async () =>
        {
            await _site.ProduceAsync("t", "d");
            Assert.Equal($"2=c {3 + Gap}=d", await _site.RunAsync("consume t -g billing -n 2 -f %o=%v"));
        };
    }

    private async Task<Func<Task>> HttpAsync()
    {
        await CreateAsync(Archived, "a");
        await using SiteHttp before = await SiteHttp.StartAsync(_site);
        Assert.Contains("\"offset\":2", await before.PostAsync("topics/t/records", """{"value":"b"}{"value":"c"}"""));
        (_, string id) = await before.FollowAsync("from=start", 2);
        return async () =>
        {
            await using SiteHttp after = await SiteHttp.StartAsync(_site);
            Assert.Contains($"\"offset\":{3 + Gap}", await after.PostAsync("topics/t/records/raw", "d"));
            Assert.Equal($"2=c {3 + Gap}=d", (await after.FollowAsync("lastEventId=" + id, 2)).Records);
        };
    }

    private async Task<Func<Task>> TablesAsync()
    {
        await CreateAsync(Compacted, "a:1 b:1", () => _site.RunAsync("table get t a"));
        await _site.ProduceAsync("t -K :", "a:2");
        await _site.ProduceAsync("t -i jsonl", """{"key":"b","value":null}""");
        return async () =>
        {
            Assert.StartsWith("a\t2\t", await _site.RunAsync("table get t a --linearizable"));
            Assert.Equal(3, (await _site.TryAsync("table get t b --linearizable")).ExitCode);
            await _site.ProduceAsync("t -K :", "b:3");
            Assert.StartsWith("b\t3\t", await _site.RunAsync("table get t b --linearizable"));
        };
    }

    private async Task<Func<Task>> CompactionAsync()
    {
        await CreateAsync($"{Compacted} -c max.compaction.lag.ms=1 -c segment.ms=1000", "a:1 b:1");
        await _site.ProduceAsync("t -K :", "a:2 a:3");
        await UntilCompactedAsync("1=1 3=3");
        return async () =>
        {
            await _site.ProduceAsync("t -K :", "b:2");
            await UntilCompactedAsync($"3=3 {4 + Gap}=2");
        };

        Task UntilCompactedAsync(string records) => Wait.UntilAsync(async () => await _site.RunAsync("consume t -f %o=%v") == records);
    }

    private async Task<Func<Task>> TransactionsAsync(string options)
    {
        await CreateAsync(options, "plain:plain", () => WriteAsync("early", commits: true));
        await WriteAsync("aborted", commits: false);
        await WriteAsync("committed", commits: true);
        return async () =>
        {
            await WriteAsync("aborted", commits: false);
            await WriteAsync("later", commits: true);
            Assert.Equal("plain early committed later", await _site.RunAsync("consume t -f %v"));
        };

        async Task WriteAsync(string value, bool commits)
        {
            await using TransactionalProducer producer = _site.Client.CreateTransactionalProducer("billing-1");
            await using var transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync("t", value, value);
            await transaction.FlushAsync();
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
            await _site.Server.SettleAsync();
        }
    }

    private async Task<Func<Task>> QueuesAsync()
    {
        await CreateAsync(Archived, "done", async () =>
        {
            await _site.RunAsync($"topic create t.dead -p 1 {Archived}");
            await _site.RunAsync("queue create work -t t");
            await _site.WorkAsync("work", "t");
        });
        await _site.ProduceAsync("t", "bad finished");
        await _site.WorkAsync("work", "t");
        await _site.ProduceAsync("t", "open");
        return async () =>
        {
            await _site.ProduceAsync("t", "later");
            Assert.Equal(2, (await _site.Client.Queues.DescribeAsync("work")).Total.Ready);
            Assert.Equal("later open", await _site.WorkAsync("work", "t"));
            await _site.RunAsync("queue redrive work --yes");
            Assert.Equal("bad", await _site.WorkAsync("work", "t", rejectsBad: false));
            Assert.Empty(await _site.OpenDeadLettersAsync("work"));
        };
    }

    private async Task<Func<Task>> FiltersAsync()
    {
        await CreateAsync(Archived, "a:a1 b:b1", async () =>
        {
            await _site.RunAsync($"topic create t.dead -p 1 {Archived}");
            await _site.RunAsync("queue create work -t t --filter key=a");
            await _site.WorkAsync("work", "t");
            await _site.RunAsync("consume t -g billing --filter key=b -n 1");
        });
        await _site.ProduceAsync("t -K :", "a:a2 b:b2");
        return async () =>
        {
            await _site.ProduceAsync("t -K :", "a:a3 b:b3");
            Assert.Equal("a2 a3", await _site.WorkAsync("work", "t"));
            Assert.Contains("this member has no filter", (await _site.TryAsync("consume t -g billing -n 1")).Error);
            Assert.Equal($"3=b2 {5 + Gap}=b3", await _site.RunAsync("consume t -g billing --filter key=b -n 2 -f %o=%v"));
        };
    }

    private async Task<Func<Task>> IndexAsync()
    {
        await CreateAsync($"{Archived} -c search.index=true", "timeout fine");
        await _site.ProduceAsync("t", "timeout");
        return async () =>
        {
            await _site.ProduceAsync("t", "fine timeout");
            Assert.Equal($"0 2 {4 + Gap}", await _site.RunAsync("search t --query timeout -f %o"));
        };
    }

    private async Task<Func<Task>> SchemasAsync()
    {
        await CreateAsync(Archived, "plain");
        int id = await _site.RegisterAsync("t-value", "Payment", "account", "cents");
        await _site.ProduceAsync("t --schema t-value", """{"account":4711,"cents":5}""");
        return async () =>
        {
            Assert.InRange(await _site.RegisterAsync("refunds-value", "Refund", "cents", "account"), id + 1_000_000, int.MaxValue);
            Assert.Equal("""{"account":4711,"cents":5}""", await _site.RunAsync("consume t --from 1 --decode"));
        };
    }

    /// <summary>A record that the topic's current schema would refuse is restored too.</summary>
    private async Task<Func<Task>> EnforcedSchemasAsync(string options)
    {
        await CreateAsync(options, "a:plain", () => _site.RegisterAsync("t-value", "Payment", "cents"));
        await _site.RunAsync("topic alter t --set confluent.value.schema.validation=true --set schema.content.validation=true --yes");
        await _site.ProduceAsync("t -k b --schema t-value", """{"cents":5}""");
        return async () =>
        {
            Assert.Contains("has no schema id", (await _site.TryAsync("produce t -k c", "plain\n")).Error);
            await _site.ProduceAsync("t -k c --schema t-value", """{"cents":6}""");
            Assert.Equal("""plain {"cents":5} {"cents":6}""", await _site.RunAsync("consume t --decode -f %v"));
        };
    }

    private async Task<Func<Task>> RecreatedTopicAsync()
    {
        await CreateAsync(Archived, "old1 old2", () => _site.RunAsync("consume t -g billing --from start -n 2"));
        await _site.RunAsync("topic delete t --yes");
        await _site.RunAsync($"topic create t -p 1 -r 1 {Archived}");
        await _site.ProduceAsync("t", "new1 new2 new3");
        return async () =>
        {
            Assert.Equal("new1 new2 new3", await _site.RunAsync("consume t"));
            Assert.Equal("new1", await _site.RunAsync("consume t -g billing --from start -n 1"));
        };
    }

    private async Task<Func<Task>> AddedPartitionsAsync()
    {
        await CreateAsync(Archived, "first");
        await _site.Client.Topics.AddPartitionsAsync("t", 3);
        await _site.ProduceAsync("t -p 2", "added");
        return async () =>
        {
            await _site.ProduceAsync("t -p 1", "later");
            Assert.Equal(["added", "first", "later"], (await _site.RunAsync("consume t")).Split(' ').Order());
        };
    }

    private async Task<Func<Task>> TrimsAsync()
    {
        await CreateAsync(Archived, "a b");
        await _site.ProduceAsync("t", "c d");
        await _site.RunAsync("topic trim t --before 3 --yes");
        return async () => Assert.Equal("3=d", await _site.RunAsync("consume t -f %o=%v"));
    }

    private async Task<Func<Task>> CountsAsync(string options)
    {
        await CreateAsync(options, "a:a b:b c:c", () => _site.RunAsync("consume t -g billing --from start -n 1"));
        return async () =>
        {
            await _site.ProduceAsync("t -K :", "d:d");
            await GapChecks.FourRecordsAsync(_site);
        };
    }
}

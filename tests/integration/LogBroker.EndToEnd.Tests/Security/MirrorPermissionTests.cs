using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Access;
using LogBroker.Mirror.Promoting;
using LogBroker.Mirror.Running;
using LogBroker.Mirror.Source.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// A mirror and a promotion between two secured brokers, by a user who has the documented permissions except one. What that prevents is
/// reported, and no record arrives without its schema.
/// </summary>
public sealed class MirrorPermissionTests : IAsyncLifetime
{
    private const string User = "mirror";

    private readonly SecuredServer _east = new();
    private readonly SecuredServer _west = new();
    private readonly ConcurrentQueue<string> _messages = [];

    public async ValueTask InitializeAsync() => await Task.WhenAll(_east.InitializeAsync().AsTask(), _west.InitializeAsync().AsTask());

    public async ValueTask DisposeAsync()
    {
        await _east.DisposeAsync();
        await _west.DisposeAsync();
    }

    [HeavyTheory]
    [InlineData("", "", "continues with its unfinished records in jobs", true)]
    [InlineData("Describe Topic shop.Job", "", "the source's user lacks the permission Describe on its subject", false)]
    [InlineData("DescribeConfigs Group work", "", "lacks the permission Describe or DescribeConfigs on the group", false)]
    [InlineData("", "Alter Cluster *", "the next records have schema 1, which is not copied", false)]
    [InlineData("", "Read Group work", "the target refuses queue", false)]
    [InlineData("", "Write Topic logbroker.skipped-ids", "warning: no schema ids were skipped", true)]
    public async Task A_missing_permission_is_named(string deniedInSource, string deniedInTarget, string message, bool isPromoted)
    {
        await FillAsync();
        await GrantAsync(_east, deniedInSource, "Read Topic *", "DescribeConfigs Topic *", "Describe Group *", "DescribeConfigs Group *");
        await GrantAsync(_west, deniedInTarget, "All Topic *", "All Group *", "Alter Cluster *");
        await MirrorAndPromoteAsync();

        Assert.Contains(_messages, logged => logged.Contains(message, StringComparison.Ordinal));
        TopicDescription copy = await _west.Admin.Topics.GetAsync("jobs");
        Assert.Equal(isPromoted, copy.Mirror is null);
        Assert.Equal(isPromoted, await _west.Admin.Queues.ListAsync().AnyAsync());
        Assert.Equal(copy.Partitions[0].HighWatermark, (await _west.Admin.Schemas.ListSubjectsAsync()).Count);
    }

    [HeavyFact]
    public async Task The_ACLs_of_groups_are_copied_once_the_target_has_the_claim()
    {
        var allow = new AccessRule("Group:CN=sales,O=Example", AccessOperation.Read, AccessResource.Topic, "orders");
        AccessRule[] rules = [allow, allow with { Principal = "Group:interns", Permission = AccessPermission.Deny }];
        await _east.RestartAsync("--auth:tokengroupsclaim", "groups");
        await _east.Admin.Access.CreateRulesAsync(rules);
        await GrantAsync(_east, denied: "", "Describe Cluster *");

        Assert.Contains(await CopyAclsAsync(), note => note.Text.Contains("set Auth:TokenGroupsClaim there", StringComparison.Ordinal));
        Assert.Empty(await _west.Admin.Access.ListRulesAsync());
        await _west.RestartAsync("--auth:tokengroupsclaim", "roles");
        Assert.Empty(await CopyAclsAsync());
        Assert.Equal([.. rules, RuleOf("Describe Cluster *")], await _west.Admin.Access.ListRulesAsync());
    }

    private static AccessRule RuleOf(string text)
    {
        string[] words = text.Split(' ');
        var resource = Enum.Parse<AccessResource>(words[1]);
        string name = resource == AccessResource.Cluster ? AccessRule.ClusterName : words[2];
        return new AccessRule("User:" + User, Enum.Parse<AccessOperation>(words[0]), resource, name);
    }

    private static async Task GrantAsync(SecuredServer server, string denied, params string[] allowed)
    {
        await server.Admin.Access.SetUserAsync(User, SecuredServer.Password);
        await server.Admin.Access.CreateRulesAsync(allowed.Select(RuleOf));
        if (denied.Length > 0)
        {
            await server.Admin.Access.CreateRulesAsync([RuleOf(denied) with { Permission = AccessPermission.Deny }]);
        }
    }

    private async Task FillAsync()
    {
        await _east.Admin.Topics.EnsureAsync("jobs");
        await _east.Admin.Queues.CreateAsync("work", ["jobs"]);
        await _east.Admin.Schemas.RegisterAsync("shop.Job", new SchemaDefinition(SchemaFormat.Avro, "\"long\""));
        await using Producer producer = _east.Admin.CreateProducer();
        await producer.ProduceAsync("jobs", new ProducerRecord(new byte[] { 0, 0, 0, 0, 1, 2 }));
    }

    private async Task<KafkaSource> OpenSourceAsync()
    {
        using var directory = new TestDirectory();
        await File.WriteAllLinesAsync(
            directory.File("source.properties"),
            [
                "security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", "ssl.truststore.location=" + _east.AuthorityFile,
                $"sasl.jaas.config=Module required username=\"{User}\" password=\"{SecuredServer.Password}\";",
            ]);
        return KafkaSource.Open(_east.Server.KafkaAddress, directory.File("source.properties"));
    }

    private async Task<List<MirrorNote>> CopyAclsAsync()
    {
        await using KafkaSource source = await OpenSourceAsync();
        AclPlan plan = await AclPlan.ReadAsync(new MirrorClusters(source, _west.Admin, new MirrorOptions()), default);
        await plan.ApplyAsync(_west.Admin, default);
        return plan.Notes;
    }

    private async Task MirrorAndPromoteAsync()
    {
        await using KafkaSource source = await OpenSourceAsync();
        await using LogBrokerClient target = _west.Client(Credentials.Password(User, SecuredServer.Password));
        var options = new MirrorOptions { SyncInterval = TimeSpan.FromMilliseconds(100), Notify = _messages.Enqueue };
        var clusters = new MirrorClusters(source, target, options);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using (var run = new MirrorRun(clusters))
        {
            await run.RunAsync(untilCaughtUp: true, deadline.Token);
        }

        try
        {
            await new Promotion(clusters).RunAsync(_ => Task.CompletedTask, deadline.Token);
        }
        catch (MirrorException e)
        {
            _messages.Enqueue(e.Message);
        }
    }
}

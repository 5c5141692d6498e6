using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The permissions, quotas and audit of queues that the table of permissions cannot express.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class QueueSecurityTests(SecuredServer secured)
{
    private QueuesAdmin Admin => secured.Admin.Queues;

    [Fact]
    public async Task A_dead_letter_topic_needs_the_permissions_to_copy_records_there()
    {
        string user = await secured.UserAsync("sorter");
        await secured.Admin.Topics.EnsureAsync("payroll");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        await DeniedAsync("Write topic \"sorter.dead\"", client.Queues.CreateAsync(user, [user]));
        await Admin.CreateAsync(user, ["payroll"]);
        var redirect = new QueueUpdate { Set = new Dictionary<string, string> { [QueueSetting.DeadLetterTopic] = user } };
        await DeniedAsync("Read all topics of queue \"sorter\"", client.Queues.UpdateAsync(user, redirect));
        await DeniedAsync("Read topic \"payroll\"", client.Queues.UpdateAsync(user, new() { RemoveTopics = ["payroll"] }));
        await DeniedAsync("dead-letter topic of queue \"sorter\"", client.Queues.RedriveAsync(user));

        QueueDescription seen = await client.Queues.DescribeAsync(user);
        Assert.Equal((0, 0, null), (seen.Partitions.Count, seen.Definition.Topics.Count, seen.Definition.DeadLetterTopic));
        await Admin.CreateAsync("payroll", ["payroll"]);
        Assert.Equal(user, (await client.Queues.ListAsync().SingleAsync()).Name);
        await Admin.ResetAsync(user, Position.At(0));
        await Admin.RedriveOffsetsAsync(user, "payroll", 0, [0]);
        await Admin.DeleteAsync(user);
        string audit = await File.ReadAllTextAsync(secured.AuditFile);
        Assert.All(
            ["created queue sorter: added topic payroll", "reset payroll/0", "redrove offsets of payroll/0", "deleted queue sorter"],
            change => Assert.Contains(change, audit, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("delete", 1)]
    [InlineData("compact,delete", 0)]
    public async Task A_redrive_recognizes_a_compacted_topic_without_seeing_its_configuration(string policy, int copied)
    {
        string user = $"copier-{copied}";
        await secured.Admin.Topics.CreateAsync(user, topic => topic.Config["cleanup.policy"] = policy);
        await secured.UserAsync(user);
        var all = new AccessRule("User:" + user, AccessOperation.All, AccessResource.Topic, user) { Pattern = AccessPattern.Prefixed };
        await secured.Admin.Access.CreateRulesAsync(
            [all, all with { Operation = AccessOperation.DescribeConfigs, Permission = AccessPermission.Deny }]);
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        await using var producer = client.CreateProducer<string, string>(user);
        await producer.ProduceAsync("ada", "Old Street");
        await client.Queues.CreateAsync(user, [user]);
        using var stop = new CancellationTokenSource();
        Task worker = client.HandleQueueAsync<string, string>(
            user, (_, _) => throw new InvalidDataException("refused"), new() { IsRetriable = _ => false }, cancellationToken: stop.Token);
        await Wait.UntilAsync(async () => (await Admin.DescribeAsync(user)).Total is { Dead: 1, Unfinished: 0 });
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        await client.Topics.DeleteRecordsAsync(user, new Dictionary<int, long> { [0] = 1 });

        Assert.Equal(copied, (await client.Queues.RedriveAsync(user, new() { Copy = true })).Copied);
    }

    [Fact]
    public async Task A_quota_delays_deliveries_but_not_accepts_and_a_revoked_permission_ends_the_worker()
    {
        string user = await secured.UserAsync("courier");
        await Admin.CreateAsync(user, [user]);
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ConsumerByteRate, 10);
        await using var producer = secured.Admin.CreateProducer<string, string>(user);
        await producer.ProduceAsync("k", new string('x', 10_000));
        await producer.ProduceAsync("k", "waits");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        Task worker = client.HandleQueueAsync<string, string>(user, user, (_, _) => Task.CompletedTask);
        await UntilAsync(c => c is { Accepted: 1, Ready: 1, OldestReadyAge.TotalSeconds: > 0.5 });
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ConsumerByteRate);
        await UntilAsync(c => c.Accepted == 2);

        await secured.Admin.Access.CreateRulesAsync(
            [new AccessRule("User:" + user, AccessOperation.Read, AccessResource.Topic, user) { Permission = AccessPermission.Deny }]);
        await producer.ProduceAsync("k", "forbidden");
        await DeniedAsync("Read topic \"courier\"", worker);
        await UntilAsync(c => c is { Accepted: 2, Ready: 1 });
        Assert.DoesNotContain(await Admin.ListEntriesAsync(user, user, 0), entry => entry.Failures > 0);

        Task UntilAsync(Func<QueueRecordCounts, bool> holds) => Wait.UntilAsync(async () => holds((await Admin.DescribeAsync(user)).Total));
    }

    [Fact]
    public async Task Setting_a_filter_needs_the_permission_to_read_the_queues_topics()
    {
        string user = await secured.UserAsync("guesser");
        await secured.Admin.Topics.EnsureAsync("salaries");
        await Admin.CreateAsync(user, ["salaries"]);
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        var guess = new QueueUpdate { Set = new Dictionary<string, string> { [QueueSetting.Filter] = "value.salary > 100" } };
        await DeniedAsync("Read all topics of queue \"guesser\"", client.Queues.UpdateAsync(user, guess));
    }

    [Theory]
    [InlineData("reader")]
    [InlineData("worker")]
    public async Task Records_that_do_not_match_a_filter_count_against_the_quota(string kind)
    {
        string user = await secured.UserAsync("filtering-" + kind);
        await Admin.CreateAsync(user, [user], new Dictionary<string, string> { [QueueSetting.Filter] = "key = small" });
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ConsumerByteRate, 1_000);
        await using var producer = secured.Admin.CreateProducer<string, string>(user);
        await producer.ProduceAsync("large", new string('x', 900_000));
        await producer.ProduceAsync("small", "first");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        using var stop = new CancellationTokenSource();
        Task reading = kind == "reader"
            ? client.ReadAsync(user, Position.Start, null, null, new() { Filter = "key = small" }, stop.Token).CountAsync().AsTask()
            : client.HandleQueueAsync<string, string>(user, (_, _) => Task.CompletedTask, cancellationToken: stop.Token);

        // The debt of 900 seconds also holds up a read of the small record alone.
        await Wait.UntilAsync(async () =>
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            Task probe = client.ReadAsync(user, Position.At(1), Position.End, null, null, deadline.Token).CountAsync().AsTask();
            await probe.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return probe.IsCanceled;
        });
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    private static async Task DeniedAsync(string what, Task call)
    {
        var denial = await Assert.ThrowsAsync<LogBrokerException>(() => call.WaitAsync(TestClient.CallTime));
        Assert.Equal(ErrorCode.NotAuthorized, denial.Reason);
        Assert.EndsWith(what, denial.Message, StringComparison.Ordinal);
    }
}

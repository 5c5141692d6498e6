using System.Security.Cryptography;
using LogBroker.Client;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Operations on topics, groups, queues and transactions, against three nodes, with and without the permission.</summary>
public sealed class OperationTests(Chromium browser, SecuredCluster cluster)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task Partitions_are_added_and_purged_by_their_plans()
    {
        await WriteAsync("invoices");
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/topics/invoices/partitions");
        await users.DoAsync(
            tab => PlanAsync(tab, "Add partitions…", "New total", "3"),
            "Go from 2 to 3 partitions?", "Add partitions", "Alter topic", "gave topic invoices 3 partitions");
        await Expect(users.Admin.TableRow("Online")).ToHaveCountAsync(3);
        await users.Admin.CheckLayoutAsync("partition-actions");

        await users.DoAsync(
            tab => PlanAsync(tab, "Purge…", "Delete the records before", "4", "Partition 1"),
            "Delete 4 records of invoices?", "Delete records", "Delete topic", "deleted records of invoices/1 before offset 4");
        Assert.Equal([0, 4, 0], await StartsAsync("invoices"));

        // A record that is written after the plan survives it.
        await PlanAsync(users.Admin, "Purge…", "Delete the records before", "end");
        await users.Admin.SeesAsync("Delete 16 records of invoices?");
        await users.Admin.AuditAsync();
        await Shop.WriteAsync(cluster.Admin, "invoices", 3, [Shop.Order(99) with { Partition = 0 }]);
        await users.Admin.Button("Delete records").ClickAsync();
        await users.Admin.SeesAsync("Deleted 16 records");
        await users.Admin.Link("Records").ClickAsync();
        await Expect(users.Admin.Rows).ToHaveCountAsync(1);
        Assert.Equal([10, 10, 0], await StartsAsync("invoices"));
    }

    [HeavyFact]
    public async Task One_partition_of_a_group_is_reset_and_a_queue_is_purged()
    {
        await WriteAsync("parcels");
        OffsetPlan start = await cluster.Admin.Groups.PlanResetAsync("ship", Position.At(8), ["parcels"], Cancellation);
        await start.ApplyAsync(false, Cancellation);
        await cluster.Admin.Queues.CreateAsync("labels", ["parcels"], cancellationToken: Cancellation);
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/group?id=ship");
        await users.DoAsync(
            async tab =>
            {
                await tab.SeesAsync("Lag in records4");
                await PlanAsync(tab, "Reset offsets…", "To", "3", "parcels/1");
            },
            "parcels/183reads 5 again", "Reset offsets", "Read group", "set offsets of group ship: parcels/1=3");
        Assert.Equal([8, 3], (await cluster.Admin.Groups.GetCommittedAsync("ship", Cancellation)).Select(o => o.Offset));

        await users.GoAsync("/console/queue?name=labels");
        await users.DoAsync(
            tab => tab.Button("Purge…").ClickAsync(),
            "Skip 20 unfinished records of labels?", "Purge", "Read group", "changed queue labels: reset parcels/0");
        await users.Admin.SeesAsync("Unfinished0");
        Assert.Equal([0, 0], await StartsAsync("parcels"));
    }

    [HeavyFact]
    public async Task A_reassignment_is_throttled_planned_followed_and_cancelled()
    {
        // The page also lists moves that have ended, and other tests leave some in the shared cluster.
        await using var own = new SecuredCluster();
        await own.StartAsync();
        await own.Admin.Topics.CreateAsync("photos", spec => (spec.Partitions, spec.ReplicationFactor) = (1, 1), false, Cancellation);
        await Shop.WriteAsync(own.Admin, "photos", 1, Enumerable.Range(0, 100).Select(_ => new ProducerRecord(Noise())));
        int from = (await own.Admin.Topics.GetAsync("photos", Cancellation)).Partitions[0].LeaderNodeId;
        int to = (from % 3) + 1;
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, own, "/console/reassignments");
        await users.Admin.SeesAsync("No partition is moving");
        await users.Admin.CheckLayoutAsync("reassignments-none");
        await users.DoAsync(
            tab => PlanAsync(tab, "Throttle…", "Copy rate of each node", "64 KiB/s"),
            "from no limit to 64 KiB/s", "Set the throttle", "AlterConfigs the cluster", "throttled moves to 65536");

        async Task PlanMoveAsync(Tab tab)
        {
            await tab.Button("Plan a reassignment").ClickAsync();
            await tab.Field("Topic").FillAsync("photos");
            await tab.EnterAsync("Target nodes", $"{to}");
        }

        await users.DoAsync(
            PlanMoveAsync, "Move 1 partition, and copy", "Start moving", "Alter the cluster", $"reassigned photos/0 to {to}");
        await Expect(users.Admin.Field("Progress of photos/0")).ToBeVisibleAsync();
        await users.Admin.CheckLayoutAsync("reassignments");
        await users.Admin.AuditAsync();
        await users.DoAsync(
            tab => tab.Button("Cancel photos/0").ClickAsync(),
            $"Stays on nodesphotos/0{from}", "Stop moving", "Alter the cluster", "cancelled the moves of photos/0");
        await Expect(users.Admin.TableRow("Cancelled")).ToContainTextAsync("photos/0");

        await own.Admin.Cluster.ThrottleMovesAsync(0, Cancellation);
        await PlanMoveAsync(users.Admin);
        await users.Admin.Button("Start moving").ClickAsync();
        await Expect(users.Admin.TableRow("Done")).ToContainTextAsync("photos/0");
        Assert.Equal([to], (await own.Admin.Topics.GetAsync("photos", Cancellation)).Partitions[0].ReplicaNodeIds);

        await users.Admin.Button("Plan a reassignment").ClickAsync();
        await users.Admin.Field("Topic").FillAsync("photos");
        await users.Admin.EnterAsync("Replicas", "3");
        await users.Admin.Button("Start moving").ClickAsync();
        await Wait.UntilAsync(async () => (await own.Admin.Topics.GetAsync("photos")).ReplicationFactor == 3
            && (await own.Admin.Cluster.ListMovesAsync()).IsAtRest);
    }

    [HeavyFact]
    public async Task An_open_transaction_is_listed_described_and_aborted()
    {
        await WriteAsync("ledger");
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/transactions");
        await users.Admin.SeesAsync("No transactional ids");
        await using TransactionalProducer producer = cluster.Admin.CreateTransactionalProducer(
            new TransactionOptions { TransactionalId = "<b>pay\u202E-1", Timeout = TimeSpan.FromMinutes(10) });
        Transaction open = await producer.BeginAsync(Cancellation);
        await open.EnqueueAsync("ledger", Shop.Order(1) with { Partition = 1 }, Cancellation);
        await open.FlushAsync(Cancellation);
        await Expect(users.Admin.TableRow("<b>pay\\u202e-1")).ToContainTextAsync("ledger");
        await users.Admin.CheckLayoutAsync("transactions");
        await users.Admin.AuditAsync();
        await users.Admin.Link("<b>pay\\u202e-1").ClickAsync();
        await Expect(users.Admin.Link("ledger/1")).ToBeVisibleAsync();
        await users.Admin.CheckLayoutAsync("transaction");
        await users.Admin.AuditAsync();

        await users.DoAsync(
            tab => tab.Page.GetByText("Abort…").ClickAsync(),
            "Its records in 1 partition are discarded", "Abort", "Write transactional id",
            "abort the transaction of transactional id <b>pay");
        await users.Admin.SeesAsync("StateAborted");
        await Assert.ThrowsAnyAsync<LogBrokerException>(() => open.CommitAsync(Cancellation));
    }

    /// <summary>The path of a new user: from the group to the failure, to the original, and back to the handler.</summary>
    [HeavyFact]
    public async Task A_dead_letter_is_explained_replayed_for_its_group_and_copied_for_all()
    {
        await WriteAsync("orders");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var replayed = new List<(int, long)>();
        Task replay = cluster.Admin.ReplayDeadLettersOnRequestAsync<string, string>(
            "orders", "billing", (order, _) => Task.Run(() => replayed.Add((order.Partition, order.Offset)), Cancellation),
            cancellationToken: stop.Token);
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/groups");
        Task handler = cluster.Admin.HandleAsync<string, string>(
            new ConsumerOptions { GroupId = "billing", Topics = ["orders"], CommitInterval = TimeSpan.FromMilliseconds(50) },
            (order, _) => order.Value.Contains("refunded", StringComparison.Ordinal)
                ? throw new InvalidOperationException("The card of <b>A-4707</b> has expired")
                : Task.CompletedTask,
            new HandlerOptions { Attempts = 1 },
            cancellationToken: stop.Token);
        await Wait.UntilAsync(async () => (await cluster.Admin.Groups.GetCommittedAsync("billing")).Sum(o => o.Offset) == 20);

        Tab admin = users.Admin;
        await admin.Link("billing").ClickAsync();
        await Expect(admin.Link("orders/1 at 3")).ToBeVisibleAsync();
        await admin.CheckLayoutAsync("group-dead-letters");
        await admin.AuditAsync();
        await admin.Link("orders/1 at 3").ClickAsync();
        await Expect(admin.Page.Locator(".reason")).ToHaveTextAsync("The card of <b>A-4707</b> has expired");
        await Expect(admin.Field("Stack trace")).ToContainTextAsync("at LogBroker.WebConsole.Tests.OperationTests");
        Assert.InRange((await admin.Field("Stack trace").BoundingBoxAsync())!.Width, 950, 1280);
        await admin.CheckLayoutAsync("dead-letter");
        await admin.AuditAsync();
        await admin.Link("the original, orders/1 at 3").ClickAsync();
        await admin.SeesAsync("Partition 1, offset 3");

        await users.GoAsync("/console/topics/orders.dead/records?open=0-0");
        await admin.CheckLayoutAsync("dead-letter-topic");
        await users.DoAsync(
            tab => tab.Button("Replay for its group…").ClickAsync(), "Replay 1 dead letter for billing?", "Replay", "Read group", null);
        await admin.SeesAsync("Replayed 1 dead letter");
        Assert.Equal([(1, 3)], replayed);
        Assert.Equal(20, await cluster.Admin.ReadAsync("orders", Position.Start, Position.End).CountAsync());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(handler, replay));

        await users.DoAsync(
            tab => tab.Button("Copy to the topic…").ClickAsync(),
            "Every group and queue that reads orders will get it", "Copy for all readers", "Write", null);
        ConsumedRecord copy =
            await cluster.Admin.ReadAsync("orders", Position.At(10), Position.End, [1]).Select(r => r.Copy()).SingleAsync();
        Assert.Equal(["source", "expires-at"], copy.Headers.Select(header => header.Key));

        var cutShort = new { found = Array.Empty<int>(), denied = Array.Empty<string>(), stoppedAt = "orders" };
        await admin.Page.RouteAsync("**/group-dead-letters?*", route => route.FulfillAsync(new() { Json = cutShort }));
        await admin.Link("Groups").First.ClickAsync();
        await admin.Link("billing").ClickAsync();
        await admin.SeesAsync("The search ran out of time in orders.dead");
    }

    [HeavyFact]
    public async Task A_missing_permission_gives_a_readable_error_and_lists_work_with_a_node_down()
    {
        await using Tab guest = await cluster.SignInAsync(browser, "guest", "/console/topics");
        foreach (string page in (string[])["access", "user?user=admin", "acls", "quotas", "reassignments", "transaction?id=pay"])
        {
            await guest.Page.GotoAsync("/console/" + page);
            await guest.SeesAsync("User:guest is not authorised: no permission to Describe");
        }

        await using Tab admin = await cluster.SignInAsync(browser, "admin", "/console/access");
        await cluster.WithoutNodeAsync(async () =>
        {
            await admin.Link("Transactions").ClickAsync();
            await Expect(admin.Page.Locator(".listing")).ToBeVisibleAsync();
            await admin.CheckLayoutAsync("transactions-node-down");
            await admin.Link("Access").ClickAsync();
            await Expect(admin.TableRow("viewer")).ToBeVisibleAsync();
        });
    }

    private static byte[] Noise() => RandomNumberGenerator.GetBytes(100_000);

    private static async Task PlanAsync(Tab tab, string button, string field, string text, string? scope = null)
    {
        await tab.Button(button).ClickAsync();
        if (scope is not null)
        {
            await tab.Page.Locator("dialog select").SelectOptionAsync(scope);
        }

        await tab.EnterAsync(field, text);
    }

    private async Task WriteAsync(string topic)
    {
        await cluster.StartAsync();
        await Shop.WriteAsync(cluster.Admin, topic, 2, Enumerable.Range(0, 20).Select(i => Shop.Order(i) with { Partition = i % 2 }));
    }

    /// <summary>With a new client, which has no cached partition count.</summary>
    private async Task<IEnumerable<long>> StartsAsync(string topic)
    {
        await using LogBrokerClient client = cluster.ClientOf("admin");
        return (await client.ListOffsetsAsync(topic, Position.Start, null, Cancellation)).Select(start => start.Offset);
    }
}

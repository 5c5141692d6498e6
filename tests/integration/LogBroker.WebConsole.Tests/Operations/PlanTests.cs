using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>What plans say about replicas, nodes, queues and names, and which buttons a user gets.</summary>
public sealed class PlanTests(Chromium browser, SecuredCluster cluster, Shop shop)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_move_warns_of_fewer_replicas_and_of_nodes_and_is_shown_again_after_the_replicas_change()
    {
        await cluster.StartAsync();
        await Shop.WriteAsync(cluster.Admin, "films", 1, [Shop.Order(1)]);
        await using Tab tab = await cluster.SignInAsync(browser, "admin", "/console/topics/films/partitions");
        await tab.Button("Reassign…").ClickAsync();
        await tab.EnterAsync("Target nodes", "2");
        await tab.SeesAsync("This cuts 1 partition from 3 replicas to 1");
        await Expect(tab.Page.Locator("dialog")).Not.ToContainTextAsync("stay available");
        await tab.CheckLayoutAsync("fewer-replicas");

        await cluster.Admin.Cluster.ReassignAsync([new WantedNodes("films", 0, [1, 2])], validateOnly: false, Cancellation);
        await Wait.UntilAsync(async () => (await cluster.Admin.Cluster.ListMovesAsync()).IsAtRest);
        await tab.Button("Remove replicas").ClickAsync();
        await tab.SeesAsync("This is the new plan.This cuts 1 partition from 2 replicas to 1");
        Assert.Equal([1, 2], (await cluster.Admin.Topics.GetAsync("films", Cancellation)).Partitions[0].ReplicaNodeIds);

        await cluster.WithoutNodeAsync(async () =>
        {
            await Wait.UntilAsync(async () => (await cluster.Admin.Cluster.ListNodesAsync()).Nodes[2].State == NodeState.Silent);
            await tab.Button("Back").ClickAsync();
            await tab.EnterAsync("Target nodes", "1, 2, 3");
            await tab.SeesAsync("Node 3 is down, so moving 1 partition to it waits until it is back");
            await tab.CheckLayoutAsync("move-to-dead-node");
            await tab.Button("Start moving").ClickAsync();

            await tab.Page.SetViewportSizeAsync(375, 700);
            await Expect(tab.TableRow("films/0").GetByText("node 3 is unreachable").First).ToBeVisibleAsync();
            await Expect(tab.TableRow("films/0").GetByText("Waiting").First).ToBeVisibleAsync();
            await tab.CheckLayoutAsync("waiting-move");
        });

        // Its finished move would stay in the list that other tests read.
        await cluster.Admin.Topics.DeleteAsync("films", cancellationToken: Cancellation);
    }

    [HeavyFact]
    public async Task A_user_with_few_permissions_can_use_only_the_buttons_that_they_allow()
    {
        await cluster.StartAsync();
        await Shop.WriteAsync(cluster.Admin, "shelves", 1, [Shop.Order(1)]);
        await cluster.Admin.Queues.CreateAsync("restock", ["shelves"], cancellationToken: Cancellation);
        await cluster.Admin.Access.SetUserAsync("clerk", SecuredCluster.Password, Cancellation);
        await cluster.Admin.Access.CreateRulesAsync(
            [
                new("User:clerk", AccessOperation.Alter, AccessResource.Topic, "shelves"),
                new("User:clerk", AccessOperation.DescribeConfigs, AccessResource.Topic, "shelves"),
                new("User:clerk", AccessOperation.Create, AccessResource.Topic, "shelves.") { Pattern = AccessPattern.Prefixed },
                new("User:clerk", AccessOperation.Describe, AccessResource.Group, AccessRule.Any),
                new("User:clerk", AccessOperation.Describe, AccessResource.Cluster, AccessRule.ClusterName),
            ],
            Cancellation);
        await using Tab tab = await cluster.SignInAsync(browser, "clerk", "/console/topics");
        (string Page, string[] Refused)[] pages =
        [
            ("topics/shelves/settings", ["Change retention.ms", "Delete topic…"]),
            ("topics/shelves/produce", ["Produce…"]),
            ("group?id=any", ["Reset offsets…", "Delete…"]),
            ("queue?name=restock", ["Change filter…", "Purge…"]),
            ("reassignments", ["Throttle…", "Plan a reassignment"]),
            ("access", ["New user"]),
            ("acls", ["New ACL", "Delete Allow clerk: Alter on topic shelves"]),
            ("quotas", ["New quota"]),
            ("topics/shelves/partitions", ["Reassign…", "Purge…"]),
        ];
        foreach ((string page, string[] refused) in pages)
        {
            await tab.Page.GotoAsync("/console/" + page);
            foreach (string button in refused)
            {
                await Expect(tab.Button(button)).ToBeDisabledAsync();
            }
        }

        await tab.Button("Purge…").PressAsync("Enter");
        await tab.SeesAsync("You have no permission to Delete topic shelves.");
        await Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        await tab.CheckLayoutAsync("few-permissions");
        await tab.AuditAsync();
        await tab.Button("Add partitions…").ClickAsync();
        await tab.EnterAsync("New total", "2");
        await tab.Button("Add partitions").ClickAsync();
        await tab.SeesAsync("shelves has 2 partitions");
        await tab.Link("Topics").First.ClickAsync();
        await tab.Button("New topic").ClickAsync();
        await tab.EnterAsync("Name", "shelves.top");
        await tab.SeesAsync("Created shelves.top");
        Assert.DoesNotContain(cluster.Audited("clerk", "denied"), detail => detail.Contains("Delete", StringComparison.Ordinal));

        await tab.Page.RouteAsync("**/api/session", route => route.AbortAsync(), new() { Times = 1 });
        await tab.Button("Sign out").ClickAsync();
        await Expect(tab.Page.Locator(".toasts .bad")).ToContainTextAsync("does not respond");

        // The next user of this tab gets buttons of its own.
        await tab.Link("Topics").First.ClickAsync();
        await tab.Button("Sign out").ClickAsync();
        await tab.Field("User").FillAsync("guest");
        await tab.EnterAsync("Password", SecuredCluster.Password);
        await Expect(tab.Button("New topic")).ToBeDisabledAsync();
    }

    [HeavyFact]
    public async Task A_bad_name_or_a_short_password_gets_no_plan()
    {
        await using Tab tab = await cluster.SignInAsync(browser, "admin", "/console/access");
        await tab.Button("New user").ClickAsync();
        await tab.Field("Name").FillAsync("a:b");
        await tab.EnterAsync("Password", SecuredCluster.Password);
        await tab.SeesAsync("has a colon");
        await tab.Field("Name").FillAsync("ab");
        await tab.EnterAsync("Password", "short");
        await tab.SeesAsync("password must have 8 to 1024 bytes");

        await tab.Page.GotoAsync("/console/acls");
        await tab.Button("New ACL").ClickAsync();
        await tab.SeesAsync("The ACL applies only to clients at that address");
        await tab.Field("User").FillAsync("ab");
        await tab.Button("For a producer").ClickAsync();
        await tab.EnterAsync("Name", "no spaces");
        await tab.SeesAsync("would match no topic");
        await tab.Field("Name").FillAsync("sales");
        await tab.EnterAsync("Host", "shop.test");
        await tab.SeesAsync("is neither an IP address nor *");

        await tab.Page.GotoAsync("/console/quotas");
        await tab.Button("New quota").ClickAsync();
        await tab.Field("IP address").FillAsync("10.1");
        await tab.EnterAsync("Open connections", "5");
        await tab.SeesAsync("is not an IP address");
    }

    [HeavyFact]
    public async Task A_redrive_counts_its_dead_letters_and_a_deletion_names_the_queues_that_lose_jobs()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "faxes", 1, Enumerable.Range(0, 60).Select(Shop.Order));
        await shop.Client.Queues.CreateAsync("sender", ["faxes"], new Dictionary<string, string> { [QueueSetting.Attempts] = "1" });
        using (var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation))
        {
            Task worker = shop.Client.HandleQueueAsync<string, string>(
                "sender", (_, _) => throw new InvalidOperationException("busy"), cancellationToken: stop.Token);
            await Wait.UntilAsync(async () => await shop.Client.Queues.ReadDeadLettersAsync("sender").CountAsync() == 60);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        }

        await using Tab tab = await browser.OpenAsync(site, "/console/queue?name=sender");
        await tab.Button("Redrive all…").ClickAsync();
        await tab.SeesAsync("Redrive 60 dead letters of sender?");
        await Expect(tab.Button("Cancel")).ToBeFocusedAsync();
        await tab.Button("Redrive").ClickAsync();
        await tab.SeesAsync("Redrove 60 records");

        await tab.Page.GotoAsync("/console/topics/faxes/settings");
        await tab.Button("Delete topic…").ClickAsync();
        await tab.SeesAsync("queue sender reads topic faxes, and loses 60 unfinished jobs");
        await tab.CheckLayoutAsync("delete-with-queue");
    }

    [HeavyFact]
    public async Task A_reset_to_the_original_goes_to_the_lowest_offset_of_each_partition()
    {
        string site = await shop.SiteAsync();
        await Shop.WriteAsync(shop.Client, "claims", 2, Enumerable.Range(0, 20).Select(i => Shop.Order(i) with { Partition = i % 2 }));

        // The second run starts further back, so the first dead letter does not have the lowest original.
        foreach ((int from, int failing) in ((int, int)[])[(6, 8), (0, 3)])
        {
            await (await shop.Client.Groups.PlanResetAsync("adjust", Position.At(from), ["claims"], Cancellation)).ApplyAsync();
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            Task handler = shop.Client.HandleAsync<string, string>(
                new ConsumerOptions { GroupId = "adjust", Topics = ["claims"], CommitInterval = TimeSpan.FromMilliseconds(50) },
                (claim, _) => claim.Offset == failing + claim.Partition ? throw new InvalidOperationException("no") : Task.CompletedTask,
                new HandlerOptions { Attempts = 1 },
                cancellationToken: stop.Token);
            await Wait.UntilAsync(async () => (await shop.Client.Groups.GetCommittedAsync("adjust")).Sum(o => o.Offset) == 20);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handler);
        }

        await using Tab tab = await browser.OpenAsync(site, "/console/group?id=adjust");
        await tab.Button("Replay…").ClickAsync();
        await tab.Button("reset it to the original…").ClickAsync();
        await tab.Button("Reset offsets").ClickAsync();
        await tab.SeesAsync("Reset 2 partitions");
        Assert.Equal([3, 4], (await shop.Client.Groups.GetCommittedAsync("adjust", Cancellation)).Select(o => o.Offset));
    }
}

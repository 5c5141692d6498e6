using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Drains, transfers of leadership, the cluster's defaults and the limits of prefixes, with and without the permission.</summary>
public sealed class ClusterChangeTests(Chromium browser, SecuredCluster cluster)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_node_is_drained_and_undrained_and_the_plan_names_a_node_that_is_down()
    {
        await cluster.StartAsync();
        await cluster.Admin.Topics.CreateAsync("shifts", spec => spec.Partitions = 3, cancellationToken: Cancellation);
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/node?id=2");
        Tab admin = users.Admin;
        await cluster.WithoutNodeAsync(async () =>
        {
            await admin.Button("Drain…").ClickAsync();
            await admin.SeesAsync("node 3 is down, and shares");
            await admin.SeesAsync("do not stop node 2 yet: without it, no majority is left");
            await admin.CheckLayoutAsync("drain-beside-a-dead-node");
            await admin.Button("Cancel").ClickAsync();
        });

        // Other tests may have left partitions with fewer replicas, so the plan may have warnings.
        await admin.Button("Drain…").ClickAsync();
        await admin.SeesAsync("Other replicas take over the leadership of");
        await admin.Page.Locator("dialog button:not([type])").ClickAsync();
        await Expect(admin.Page.Locator(".stats").First).ToContainTextAsync("Draining");
        await Wait.UntilAsync(async () => (await PartitionsAsync("shifts")).All(p => p.LeaderNodeId is 1 or 3));

        await users.DoAsync(tab => tab.Button("Undrain…").ClickAsync(), "Undrain node 2?", "Undrain", "Alter", audited: null);
        await Wait.UntilAsync(async () => (await PartitionsAsync("shifts")).Any(p => p.LeaderNodeId == 2));
    }

    [HeavyFact]
    public async Task A_transfer_says_that_the_leadership_returns_unless_the_new_leader_is_preferred()
    {
        await cluster.StartAsync();
        await cluster.Admin.Topics.CreateAsync("batons", spec => spec.Partitions = 1, cancellationToken: Cancellation);
        await Wait.UntilAsync(async () => await PartitionsAsync("batons") is [var one] && one.LeaderNodeId == one.ReplicaNodeIds[0]);
        IReadOnlyList<int> before = (await PartitionsAsync("batons"))[0].ReplicaNodeIds;
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/topics/batons/partitions");
        async Task PlanAsync(Tab tab, bool prefers)
        {
            await tab.Button("Transfer the leadership of partition 0").ClickAsync();
            await tab.Page.Locator("dialog select").SelectOptionAsync($"{before[2]}");
            await tab.Field("Make it the preferred leader, so that it stays").SetCheckedAsync(prefers);
            await tab.Button("Show the plan").ClickAsync();
        }

        await PlanAsync(users.Admin, prefers: false);
        await users.Admin.SeesAsync($"returns to the preferred leader, node {before[0]}, within seconds");
        await users.Admin.Button("Cancel").ClickAsync();

        await users.DoAsync(
            tab => PlanAsync(tab, prefers: true), $"replaces node {before[0]} as the preferred leader", "Transfer", "Alter", audited: null);
        await users.Admin.SeesAsync($"Node {before[2]} leads batons/0");
        await users.Admin.CheckLayoutAsync("transfer-leader");
        await Wait.UntilAsync(async () => await PartitionsAsync("batons") is [var one]
            && one.LeaderNodeId == before[2] && one.ReplicaNodeIds.SequenceEqual([before[2], before[0], before[1]]));
    }

    [HeavyFact]
    public async Task A_default_shows_its_topics_and_what_it_deletes()
    {
        await cluster.StartAsync();
        await Shop.WriteAsync(cluster.Admin, "almanac", 1, Enumerable.Range(0, 50).Select(Shop.Order));
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/defaults");
        async Task PlanAsync(Tab tab, string key, string value)
        {
            await tab.Button("Change " + key).ClickAsync();
            await tab.EnterAsync("New value", value);
        }

        Tab admin = users.Admin;
        await PlanAsync(admin, "retention.bytes", "1KiB");
        await Expect(admin.Page.Locator("dialog [role=alert]")).ToContainTextAsync("Deletes almanac: up to");
        await Expect(admin.Button("Change and delete")).ToBeVisibleAsync();
        await admin.CheckLayoutAsync("default-plan");
        await admin.Button("Cancel").ClickAsync();
        await admin.CheckLayoutAsync("defaults");
        await admin.AuditAsync();

        // The other tests of this cluster do not depend on this key.
        const string Key = "transactional.id.expiration.ms";
        await users.DoAsync(tab => PlanAsync(tab, Key, "30d"), "to 30 days (cluster)", "Change", "AlterConfigs", Key);
        await Expect(admin.TableRow(Key)).ToContainTextAsync("2592000000");
        await PlanAsync(admin, Key, "");
        await admin.SeesAsync("Deletes the transactional ids that have been idle");
        await admin.Button("Change and delete").ClickAsync();
        await Expect(admin.TableRow(Key)).Not.ToContainTextAsync("2592000000");
    }

    [HeavyFact]
    public async Task A_prefix_shows_its_use_and_a_limit_below_that_warns_first()
    {
        await cluster.StartAsync();
        await Shop.WriteAsync(cluster.Admin, "lab.runs", 2, Enumerable.Range(0, 50).Select(Shop.Order));
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/limits");
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("New limits").ClickAsync();
                await tab.Field("Partitions at most").FillAsync("10");
                await tab.Field("Replicas at least").FillAsync("3");
                await tab.Field("Size at most").FillAsync("1KiB");
                await tab.CheckLayoutAsync("new-limits");
                await tab.EnterAsync("Prefix", "lab.");
            },
            "The prefix already breaks bytes, so its producers are refused", "Set limits", "AlterConfigs", "partitions=10");

        Tab admin = users.Admin;
        await Expect(users.Viewer.TableRow("lab.")).ToContainTextAsync("2 of 10");
        await Expect(admin.TableRow("lab.")).ToContainTextAsync("Refuses producers");
        await admin.CheckLayoutAsync("limits");
        await admin.AuditAsync();
        PrefixLimits stored = (await cluster.Admin.Cluster.ListLimitsAsync(Cancellation)).Single().Limits;
        Assert.Equal(new PrefixLimits("lab.") { PartitionsMax = 10, ReplicasMin = 3, BytesMax = 1024 }, stored);

        await admin.Button("Change lab.").ClickAsync();
        await admin.EnterAsync("Size at most", "");
        await admin.Button("Set limits").ClickAsync();
        await Expect(admin.TableRow("lab.")).ToContainTextAsync("Within its limits");
        await admin.Button("Remove lab.").ClickAsync();
        await admin.SeesAsync("Topics may then have 1 replica");
        await admin.Button("Remove limits").ClickAsync();
        await admin.SeesAsync("No limits");
    }

    [HeavyFact]
    public async Task A_user_with_few_permissions_finds_the_buttons_disabled()
    {
        await cluster.StartAsync();
        await cluster.Admin.Topics.CreateAsync("exhibits", spec => spec.Partitions = 1, cancellationToken: Cancellation);
        await cluster.Admin.Queues.CreateAsync("dusting", ["exhibits"], cancellationToken: Cancellation);
        await cluster.Admin.Schemas.RegisterAsync("exhibits-value", new(SchemaFormat.Avro, "\"string\""), cancellationToken: Cancellation);
        await using Tab viewer = await cluster.SignInAsync(browser, "viewer", "/console/cluster");
        (string Page, string[] Buttons)[] pages =
        [
            ("queues", ["New queue"]),
            ("queue?name=dusting", ["Cancel jobs…", "Change topics…", "Delete queue…", "Change queue.ttl.ms"]),
            ("schemas", ["Register a schema"]),
            ("schema?subject=exhibits-value", ["New version…", "Change compatibility…"]),
            ("node?id=1", ["Drain…"]),
            ("topics/exhibits/partitions", ["Transfer the leadership of partition 0"]),
            ("defaults", ["Change retention.ms"]),
            ("limits", ["New limits"]),
        ];
        foreach ((string page, string[] buttons) in pages)
        {
            await viewer.Page.GotoAsync("/console/" + page);
            await Assert.AllAsync(buttons, button => Expect(viewer.Button(button)).ToBeDisabledAsync());
        }

        await using Tab guest = await cluster.SignInAsync(browser, "guest", "/console/limits");
        await guest.SeesAsync("no permission to DescribeConfigs");
    }

    private async Task<IReadOnlyList<PartitionDescription>> PartitionsAsync(string topic) =>
        (await cluster.Admin.Topics.GetAsync(topic, Cancellation)).Partitions;
}

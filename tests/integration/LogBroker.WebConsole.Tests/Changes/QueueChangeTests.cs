using LogBroker.Client;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Queues are created, changed and deleted, and their jobs cancelled, with and without the permission.</summary>
public sealed class QueueChangeTests(Chromium browser, SecuredCluster cluster)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private QueuesAdmin Queues => cluster.Admin.Queues;

    [HeavyFact]
    public async Task A_queue_is_created_with_its_topic_and_warns_of_a_topic_that_deletes_jobs()
    {
        await cluster.StartAsync();
        await cluster.Admin.Topics.CreateAsync("faxes", spec => spec.Config["retention.bytes"] = "1GiB", cancellationToken: Cancellation);
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/queues");
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("New queue").ClickAsync();
                await tab.Field("Topics").FillAsync("texts, faxes");
                await tab.Field("Partitions").FillAsync("2");
                await tab.Field("Lock").FillAsync("2m");
                await tab.CheckLayoutAsync("new-queue");
                await tab.AuditAsync();
                await tab.EnterAsync("Name", "notify");
            },
            "the retention of topic faxes can delete records that a queue has not finished", "Create", "Read", "queue notify");

        await Expect(users.Admin.Page.Locator("h1")).ToHaveTextAsync("notify");
        QueueDefinition queue = await Queues.GetAsync("notify", Cancellation);
        Assert.Equal(("120000", "texts.dead"), (queue.ValueOf(QueueSetting.LockMs), queue.DeadLetterTopic));
        TopicDescription created = await cluster.Admin.Topics.GetAsync("texts", Cancellation);
        Assert.Equal((2, "wait"), (created.Partitions.Count, created.Config.Single(entry => entry.Key == "retention.queues").Value));
    }

    [HeavyFact]
    public async Task A_change_shows_what_it_loses_and_is_shown_again_if_the_queue_has_changed()
    {
        await CreateAsync("print", "posters", "flyers");
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/queue?name=print");
        await users.DoAsync(
            tab => PlanAsync(tab, "queue.ttl.ms", "1h"),
            "after it was due is dead-lettered; that includes the backlog", "Change anyway", "AlterConfigs group", "queue.ttl.ms");
        Assert.Equal("3600000", (await Queues.GetAsync("print", Cancellation)).ValueOf(QueueSetting.TtlMs));

        Tab admin = users.Admin;
        await admin.CheckLayoutAsync("queue-settings");
        await admin.Button("Change " + QueueSetting.DeadLetterTopic).ClickAsync();
        await admin.Field("No dead-letter topic: drop dead jobs").CheckAsync();
        await admin.Button("Show the plan").ClickAsync();
        await admin.SeesAsync("a job that fails or expires is dropped");
        await admin.SeesAsync("because queue print has no dead-letter topic");
        await admin.Button("Cancel").ClickAsync();

        await PlanAsync(admin, QueueSetting.Attempts, "8");
        await Expect(admin.Button("Change")).ToBeVisibleAsync();
        var meanwhile = new QueueUpdate { Set = new Dictionary<string, string> { [QueueSetting.Attempts] = "20" } };
        await Queues.UpdateAsync("print", meanwhile, validateOnly: false, Cancellation);
        await admin.Button("Change").ClickAsync();
        await admin.SeesAsync("a job is dead-lettered after 8 failed attempts");
        Assert.Equal("20", (await Queues.GetAsync("print", Cancellation)).ValueOf(QueueSetting.Attempts));
        await admin.Button("Cancel").ClickAsync();

        // An empty value is that of a new queue, and not Kafka's default of 30 s.
        await PlanAsync(admin, QueueSetting.LockMs, "");
        await admin.SeesAsync("Nothing would change");
        await admin.Button("Cancel").ClickAsync();

        await admin.Button("Change topics…").ClickAsync();
        await admin.Field("flyers").UncheckAsync();
        await admin.Button("Show the plan").ClickAsync();
        await admin.SeesAsync("queue print reads topic flyers, and loses 6 unfinished jobs");
        await admin.Button("Change anyway").ClickAsync();
        await admin.SeesAsync("Changed the queue print");
        QueueDefinition queue = await Queues.GetAsync("print", Cancellation);
        Assert.Equal(("posters", "posters.dead"), (Assert.Single(queue.Topics), queue.DeadLetterTopic));
    }

    [HeavyFact]
    public async Task Jobs_are_cancelled_by_choice_by_key_and_by_offset_and_the_queue_is_deleted()
    {
        await CreateAsync("remind", "reminders");
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/queue?name=remind");
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("Cancel jobs…").ClickAsync();
                if (tab == users.Admin)
                {
                    await tab.Field("reminders/0@1").CheckAsync();
                    await tab.CheckLayoutAsync("cancel-jobs");
                    await tab.AuditAsync();
                    await tab.Button("Show the plan").ClickAsync();
                }
            },
            "Cancel 1 job?", "Cancel the job", "Read topic", audited: null);
        await UntilUnfinishedAsync("remind", 5);

        Tab admin = users.Admin;
        await admin.Button("Cancel jobs…").ClickAsync();
        await admin.EnterAsync("Or all jobs with the key", "nobody");
        await admin.SeesAsync("No unfinished job has the key nobody");
        await admin.EnterAsync("Or all jobs with the key", "user-0");
        await admin.Button("Cancel the jobs").ClickAsync();
        await admin.SeesAsync("Cancelled 2 jobs");
        await UntilUnfinishedAsync("remind", 3);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task worker = cluster.Admin.HandleQueueAsync<string, string>(
            "remind", (_, _) => new TaskCompletionSource().Task.WaitAsync(stop.Token), cancellationToken: stop.Token);
        await Wait.UntilAsync(async () => (await Queues.ListEntriesAsync("remind", "reminders", 0, cancellationToken: Cancellation))
            .Any(entry => entry is { Offset: 2, State: QueueRecordState.Held }));
        await admin.Button("Cancel jobs…").ClickAsync();
        await admin.Field("Partition").FillAsync("0");
        await admin.EnterAsync("Offset", "6");
        await admin.SeesAsync("has no record at offset 6");
        await admin.EnterAsync("Offset", "2");
        await admin.Button("Cancel the job").ClickAsync();
        await Expect(admin.Page.Locator(".toasts .bad")).ToContainTextAsync("Cancelled 0 jobs. Not cancelled: 1 held by a worker.");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);

        await users.DoAsync(
            async tab =>
            {
                await tab.Button("Delete queue…").ClickAsync();
                await (tab == users.Admin ? tab.Field("Type the name of the queue").FillAsync("remind") : Task.CompletedTask);
            },
            "This deletes queue remind: 3 unfinished records", "Delete", "Delete group", "deleted queue remind");
        Assert.DoesNotContain(await Queues.ListAsync(Cancellation).ToListAsync(Cancellation), queue => queue.Name == "remind");
    }

    private static async Task PlanAsync(Tab tab, string key, string value)
    {
        await tab.Button("Change " + key).ClickAsync();
        await tab.EnterAsync("New value", value);
    }

    /// <summary>Each topic has six jobs, of three keys.</summary>
    private async Task CreateAsync(string queue, params string[] topics)
    {
        await cluster.StartAsync();
        foreach (string topic in topics)
        {
            await Shop.WriteAsync(cluster.Admin, topic, 1, Enumerable.Range(0, 6).Select(i => Shop.Record($"user-{i % 3}", $"job {i}")));
        }

        await Queues.CreateAsync(queue, topics, cancellationToken: Cancellation);
        await UntilUnfinishedAsync(queue, 6 * topics.Length);
    }

    private Task UntilUnfinishedAsync(string queue, int jobs) =>
        Wait.UntilAsync(async () => (await Queues.DescribeAsync(queue, Cancellation)).Total.Unfinished == jobs);
}

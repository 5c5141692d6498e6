using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Queues, redrives and replays continue after a switch, and no job is skipped.</summary>
public sealed class StandbyQueueTests : StandbyScenario
{
    [HeavyFact]
    public async Task Progress_and_redrives_survive_a_switch_a_failback_and_a_move_to_a_third_cluster()
    {
        await East.RunAsync("queue create jobs -p 1");
        await East.ProduceAsync("jobs", "bad0 bad1 bad2 bad3");
        await East.WorkAsync("jobs", "jobs");
        await RedriveAsync(East, 0);
        await CopyAsync();
        await PromoteAsync();
        await RedriveAsync(West, 1);

        // East still has the queue, with the state from before the switch.
        Options = Options with { ConvertsExisting = true };
        await West.ProduceAsync("jobs", "done");
        await West.WorkAsync("jobs", "jobs");
        await West.ProduceAsync("jobs", "open");
        await CopyAsync(from: West, to: East);
        await PromoteAsync(from: West, to: East);
        Assert.Equal("open", await East.WorkAsync("jobs", "jobs"));
        await RedriveAsync(East, 2);

        Site north = await StartSiteAsync();
        await CopyAsync(to: north);
        await PromoteAsync(to: north);
        Assert.Equal(3, Assert.Single(await north.OpenDeadLettersAsync("jobs")));
        await RedriveAsync(north, 3);
        Assert.Empty(await north.Client.Groups.ListAsync());

        static async Task RedriveAsync(Site site, long offset)
        {
            Assert.Equal(offset, (await site.OpenDeadLettersAsync("jobs"))[0]);
            await site.RunAsync($"queue redrive jobs --offset {offset} --yes");
            Assert.Equal("bad" + offset, await site.WorkAsync("jobs", "jobs", rejectsBad: false));
        }
    }

    [Fact]
    public async Task A_planned_switch_carries_over_the_unfinished_jobs_also_those_of_an_earlier_filter()
    {
        await East.RunAsync("queue create jobs -p 1 --filter key=a");
        await East.ProduceAsync("jobs -K : --delay 1h", "a:scheduled a:cancelled");
        await East.ProduceAsync("jobs -K : --delay 1h -H expires-at:1700000000", "a:expired");
        await East.ProduceAsync("jobs -K :", "a:done b:filtered");
        Assert.Equal("done", await East.WorkAsync("jobs", "jobs"));
        await East.RunAsync("queue alter jobs --filter key=b --yes");
        await East.ProduceAsync("jobs -K :", "b:open b:cancelled a:filtered");
        await East.Client.Queues.CancelOffsetsAsync("jobs", [new("jobs", 0, 1), new("jobs", 0, 6)]);
        await CopyAsync();
        await PromoteAsync();

        Assert.Equal("open", await West.WorkAsync("jobs", "jobs"));
        West.Server.AdvanceQueueClock(TimeSpan.FromHours(2));
        await Wait.UntilAsync(async () => (await West.Client.Queues.DescribeAsync("jobs")).Total.Waiting == 0);
        Assert.Equal("scheduled", await West.WorkAsync("jobs", "jobs"));
        Assert.Equal(2, Assert.Single(await West.OpenDeadLettersAsync("jobs")));
        Assert.DoesNotContain(Messages, message => message.Contains("filter"));

        var e = await Assert.ThrowsAsync<LogBrokerException>(() => West.Client.Mirrors.ImportQueueAsync("jobs", new("jobs", 0), [[8, 0]]));
        Assert.Equal(ErrorCode.NotAMirror, e.Reason);
    }

    [HeavyFact]
    public async Task A_queue_that_was_created_in_the_standby_skips_no_job()
    {
        await East.RunAsync("queue create jobs -p 1 --attempts 7");
        await East.ProduceAsync("jobs", "done");
        await East.WorkAsync("jobs", "jobs");
        await East.ProduceAsync("jobs", "open");
        await CopyAsync();
        await West.RunAsync("queue create jobs --from end --order none");
        await SwitchAsync(isForced: true);
        Assert.Contains(Messages, message => message.Contains("keeps queue.order=none; the source has key"));
        Assert.Equal("7", (await West.Client.Queues.GetAsync("jobs")).ValueOf(QueueSetting.Attempts));
        Assert.Equal("open", await West.WorkAsync("jobs", "jobs"));
    }

    [HeavyFact]
    public async Task A_repeated_forced_promotion_creates_the_queues_that_the_first_has_missed_and_resets_no_other()
    {
        await East.RunAsync("queue create jobs -p 1");
        await East.RunAsync("queue create audit -t jobs");
        await East.ProduceAsync("jobs", "open");
        await CopyAsync();
        await West.RunAsync("mirror promote --force --yes --groups jobs");
        Assert.Equal("open", await West.WorkAsync("jobs", "jobs"));

        await West.RunAsync("mirror promote --force --yes");
        Assert.Equal(0, (await West.Client.Queues.DescribeAsync("jobs")).Total.Unfinished);
        Assert.Equal("true", (await West.Client.Queues.GetAsync("audit")).ValueOf("queue.schedule"));
        Assert.Equal("open", await West.WorkAsync("audit", "jobs"));
    }

    [HeavyFact]
    public async Task Topics_of_one_queue_are_promoted_one_after_the_other()
    {
        await East.RunAsync("topic create second -p 1");
        await East.RunAsync("queue create jobs -p 1 -t first -t second");
        await East.ProduceAsync("first", "a");
        await East.ProduceAsync("second", "b");
        await CopyAsync();
        Options = Options with { IncludesTopic = topic => topic == "first" };
        await PromoteAsync();
        Assert.Contains(Messages, message => message.Contains("its dead letters wait until first.dead is promoted too"));
        Assert.Equal("a", await West.WorkAsync("jobs", "first"));

        Options = Options with { IncludesTopic = topic => topic != "first" };
        await SwitchAsync(isForced: true);
        Assert.Equal("b", await West.WorkAsync("jobs", "second"));
    }

    [HeavyFact]
    public async Task A_replay_skips_the_dead_letters_that_were_replayed_before_the_switch()
    {
        await East.RunAsync("topic create orders -p 1");
        await FailAsync("early", until: 1);
        Assert.Equal(new(1, 0), await ReplayAsync(East));
        await East.Client.Groups.DeleteAsync("billing:replay:orders"); // as when its offsets have expired
        await FailAsync("late", until: 2);
        await CopyAsync();
        await PromoteAsync();
        Assert.Equal(new(1, 0), await ReplayAsync(West));
        Assert.Equal(new(0, 0), await ReplayAsync(West));

        Task<ReplayResult> ReplayAsync(Site site) => site.Client.ReplayDeadLettersAsync<string?, string>(
            "orders", "billing", (_, _) => Task.CompletedTask, cancellationToken: Deadline);
    }

    private async Task FailAsync(string value, long until)
    {
        await East.ProduceAsync("orders", value);
        using var stop = new CancellationTokenSource();
        Task handler = East.Client.HandleAsync<string?, string>(
            new ConsumerOptions { GroupId = "billing", Topics = ["orders"] },
            (_, _) => throw new FormatException(),
            new HandlerOptions { IsRetriable = _ => false },
            cancellationToken: stop.Token);
        await Wait.UntilAsync(async () => (await East.TryAsync("consume orders.dead")).Output.Count('\n') == until);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handler);
    }
}

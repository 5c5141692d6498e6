using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>The order in which a queue's progress, its dead letters and its redrives are copied.</summary>
public sealed class MirrorQueueTests : MirrorScenario
{
    [Fact]
    public async Task Progress_passes_no_job_whose_dead_letter_is_not_copied()
    {
        Source.Create().Fill(30);
        FakeLog dead = Source.Create("orders.dead");
        SetStart(10);
        await using RunningMirror mirror = Start();
        await UntilStoredAsync(10);

        dead.IsSlow = true;
        dead.Append("k15=v");
        SetStart(20, attempts: "9");
        await Wait.UntilAsync(async () => (await StoredAsync())!.Metadata.Contains("limit=9"));
        Assert.Equal(10, (await StoredAsync())!.Offset);

        dead.IsSlow = false;
        await UntilStoredAsync(20);
    }

    [Fact]
    public async Task A_redrive_is_copied_only_after_the_progress_has_gone_back_to_its_job()
    {
        Source.Create().Fill(30);
        Source.Create("orders.dead").Append("k5=v");
        FakeLog redrives = Source.Create("orders.dead.replays");
        SetStart(30);
        await using RunningMirror mirror = Start();
        await UntilStoredAsync(30);

        SetStart(null);
        redrives.Append("work:redrive=1");
        await mirror.UntilAsync(s => s.Partitions.Any(p => p.Problem?.Contains("until the progress of its queue can be read") == true));
        SetStart(5);
        await mirror.UntilEndAsync(32);
        Assert.Equal(5, (await StoredAsync())!.Offset);
    }

    [Fact]
    public async Task A_queue_whose_progress_cannot_be_read_prevents_the_promotion()
    {
        Source.Create().Fill(10);
        SetStart(null);
        await CopyAsync();
        var refusal = await Assert.ThrowsAsync<Mirror.MirrorException>(PromoteAsync);
        Assert.Contains("the source does not return its progress", refusal.Message);
        Assert.NotNull((await Target.Topics.GetAsync("orders")).Mirror);
    }

    [Fact]
    public async Task A_standby_that_the_first_version_has_written_is_promoted()
    {
        static string Golden(string name) =>
            File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests", "golden", "standby-v1", name)).TrimEnd().ReplaceLineEndings("\n");

        Source.Create().Fill(10);
        await CopyAsync();
        var origins = new Dictionary<string, string> { [MirrorsAdmin.OriginsKey] = Golden("mirror-origins.txt") };
        await Target.Topics.UpdateAsync("orders", origins);
        await Target.Mirrors.CommitOffsetsAsync("work:queue-progress", [new(new("orders", 0), 4, Golden("queue-progress.txt"))]);
        await ForceAsync();

        QueueDescription queue = await Target.Queues.DescribeAsync("work");
        Assert.Equal(4, queue.Partitions[0].Start);
        Assert.Equal(
            Golden("queue-progress.txt").Split('\n'),
            queue.Definition.Settings.Where(s => !s.IsDefault).Select(s => $"{s.Key}={s.Value}").Order(StringComparer.Ordinal));
        Assert.Contains((await Target.Topics.GetAsync("orders")).Config, c => c.Value == origins[MirrorsAdmin.OriginsKey]);
    }

    private void SetStart(long? start, string attempts = "5") => Source.Queues["work"] = new SourceQueue(
        "work",
        new Dictionary<string, string> { [QueueSetting.DeadLetterTopic] = "orders.dead", [QueueSetting.Attempts] = attempts },
        new Dictionary<SourcePartition, long?> { [new("orders", 0)] = start },
        KafkaError.None);

    private async Task<GroupOffset?> StoredAsync() => (await Target.Groups.GetCommittedAsync("work:queue-progress")).SingleOrDefault();

    private Task UntilStoredAsync(long offset) => Wait.UntilAsync(async () => (await StoredAsync())?.Offset == offset);
}

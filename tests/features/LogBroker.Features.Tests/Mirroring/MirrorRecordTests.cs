using System.Diagnostics;
using System.Security.Cryptography;
using LogBroker.Client;
using LogBroker.Mirror.Copying;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Records keep their offsets, and a partition that cannot continue does not stop the others.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class MirrorRecordTests : MirrorScenario
{
    [Fact]
    public async Task Batches_recorded_from_Kafka_arrive_with_their_compressed_bytes()
    {
        FakeLog log = Source.Create("orders", 1, "compression.type=gzip");
        string golden = Path.Combine(RepositoryRoot.Path, "tests", "golden", "kafka");
        foreach (string file in Directory.GetFiles(golden, "*.log", SearchOption.AllDirectories))
        {
            Split(File.ReadAllBytes(file)).ForEach(batch => log.Append(batch));
        }

        Assert.Equal(log.End, (await CopyAsync()).Records);
        await AssertVerifiedAsync();
        FetchedBatches copied = await Target.Mirrors.FetchAsync(new("orders", 0), 0, Limits.FetchBytesMax);
        Assert.Equal(log.Batches.Select(b => b[BatchHeader.Bytes..]), Split(copied.Batches.Span).Select(b => b[BatchHeader.Bytes..]));
    }

    [Fact]
    public async Task A_source_that_starts_inside_a_batch_at_offset_five_billion_is_copied()
    {
        FakeLog log = Source.Create();
        log.End = 4_999_999_995;
        log.Fill(20).Start = 5_000_000_000;
        await CopyAsync();
        log.Fill(10);
        await CopyAsync();
        await AssertCopiedAsync(FakeLog.Filled(5_000_000_000, 25));
    }

    [Fact]
    public async Task A_compacted_topic_with_gaps_and_tombstones_gives_the_same_table()
    {
        Source.Create("orders", 1, "cleanup.policy=compact").Append("a=1 b=1 c=1").Append("a=2").Append("a=3 c d=1").Compact(0, 2, 3);
        await CopyAsync();
        await AssertCopiedAsync("1:b=1", "4:a=3", "5:c", "6:d=1");
        var scan = await CliRun.Of("table", "scan", "orders", "--linearizable", "-s", Broker.Servers);
        Assert.Equal(["a\t3", "b\t1", "d\t1"], scan.MustSucceed().Output.TrimEnd().Split('\n').Select(line => line[..3]));
    }

    [Theory]
    [InlineData(0, "the source ends at offset 20, but the target at 30")]
    [InlineData(15, "at offset 20, the records have different keys")]
    public async Task A_partition_stops_when_the_source_loses_its_tail_in_an_unclean_election(int rewritten, string cause)
    {
        FakeLog log = Source.Create("orders", 3).Fill(30);
        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(30);
        log.ElectUncleanly(20, l => Enumerable.Range(0, rewritten).ToList().ForEach(_ => l.Append("other=v")));
        await UntilMessageAsync("orders/0 stopped at offset 30: the logs have diverged: " + cause);
        Source.Topics["orders"].Logs[2].Fill(10);
        await mirror.UntilEndAsync(40);

        Assert.Contains(cause, await CopyUntilStoppedAsync());
        Assert.Contains(cause, (await Target.Topics.GetAsync("orders")).Mirror!.LastReport!.Problem);
        Assert.Equal(20, (await VerifyAsync())[0].Offset);
        Assert.Equal(FakeLog.Filled(0, 30), Consume());
    }

    [Fact]
    public async Task Without_epochs_in_the_metadata_elections_are_seen_in_the_batches()
    {
        Source.HasEpochs = false;
        FakeLog log = Source.Create().Fill(10);
        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(10);
        log.ElectUncleanly(10, l => l.Fill(20)); // nothing is lost
        await mirror.UntilEndAsync(30);
        log.ElectUncleanly(20, l => Enumerable.Range(0, 15).ToList().ForEach(_ => l.Append("other=v")));
        await UntilMessageAsync("orders/0 stopped at offset 30: the logs have diverged");
        Assert.Equal(FakeLog.Filled(0, 30), Consume());
    }

    [Theory]
    [InlineData(BatchHeader.Bytes + 3, "is damaged: its checksum")]
    [InlineData(BatchHeader.MagicAt, "has message format 1")]
    public async Task An_unreadable_batch_stops_its_partition_after_the_records_before_it(int position, string cause)
    {
        Source.Create("orders", 3).Fill(40).Batches[2][position] ^= 3;
        Source.Topics["orders"].Logs[2].Fill(10);
        Assert.Contains("orders/0 stopped at offset 20: the source's batch at offset 20 " + cause, await CopyUntilStoppedAsync());
        Assert.Equal([20L, 0, 10], (await Target.ListOffsetsAsync("orders", Position.End)).Select(o => o.Offset));
    }

    [Fact]
    public async Task The_log_start_follows_the_source_and_missed_records_need_consent()
    {
        FakeLog log = Source.Create("orders", 1, "retention.ms=1", "retention.bytes=1").Fill(20);
        await CopyAsync();
        log.Start = 7;
        await CopyAsync();
        log.Fill(30).Start = 35;
        Assert.Contains("deleted offsets 20 to 34 before they were copied; --allow-gaps", await CopyUntilStoppedAsync());
        Assert.Equal(FakeLog.Filled(7, 13), Consume());
        Options = Options with { AllowsGaps = true };
        await CopyAsync();
        await AssertCopiedAsync(FakeLog.Filled(35, 15));
    }

    [HeavyTheory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task A_source_that_responds_without_records_is_awaited_and_not_called_diverged(string policy)
    {
        FakeLog log = Source.Create("orders", 1, "cleanup.policy=" + policy).Fill(20);
        await CopyAsync();
        log.Fill(10).IsSlow = true;
        await using RunningMirror mirror = Start();
        await mirror.UntilAsync(s => s.Partitions is [{ Problem: not null }]);
        Assert.Contains("returns no records at offset 10 yet", mirror.Status.Partitions[0].Problem);
        await Assert.ThrowsAsync<Mirror.Source.SourceException>(VerifyAsync);

        log.IsSlow = false;
        await mirror.UntilEndAsync(30);
        await AssertCopiedAsync(FakeLog.Filled(0, 30));
    }

    [Fact]
    public async Task A_log_whose_end_compaction_has_emptied_is_still_compared()
    {
        FakeLog log = Source.Create("orders", 1, "cleanup.policy=compact").Append("a=1").Append("b=1").Append("b");
        await CopyAsync();
        log.Compact(1, 2);
        await AssertVerifiedAsync();
        log.Compact(0);
        Assert.Equal(0, (await VerifyAsync())[0].Offset);
    }

    [Fact]
    public async Task A_full_target_follows_the_source_s_deletions_although_its_imports_are_refused()
    {
        FakeLog log = Source.Create().Fill(20);
        await CopyAsync();
        Broker.Nodes[0].IsDiskFull = true;
        log.Fill(10).Start = 15;
        await using RunningMirror mirror = Start();
        await Wait.UntilAsync(async () => (await Target.ListOffsetsAsync("orders", Position.Start))[0].Offset == 15);
        Assert.Equal(20, (await Target.ListOffsetsAsync("orders", Position.End))[0].Offset);

        Broker.Nodes[0].IsDiskFull = false;
        await mirror.UntilEndAsync(30);
        await AssertCopiedAsync(FakeLog.Filled(15, 15));
    }

    [Fact]
    public async Task Compaction_during_a_pause_stops_the_copy_only_if_a_tombstone_was_missed()
    {
        FakeLog log = Source.Create("orders", 1, "cleanup.policy=compact").Append("a=1").Append("b=1");
        await CopyAsync();
        log.Append("b=2").Append("b=3").Compact(1, 2);
        await CopyAsync();
        await AssertVerifiedAsync();
        log.Append("a").Append("c=1").Compact(0, 4);
        Assert.Contains("a tombstone expired in the source before it was copied: at offset 0", await CopyUntilStoppedAsync());
    }

    [Fact]
    public async Task Compaction_of_the_last_copied_batch_does_not_hide_a_lost_tail()
    {
        FakeLog log = Source.Create("orders", 1, "cleanup.policy=compact").Append("a=1").Append("b=1");
        await CopyAsync();
        log.ElectUncleanly(0, l => l.Append("c=1").Append("b=2").Append("b=3").Compact(1));
        Assert.Contains("diverged: at offset 0", await CopyUntilStoppedAsync());
    }

    /// <summary>strimzi-kafka-operator 11037: MirrorMaker's task fails for good at the first large record.</summary>
    [Fact]
    public async Task A_batch_above_the_topic_s_limit_and_the_fetch_size_is_copied()
    {
        Source.Create("orders", 3, "max.message.bytes=1000").Fill(10);
        Source.Topics["orders"].Logs[2].Fill(10).Append(Incompressible(6_000_000)).Fill(10);
        Assert.Equal(31, (await CopyAsync()).Records);
        await AssertVerifiedAsync();
    }

    [Fact]
    public async Task The_mirror_outlives_an_outage_of_each_cluster()
    {
        FakeLog log = Source.Create().Fill(10);
        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(10);
        Source.IsDown = true;
        await mirror.UntilAsync(s => s.Partitions is [{ Problem: "source: connection refused" }]);
        await Broker.Nodes[0].KillAsync();
        log.Fill(10);
        Source.IsDown = false;
        await Broker.Nodes[0].StartAsync();
        await mirror.UntilEndAsync(20);
        await AssertCopiedAsync(FakeLog.Filled(0, 20));
    }

    [Fact]
    public async Task Copying_stays_within_the_rate_limit()
    {
        FakeLog log = Source.Create();
        Enumerable.Range(0, 10).ToList().ForEach(_ => log.Append(Incompressible(10_000)));
        Options = Options with { BytesPerSecondMax = 100_000 };
        var watch = Stopwatch.StartNew();
        Assert.Equal(10, (await CopyAsync()).Records);
        Assert.InRange(watch.ElapsedMilliseconds, 700, long.MaxValue);
    }

    [Fact]
    public async Task Fetching_continues_during_imports_but_holds_a_bounded_number_of_bytes()
    {
        FakeLog log = Source.Create();
        byte[] batch = new FakeLog().Append(Incompressible(1_000_000)).Batches[0];
        long heldMax = 0;
        await using RunningMirror mirror = Start();
        await mirror.UntilAsync(s => s.Count(CopyPhase.Copying) == 1);
        Broker.Nodes[0].PauseDisk();
        Source.BeforeCall = call =>
        {
            // Each fetch finds one batch, so that the seventh response, which must wait, is never empty.
            if (call == nameof(FakeKafka.FetchAsync) && log.End < 20)
            {
                heldMax = Math.Max(heldMax, Source.HeldBytes);
                log.Append([.. batch]);
            }
        };
        await Wait.UntilAsync(() => Source.HeldBytes >= 7 * batch.Length);
        Broker.Nodes[0].ResumeDisk();
        await mirror.UntilEndAsync(20);
        await Wait.UntilAsync(() => Source.HeldBytes == 0);
        Assert.InRange(heldMax, 1, 7 * batch.Length);
    }

    private static string Incompressible(int bytes) =>
        "large=" + Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes / 4 * 3));

    private static List<byte[]> Split(ReadOnlySpan<byte> bytes)
    {
        List<byte[]> batches = [];
        for (; !bytes.IsEmpty; bytes = bytes[batches[^1].Length..])
        {
            batches.Add(new RecordBatch(bytes).Bytes.ToArray());
        }

        return batches;
    }
}

using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Promoting;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>A promotion never loses a record without reporting it.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class MirrorPromoteTests : MirrorScenario
{
    [Fact]
    public async Task A_producer_with_an_id_that_copied_batches_had_stores_all_its_records()
    {
        FakeLog log = Source.Create();
        Enumerable.Range(1, 5).ToList().ForEach(id => log.Fill(1, producer: id));
        await CopyAsync();
        Source.Groups["late"] = 4;
        await PromoteAsync();
        await ProduceAsync(5);
        await ProduceAsync(6);
        await AssertCopiedAsync([.. FakeLog.Filled(0, 5), "5:new=v", "6:new=v"]);
        Assert.Equal(4, await CommittedAsync("late"));
        Assert.Empty(await PromoteAsync());
    }

    [Fact]
    public async Task Open_and_aborted_transactions_of_a_dead_source_are_never_read_after_promotion()
    {
        Source.Create().Append("aborted=1", 1, true).Append("a=1", 2, true).Append("aborted=2", 1, true)
            .EndTransaction(1, commits: false).Append("b=1", 1, true).EndTransaction(2, commits: true).EndTransaction(1, commits: true)
            .Append("open=1", 3, true).Append("lost=1");
        Source.Groups["ahead"] = 9;
        Assert.True((await CopyAsync()).Partitions.Single().WaitsForTransaction);
        await AssertVerifiedAsync();
        Assert.Contains("orders/0: a transaction is open in the source, from offset 7", await RefusalAsync());

        Source.IsDown = true;
        Assert.Equal([new PromotedPartition(new("orders", 0), 7, 1_000_000_007, FakeLog.FirstTimestampMs + 4)], await ForceAsync());
        Assert.Empty(await ForceAsync());
        await ProduceAsync(1_000_000_007);
        Assert.Equal(["1:a=1", "4:b=1", "1000000007:new=v"], Consume());
        Assert.Equal(["1000000007:new=v"], Consume("ahead"));
        Assert.Equal(["1000000007:new=v"], Consume(from: 9));
    }

    [Fact]
    public async Task A_write_to_the_source_during_promotion_is_reported()
    {
        FakeLog log = Source.Create().Fill(10);
        await CopyAsync();
        Source.BeforeCall = call => log.Fill(call == nameof(FakeKafka.ListGroupsAsync) ? 2 : 0);
        Assert.Contains("wrote to the source meanwhile:\n  orders/0: the target may lack offsets 10 to 11", await RefusalAsync());
        Assert.Contains("orders/0: the target lacks offsets 10 to 11", await RefusalAsync());
        await ProduceAsync(10);
        await ProduceAsync(11);
        Assert.Contains("orders/0: at offset 10, the records have different keys", await RefusalAsync());
        Assert.Equal(10, (await VerifyAsync()).Single().Offset);
    }

    [Fact]
    public async Task No_topic_is_promoted_while_one_lags_or_grows()
    {
        FakeLog log = Source.Create().Fill(10);
        Source.Create("idle");
        await CopyAsync();
        log.Fill(1);
        Assert.Contains("orders/0: the copy ends at offset 10, but the source at 11", await RefusalAsync());
        Source.BeforeCall = call => log.Fill(call == nameof(FakeKafka.FetchAsync) ? 1 : 0);
        Assert.Contains("orders/0: a producer still writes", await RefusalAsync());
        Assert.NotNull((await Target.Topics.GetAsync("idle")).Mirror);
        await Assert.ThrowsAnyAsync<LogBrokerException>(() => ProduceAsync(10));
    }

    [Fact]
    public async Task A_mirror_that_is_still_running_writes_nothing_after_promotion()
    {
        FakeLog log = Source.Create().Fill(10);
        Source.Groups["billing"] = 5;
        await using RunningMirror forgotten = Start();
        await forgotten.UntilEndAsync(10);
        await PromoteAsync();
        await AssertVerifiedAsync();
        log.Fill(10).Start = Source.Groups["billing"] = 8;
        await forgotten.UntilAsync(s => s.Partitions.Count == 0);
        Assert.Contains("it is not a mirror topic", Assert.Single((await CopyAsync()).Errors).Text);
        Assert.Equal(FakeLog.Filled(0, 10), Consume());
        Assert.Equal(5, await CommittedAsync("billing"));
    }

    [Fact]
    public async Task A_partition_added_during_promote_and_a_transaction_opened_after_it_are_named()
    {
        FakeLog log = Source.Create().Fill(10);
        await CopyAsync();
        FakeTopic grown = Source.Topics["orders"] with { Logs = [log, new FakeLog().Fill(1)] };
        Source.BeforeCall = call => Source.Topics["orders"] = call == nameof(FakeKafka.ListGroupsAsync) ? grown : Source.Topics["orders"];
        Assert.Contains("nothing was promoted:\n  topic orders: the source has added partitions", await RefusalAsync());
        await CopyAsync();
        await PromoteAsync();
        log.Append("late=1", 3, inTransaction: true);
        Assert.Contains("orders/0: a transaction is open in the source, from offset 10", await RefusalAsync());
    }

    private async Task<string> RefusalAsync() => (await Assert.ThrowsAsync<MirrorException>(PromoteAsync)).Message;
}

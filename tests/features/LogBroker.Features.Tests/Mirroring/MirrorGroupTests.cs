using Confluent.Kafka;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Groups continue at exactly their next record.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class MirrorGroupTests : MirrorScenario
{
    /// <summary>strimzi-kafka-operator 9847: MirrorMaker translates 50 to 1.</summary>
    [Fact]
    public async Task A_group_that_stops_at_50_of_100_continues_at_exactly_50()
    {
        Source.Create().Fill(100);
        (Source.Groups["billing"], Source.Groups["other"]) = (50, 3);
        Options = Options with { IncludesGroup = g => g == "billing" };
        await CopyAsync();
        await AssertVerifiedAsync();
        Assert.Equal(FakeLog.Filled(50, 50), Consume("billing"));
        Assert.Equal("of billing", (await Target.Groups.GetCommittedAsync("billing")).Single().Metadata);
        Assert.Empty(await Target.Groups.GetCommittedAsync("other"));
    }

    /// <summary>KAFKA-12468: a negative lag, and then a reset.</summary>
    [Fact]
    public async Task An_offset_beyond_a_lagging_copy_is_named_and_arrives_with_its_records()
    {
        FakeLog log = Source.Create().Fill(10).Append("a=1 b=1 c=1", producer: 7, inTransaction: true);
        Source.Groups["billing"] = 12;
        Assert.Equal("it is at offset 12 of orders/0, but the copy ends at 10", (await CopyAsync()).Groups.Single().Ahead!.Text);
        Assert.Equal(10, await CommittedAsync("billing"));
        log.EndTransaction(7, commits: true);
        await CopyAsync();
        await AssertVerifiedAsync();
        Assert.Equal(["12:c=1"], Consume("billing"));
    }

    /// <summary>KAFKA-13659.</summary>
    [Fact]
    public async Task A_restarted_mirror_does_not_set_back_a_group_that_has_moved()
    {
        Source.Create().Fill(100);
        (Source.Groups["moved"], Source.Groups["rewound"]) = (50, 50);
        await CopyAsync();
        using (IConsumer<string, string> consumer = CreateConsumer("moved"))
        {
            consumer.Commit([new TopicPartitionOffset("orders", 0, 80)]);
        }

        Source.Groups["rewound"] = 5;
        await CopyAsync();
        await AssertVerifiedAsync();
        Assert.Equal(FakeLog.Filled(80, 20), Consume("moved"));
        Assert.Equal(5, await CommittedAsync("rewound"));
    }

    [Fact]
    public async Task Consumers_never_see_the_source_s_epoch_57_and_do_not_hang()
    {
        Source.Create().Fill(20);
        Source.Groups["billing"] = 10;
        await CopyAsync();
        await AssertVerifiedAsync();
        using IConsumer<string, string> consumer = CreateConsumer("billing");
        TopicPartitionOffset committed = consumer.Committed([new("orders", 0)], TimeSpan.FromMinutes(1)).Single();
        Assert.Equal(-1, committed.LeaderEpoch);
        consumer.Assign(committed);
        ConsumeResult<string, string> next = consumer.Consume(Deadline);
        Assert.Equal(10, next.Offset.Value);
        Assert.Equal((await Target.Topics.GetAsync("orders")).Partitions[0].LeaderEpoch, next.LeaderEpoch);
    }

    /// <summary>KAFKA-12635: MirrorMaker gives such a group a negative lag, or no offset.</summary>
    [Fact]
    public async Task A_group_keeps_its_offset_in_a_partition_that_retention_has_emptied()
    {
        Source.Create().Fill(100).Start = Source.Groups["billing"] = 100;
        await CopyAsync();
        await PromoteAsync();
        await ProduceAsync(100);
        Assert.Equal(["100:new=v"], Consume("billing"));
    }
}

using LogBroker.Mirror.Verifying;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary><c>verify</c> names every real difference, and none that compaction or retention explains.</summary>
public sealed class MirrorVerifyTests : MirrorScenario
{
    [Fact]
    public async Task One_different_record_is_named_with_its_offset()
    {
        FakeLog log = Source.Create().Fill(20).Append("a=").Fill(20);
        await CopyAsync();
        (Func<FakeLog, FakeLog> Write, string Problem)[] cases =
        [
            (l => l.Append("b="), "the records have different keys"),
            (l => l.Append("a=1"), "the records have different values"),
            (l => l.Append("a"), "the records have different values"),
            (l => l.Append("a=", lateMs: 1), "the records have different timestamps"),
            (l => l.Append("a=", header: "other"), "the records have different headers"),
            (l => l.Append("a=").Compact(20), "only the target has a record"),
        ];
        foreach ((Func<FakeLog, FakeLog> write, string problem) in cases)
        {
            log.ElectUncleanly(20, l => write(l).Fill(20));
            Assert.Equal([new VerifiedPartition(new("orders", 0), 20, 0, "at offset 20, " + problem, 20)], await VerifyAsync());
        }
    }

    [Theory]
    [InlineData(new long[] { 0 }, new long[] { 1, 3 }, null)]
    [InlineData(new long[] { 1, 3 }, new long[] { 0 }, null)]
    [InlineData(new long[] { 2 }, new long[0], "at offset 2, only the source has a record")]
    [InlineData(new long[] { 3 }, new long[0], "at offset 3, only the source has a tombstone")]
    [InlineData(new long[] { 3 }, new long[] { 1, 3 }, "at offset 1, only the target has a record")]
    public async Task Compacted_sides_may_differ_unless_a_key_s_last_value_does(long[] targetLacks, long[] sourceLacks, string? problem)
    {
        const string Records = "a=1 b=1 a=2 b c=1";
        FakeLog log = Source.Create("orders", 1, "cleanup.policy=compact").Append(Records).Compact(targetLacks);
        await CopyAsync();
        log.ElectUncleanly(0, l => l.Append(Records).Compact(sourceLacks));
        Assert.Equal(problem, (await VerifyAsync()).Single().Problem);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task The_source_may_grow_and_lose_records_during_the_comparison(string policy)
    {
        FakeLog log = Source.Create("orders", 1, "cleanup.policy=" + policy).Fill(30);
        await CopyAsync();
        Source.BeforeCall = call =>
        {
            if (call == nameof(FakeKafka.FetchAsync) && log.End == 30)
            {
                log.Append("k25=newer").Compact(policy == "compact" ? [25] : []).Start = 12;
            }
        };
        await AssertVerifiedAsync();
        Assert.Equal((null, 1), (await VerifyAsync()).Select(p => (p.Problem, p.Lag)).Single());
    }

    [Fact]
    public async Task Records_and_topics_that_only_the_source_has_are_differences()
    {
        Source.Create().Fill(30);
        await CopyAsync();
        Source.Create("payments");
        string source = (await Target.Topics.GetAsync("orders")).Mirror!.Source;
        await Target.Mirrors.DeleteBeforeAsync("orders", source, new Dictionary<int, long> { [0] = 10 });
        Assert.Equal(
            ["at offset 0, only the source has a record", "it is missing in the target"], (await VerifyAsync()).Select(p => p.Problem));
    }
}

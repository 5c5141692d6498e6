namespace LogBroker.Client.Tests;

/// <summary>Foreign metadata and gaps in the offsets have broken Confluent's Parallel Consumer (its issues 326 and 52).</summary>
public sealed class FinishedOffsetsTests
{
    private static readonly string Metadata = new FinishedOffsets(7, [(11, 13), (14, 5_000_000_000)]).ToMetadata("id", 10);

    [Fact]
    public void FinishedOffsetsRoundTripExactly()
    {
        long[] offsets = [10, 11, 12, 13, 14, 4_999_999_999, 5_000_000_000];
        Assert.Equal([11, 12, 14, 4_999_999_999], offsets.Where(FinishedOffsets.Parse(Metadata, "id", 10).Contains));
    }

    [Fact]
    public void FinishedOffsetsFromAnotherTopicOffsetOrWriterAreIgnored()
    {
        Assert.Empty(FinishedOffsets.Parse(Metadata, "other", 10).Ranges);
        Assert.Empty(FinishedOffsets.Parse(Metadata, FinishedOffsets.SourceOf("id", "key = a"), 10).Ranges);
        Assert.Empty(FinishedOffsets.Parse(Metadata, "id", 1).Ranges);
        Assert.All(
            ["", "AQAAAYHK0m1x", "finished-v1:id:10:", "finished-v1:id:10:AAAA", Metadata + "!"],
            text => Assert.Empty(FinishedOffsets.Parse(text, "id", 10).Ranges));
    }

    [Fact]
    public void ARecordThatReplacesALostOneIsNotSkipped()
    {
        var held = new HeldPartition(default) { FinishedBefore = FinishedOffsets.Parse(Metadata, "id", 10) };
        var work = new PartitionWork(held, new PendingBudget(new HandlerOptions(), recordsPerCall: 1, () => { }));
        Assert.False(work.OnRead(11, leaderEpoch: 7));
        Assert.True(work.OnRead(12, leaderEpoch: 8));
        Assert.Empty(work.Finished().Ranges);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public void AListThatDoesNotFitKeepsItsBeginning(int count)
    {
        var random = new Random(1);
        (long, long)[] ranges = [.. Enumerable.Range(0, count).Select(i => ((i * 100L) + random.Next(1, 50), (i + 1) * 100L))];
        string metadata = new FinishedOffsets(1, ranges).ToMetadata("id", 0);
        (long, long)[] kept = FinishedOffsets.Parse(metadata, "id", 0).Ranges;
        Assert.InRange(metadata.Length, 1, 4096);
        Assert.InRange(kept.Length, 1_000, count);
        Assert.Equal(ranges[..kept.Length], kept);
    }
}

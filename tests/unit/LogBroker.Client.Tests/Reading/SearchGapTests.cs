using Google.Protobuf;
using LogBroker.Protocol.V1;

namespace LogBroker.Client.Tests;

/// <summary>Which records that are deleted during a search are a gap.</summary>
public sealed class SearchGapTests
{
    [Theory]
    [InlineData(false, false, false, false)]
    [InlineData(false, true, false, true)]
    [InlineData(true, false, false, true)]
    [InlineData(false, true, true, false)]
    [InlineData(true, true, true, true)]
    public void DeletedRecordsAreAGapAfterAStartOffsetOrAMatch(bool hasStartOffset, bool hasMatch, bool isNewestFirst, bool isGap)
    {
        var request = new SearchRequest { NewestFirst = isNewestFirst, Partitions = { new SearchPartition { UntilOffset = 100 } } };
        var tally = new SearchTally(request, hasStartOffset ? [0] : []);

        tally.Add(new SearchResponse { NextOffset = 50, Batches = hasMatch ? ByteString.CopyFromUtf8("batch") : ByteString.Empty });
        Assert.False(tally.Progress.HasGap);
        tally.Add(new SearchResponse { OffsetsDeleted = 50, Done = true });
        Assert.Equal((50, isGap), (tally.Progress.RecordsDeleted, tally.Progress.HasGap));
    }
}

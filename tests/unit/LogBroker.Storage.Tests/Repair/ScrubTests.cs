using LogBroker.Protocol;
using static LogBroker.Storage.Tests.TestRepair;

namespace LogBroker.Storage.Tests;

/// <summary>What the scrub of a segment reports. <see cref="SegmentRepairTests"/> lets it find a flipped bit at every byte.</summary>
public sealed class ScrubTests
{
    private const int InBody = 100;

    private readonly KeyedLog _log = Replica(cleanup: TopicCleanup.Compact);

    [Theory]
    [InlineData(30, 2)]
    [InlineData(78, 5)]
    public void Damage_is_reported_with_its_batch_and_quarantines_only_on_request(long offset, int epoch)
    {
        (string file, int position) = Find(_log.World, offset);
        Flip(_log.World, InBody, offset);
        SegmentScrub scrub = Scrub(_log.Log)!;
        Assert.Equal((file, position), (scrub.Damage!.File, scrub.Damage.Position));
        Assert.Equal(new LogPosition(new Epoch(epoch), new Offset(offset)), scrub.Wanted);
        Assert.Null(_log.Log.CloseReason);

        scrub.Quarantine();
        Assert.Equal(scrub.Damage, _log.Log.CloseReason);
    }

    [Fact]
    public void An_intact_log_has_no_damage_from_any_offset_on()
    {
        Assert.NotNull(_log.Compact());
        for (long from = 0; from < 80; from++)
        {
            SegmentScrub scrub = _log.Log.Scrub(new Offset(from), new Offset(80))!;
            scrub.Advance();
            Assert.True(scrub is { IsComplete: true, Damage: null }, $"from {from}: {scrub.Damage}");
        }
    }

    [Fact]
    public void Batches_that_are_not_flushed_are_not_checked()
    {
        _log.Append(("k", new string('v', InBody)));
        Flip(_log.World, InBody, 80);
        Assert.Null(Scrub(_log.Log));
        _log.World.Flush();
        Assert.Equal(80, Scrub(_log.Log)!.Next.Value);
    }

    [Fact]
    public void Damage_in_a_deleted_batch_is_found_and_needs_no_copy()
    {
        _log.Log.AdvanceLogStart(new Offset(4));
        Flip(_log.World, InBody, 2);
        Assert.True(Scrub(_log.Log) is { IsComplete: true, Damage: not null });
    }

    [Theory]
    [InlineData("compaction", 0)]
    [InlineData("deletion", 0)]
    [InlineData("truncation", 78)]
    public void A_segment_that_changes_during_its_scrub_is_no_damage(string change, long from)
    {
        _log.Append(("k", "not committed"));
        _log.World.Flush();
        SegmentScrub scrub = _log.Log.Scrub(new Offset(from), new Offset(81))!;
        switch (change)
        {
            case "compaction":
                Assert.NotNull(_log.CompactUnflushed());
                break;
            case "deletion":
                _log.Log.AdvanceLogStart(new Offset(60));
                break;
            default:
                Assert.True(_log.Log.Truncate(new Epoch(5), new Offset(80)));
                break;
        }

        scrub.Advance();
        scrub.Quarantine();
        Assert.False(scrub.IsCurrent);
        Assert.Null(scrub.Damage);
        Assert.Null(_log.Log.CloseReason);
    }
}

using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>The append times that retention counts from, when clocks disagree (R60).</summary>
public sealed class ProvisionalTimeTests
{
    private const long RetentionMs = 1_000;
    private const long NowMs = 1_000_000;
    private const long AheadMs = 9_000_000;
    private const long BehindMs = 5_000;

    private readonly LogWorld _world = new(new TopicConfig { SegmentBytesMax = 1 << 20, RetentionMs = RetentionMs }) { NowMs = NowMs };

    public ProvisionalTimeTests() => _world.BeginEpoch(1);

    [Fact]
    public void Records_expire_by_a_provisional_time_while_no_final_one_is_known()
    {
        Append(AheadMs, TimeCertainty.Provisional);
        _world.Log.SetUnknownAppendTimes(new AppendTime(NowMs, TimeCertainty.Provisional));
        AssertRetentionCountsFrom(AheadMs);
    }

    [Fact]
    public void An_unconfirmed_time_lets_nothing_expire()
    {
        Append(NowMs, TimeCertainty.Final);
        Append(BehindMs, TimeCertainty.Unconfirmed);
        _world.Log.SetUnknownAppendTimes(new AppendTime(BehindMs, TimeCertainty.Unconfirmed));
        Assert.Equal(Offset.Zero, _world.Log.RetentionStart(AheadMs));
    }

    [Theory]
    [InlineData(TimeCertainty.Provisional, NowMs + 500, NowMs + 500)]
    [InlineData(TimeCertainty.Unconfirmed, NowMs + 500, NowMs + 500)]
    [InlineData(TimeCertainty.Provisional, BehindMs, NowMs)]
    [InlineData(TimeCertainty.Unconfirmed, BehindMs, NowMs)]
    public void The_agreed_time_replaces_an_uncertain_one_and_lowers_no_final_one(TimeCertainty certainty, long agreedMs, long expectedMs)
    {
        Append(NowMs, TimeCertainty.Final);
        Append(AheadMs, certainty);
        _world.Log.SetUnknownAppendTimes(agreedMs);
        AssertRetentionCountsFrom(expectedMs);
    }

    [Theory]
    [InlineData(true, NowMs + 500, NowMs + 500)]
    [InlineData(false, NowMs + 500, NowMs + 500)]
    [InlineData(true, BehindMs, NowMs)]
    [InlineData(false, BehindMs, NowMs)]
    public void The_agreed_time_replaces_an_uncertain_one_after_a_restart_too(bool isClosed, long agreedMs, long expectedMs)
    {
        Append(NowMs - 100, TimeCertainty.Final);
        Append(NowMs, TimeCertainty.Final);
        Append(AheadMs, TimeCertainty.Provisional);
        if (isClosed)
        {
            _world.Log.Close();
        }

        _world.NowMs = -1;
        _world.Restart(LossMode.KeepAll);
        _world.Commit();
        Assert.Null(_world.Log.AppendedByMs(Offset.Zero));
        _world.Log.SetUnknownAppendTimes(agreedMs);
        AssertRetentionCountsFrom(expectedMs);
    }

    [Fact]
    public void A_start_after_a_kill_with_a_clock_that_is_behind_lowers_no_stored_time()
    {
        Append(NowMs, TimeCertainty.Final);
        Append(NowMs, TimeCertainty.Final);
        _world.NowMs = BehindMs;
        _world.Restart(LossMode.KeepAll);
        _world.Commit();
        AssertRetentionCountsFrom(NowMs);
    }

    [Fact]
    public void A_final_append_replaces_the_provisional_times_of_its_segment()
    {
        SegmentTimes provisional = SegmentTimes.None.AppendedBy(new AppendTime(AheadMs, TimeCertainty.Provisional));
        Assert.Equal((-1, -1), (provisional.StoredFirstMs, provisional.StoredLastMs));
        Assert.Equal(new SegmentTimes(NowMs, NowMs, NowMs, IsFinal: true), provisional.AppendedBy(NowMs));
    }

    [Fact]
    public void Compaction_keeps_a_time_provisional()
    {
        SegmentTimes provisional = SegmentTimes.None.AppendedBy(new AppendTime(AheadMs, TimeCertainty.Provisional));
        SegmentTimes merged = SegmentTimes.None.AppendedBy(NowMs).MergedWith(provisional);
        Assert.Equal(new SegmentTimes(NowMs, AheadMs, NowMs, IsFinal: false), merged);
    }

    private void Append(long ms, TimeCertainty certainty)
    {
        Assert.Null(_world.Log.Append([TestBatches.Of(1)], _world.Log.Epochs.Last, new AppendTime(ms, certainty)).Error);
        _world.Commit();
    }

    private void AssertRetentionCountsFrom(long ms)
    {
        Assert.Equal(Offset.Zero, _world.Log.RetentionStart(ms + RetentionMs));
        Assert.Equal(_world.Log.Bounds.End, _world.Log.RetentionStart(ms + RetentionMs + 1));
    }
}

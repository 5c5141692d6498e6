namespace LogBroker.Cluster.Tests;

[Guarantee("Only a rule or a command deletes records")]
public sealed class DeletionClockTests
{
    private const long HourMs = 3_600_000;
    private const long DayMs = 24 * HourMs;

    private readonly List<(long ByMs, long HeldMs)> _reported = [];

    [Fact]
    public void ItFollowsAWallClockThatKeepsPaceWithMonotonicTime()
    {
        DeletionClock clock = New();
        Assert.Equal(1_000_000 + HourMs, clock.At(1_000_000 + HourMs, HourMs));
        Assert.Equal(1_000_000 + (2 * HourMs) + 599_000, clock.At(1_000_000 + (2 * HourMs) + 599_000, 2 * HourMs));
        Assert.Empty(_reported);
    }

    [Fact]
    public void AForwardJumpAppliesAfterTheHoldTimeAndIsReportedOnce()
    {
        DeletionClock clock = New();
        Assert.Equal(1_000_001, clock.At(1_000_001 + DayMs, 1));
        Assert.Equal(1_000_000 + HourMs, clock.At(1_000_000 + HourMs + DayMs, HourMs));
        Assert.Equal(1_000_001 + HourMs + DayMs, clock.At(1_000_001 + HourMs + DayMs, HourMs + 1));
        Assert.Equal([(DayMs, HourMs)], _reported);
    }

    [Fact]
    public void AJumpThatIsRevertedNeverApplies()
    {
        DeletionClock clock = New();
        clock.At(1_000_001 + DayMs, 1);
        Assert.Equal(1_000_002, clock.At(1_000_002, 2));
        Assert.Equal(1_000_000 + HourMs, clock.At(1_000_000 + HourMs + DayMs, HourMs));
        Assert.Equal(2, _reported.Count);
    }

    [Fact]
    public void ABackwardJumpOrAJumpWithoutAHoldTimeAppliesAtOnce()
    {
        Assert.Equal(500, New().At(500, 10_000));
        Assert.Equal(1_000_001 + DayMs, New(holdMs: 0).At(1_000_001 + DayMs, 1));
        Assert.Empty(_reported);
    }

    [Fact]
    public void AFurtherJumpHasItsOwnHoldTime()
    {
        DeletionClock clock = New();
        Assert.Equal(0, LeadOf(clock, DayMs, 0));
        Assert.Equal(0, LeadOf(clock, 30 * DayMs, HourMs - 1));
        Assert.Equal(DayMs, LeadOf(clock, 30 * DayMs, HourMs));
        Assert.Equal(DayMs, LeadOf(clock, 30 * DayMs, (2 * HourMs) - 2));
        Assert.Equal(30 * DayMs, LeadOf(clock, 30 * DayMs, (2 * HourMs) - 1));
    }

    [Fact]
    public void JumpsBeyondTheLimitAreHeldAtLeastAsLong()
    {
        DeletionClock clock = New();
        for (int i = 1; i <= 100; i++)
        {
            Assert.Equal(0, LeadOf(clock, i * DayMs, i));
        }

        Assert.Equal(DeletionClock.JumpsMax, clock.StateAt(100)!.Jumps.Count);
        Assert.Equal((DeletionClock.JumpsMax - 1) * DayMs, LeadOf(clock, 100 * DayMs, HourMs + 99));
        Assert.Equal(100 * DayMs, LeadOf(clock, 100 * DayMs, HourMs + 100));
    }

    [Fact]
    public void JitterMovesNothingOfAHeldJumpIntoTheTime()
    {
        DeletionClock clock = New();
        Assert.All(Enumerable.Range(0, 1_000), ms => Assert.Equal(0, LeadOf(clock, DayMs + (ms % 2), ms)));
    }

    [Fact]
    public void ATimeThatIsUncertainCapsTheClockAndDoesNotSetItBack()
    {
        DeletionClock clock = New();
        Assert.Equal(500, clock.AtMost(500, 1));
        Assert.Equal(1_000_002, clock.AtMost(DayMs, 2));
        Assert.Equal(0, LeadOf(clock, 0, 3));
        Assert.Empty(_reported);
    }

    /// <summary>How much of the wall clock's lead over its original course the deletion clock has accepted.</summary>
    private static long LeadOf(DeletionClock clock, long wallLeadMs, long monotonicMs) =>
        clock.At(1_000_000 + monotonicMs + wallLeadMs, monotonicMs) - 1_000_000 - monotonicMs;

    private DeletionClock New(long holdMs = HourMs) =>
        new(new DeletionClockState(1_000_000, []), holdMs, (byMs, heldMs) => _reported.Add((byMs, heldMs)));
}

namespace LogBroker.Cluster.Tests;

[Guarantee("A clock jump deletes nothing at once")]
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

    private DeletionClock New(long holdMs = HourMs) => new(1_000_000, holdMs, (byMs, heldMs) => _reported.Add((byMs, heldMs)));
}

namespace LogBroker.Cluster.Tests;

/// <summary>The throttle and the copy slots that the moves of a node share.</summary>
public sealed class LearnerTrafficTests
{
    private const long Rate = 1_000_000;

    [Fact]
    public void StreamsOfAnySizeShareTheRateAndNoneStarves()
    {
        var throttle = new MoveThrottle();
        int[] sizes = [1_000, 25_000, 25_000, 400_000];
        long[] tickets = new long[sizes.Length];
        long[] moved = new long[sizes.Length];
        for (long nowMs = 0; nowMs < 20_000; nowMs += 50)
        {
            for (int i = 0; i < sizes.Length; i++)
            {
                while (throttle.IsPaid(tickets[i], Rate, nowMs))
                {
                    tickets[i] = throttle.Charge(sizes[i], Rate, nowMs);
                    moved[i] += sizes[i];
                }
            }
        }

        Assert.InRange(moved.Sum(), 20 * Rate * 98 / 100, (20 * Rate) + sizes.Sum());
        Assert.All(moved.Zip(sizes), stream => Assert.InRange(stream.First / stream.Second, 40, long.MaxValue));
    }

    [Fact]
    public void ANewRateAlsoAppliesToWaitingStreams()
    {
        var throttle = new MoveThrottle();
        long ticket = throttle.Charge(1_000_000, 1, 0);
        Assert.False(throttle.IsPaid(ticket, 1, 60_000));
        Assert.False(throttle.IsPaid(ticket, Rate, 60_500));
        Assert.True(throttle.IsPaid(ticket, Rate, 61_000));
        Assert.True(throttle.IsPaid(throttle.Charge(int.MaxValue, 1, 61_000), 0, 61_000));
    }

    [Fact]
    public void AnIdleHourAllowsNoBurst()
    {
        var throttle = new MoveThrottle();
        Assert.False(throttle.IsPaid(throttle.Charge(200_000, Rate, 3_600_000), Rate, 3_600_000));
    }

    [Fact]
    public void TheEightLowestReassignmentIdsGetTheCopySlots()
    {
        var slots = new CopySlots();
        var woken = new List<long>();
        CopySlot[] all = [.. Enumerable.Range(0, 20).Select(i => new CopySlot(i, 100 - i, () => woken.Add(i)))];
        foreach (CopySlot slot in all.OrderByDescending(t => t.ReassignmentId))
        {
            slots.Add(slot);
        }

        Assert.Equal(all[..8], all.Where(t => t.IsGranted));
        woken.Clear();
        slots.Remove(all[3]);
        slots.Remove(all[15]);
        Assert.Equal([0, 1, 2, 4, 5, 6, 7, 8], all.Where(t => t.IsGranted).Select(t => t.ReassignmentId));
        Assert.Equal([8], woken);
    }
}

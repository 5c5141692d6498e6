using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Cluster.Tests;

/// <summary>A test's time, whose wall clock may jump while running time goes on.</summary>
internal sealed class JumpingTime() : FakeTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))
{
    /// <summary>How far the wall clock is ahead of the time that passed.</summary>
    public TimeSpan WallLead { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + WallLead;

    // That of the base is made of the wall clock.
    public override long GetTimestamp() => base.GetUtcNow().Ticks;
}

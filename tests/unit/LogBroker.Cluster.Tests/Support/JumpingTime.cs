using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Cluster.Tests;

/// <summary>A fake clock whose wall time can jump while monotonic time continues normally.</summary>
internal sealed class JumpingTime() : FakeTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))
{
    /// <summary>The wall clock's lead over monotonic time.</summary>
    public TimeSpan WallLead { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + WallLead;

    // The base class derives its timestamp from the wall clock, which would make it jump too.
    public override long GetTimestamp() => base.GetUtcNow().Ticks;
}

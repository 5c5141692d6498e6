namespace LogBroker.Client.Tests;

/// <summary>The JIT warm-up that a process runs when it first writes to a replicated topic.</summary>
public sealed class NotLeaderWarmUpTests
{
    /// <summary>Anything else means that it ended early, and the rest of the code was not run.</summary>
    [Fact]
    public void TheWarmUpParsesANotLeaderErrorUpToItsLeaderHint() => Assert.Equal(new LeaderHint(2, null, 3), NotLeaderWarmUp.Run());
}

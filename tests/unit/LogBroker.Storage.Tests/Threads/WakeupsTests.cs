namespace LogBroker.Storage.Tests;

public sealed class WakeupsTests
{
    private readonly List<string> _woken = [];

    [Theory]
    [InlineData(true, "second loop, link inline, loop inline")]
    [InlineData(false, "loop, second loop, link inline")]
    public void Each_target_is_woken_once_and_one_that_can_block_runs_last(bool mayBlock, string expected)
    {
        Target[] targets = [new("loop", true, _woken), new("second loop", true, _woken), new("link", false, _woken)];
        Wakeups.Defer();
        Array.ForEach([.. targets, .. targets], Wakeups.Wake);
        int early = _woken.Count;
        Wakeups.Deliver(mayBlock);
        Assert.Equal((0, expected), (early, string.Join(", ", _woken)));
    }

    [Fact]
    public void A_thread_that_defers_does_not_delay_the_wake_ups_of_others()
    {
        var link = new Target("link", false, _woken);
        Wakeups.Defer();
        Wakeups.Wake(link);
        var ticks = new Thread(() => Wakeups.Wake(link));
        ticks.Start();
        ticks.Join();
        Wakeups.Deliver(mayBlock: false);
        Assert.Equal(["link", "link inline"], _woken);
    }

    private sealed record Target(string Name, bool MayBlock, List<string> Woken) : IWakeable
    {
        public void Wake(bool mayRunInline) => Woken.Add(mayRunInline ? Name + " inline" : Name);
    }
}

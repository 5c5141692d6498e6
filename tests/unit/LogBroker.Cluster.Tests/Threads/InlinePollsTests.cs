using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>A caller that polls a replica by itself.</summary>
public sealed class InlinePollsTests
{
    private readonly CountingLoop _loop = new();

    [Fact]
    public void Work_that_is_submitted_during_a_poll_is_left_to_the_loop()
    {
        int polls = 0;
        ReplicaScheduler? replica = null;
        replica = new ReplicaScheduler(_loop, () =>
        {
            polls++;
            replica!.PollScheduled(); // as the loop does during an inline poll
        });

        replica.PollScheduled();
        Assert.Equal((1, 1), (polls, _loop.Scheduled));
    }

    [Fact]
    public async Task No_inline_poll_starts_while_another_waits_for_the_disk_or_after_closing()
    {
        Assert.SkipWhen(Environment.ProcessorCount == 1, "With one core there are no inline polls.");
        var inlinePolls = new InlinePolls(new RecordedFailure());
        var other = new ReplicaScheduler(_loop, () => { });
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var disk = new ManualResetEventSlim();
        Task<bool> first = Task.Run(() => inlinePolls.TryPoll(new ReplicaScheduler(_loop, () =>
        {
            entered.SetResult();
            disk.Wait(TestContext.Current.CancellationToken);
        })));
        await entered.Task;
        bool hasPolled = inlinePolls.TryPoll(other);
        disk.Set();

        Assert.True(await first);
        Assert.False(hasPolled);
        Assert.True(inlinePolls.TryPoll(other));
        inlinePolls.Close();
        Assert.False(inlinePolls.TryPoll(other));
    }

    private sealed class CountingLoop : IPartitionScheduler
    {
        public int Scheduled { get; private set; }

        public void Schedule(ReplicaScheduler replica) => Scheduled += replica.TryMarkScheduled() ? 1 : 0;
    }
}

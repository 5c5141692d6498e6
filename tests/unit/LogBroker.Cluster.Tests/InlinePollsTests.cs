using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>A caller that polls a replica by itself.</summary>
public sealed class InlinePollsTests
{
    private readonly CountingLoop _loop = new();

    [Fact]
    public void What_is_handed_in_during_its_poll_is_left_to_the_loop()
    {
        int polls = 0;
        ReplicaScheduler? turns = null;
        turns = new ReplicaScheduler(_loop, () =>
        {
            polls++;
            turns!.Poll(); // as the loop does when it finds a guest at work
        });

        Assert.True(turns.TryPollOnce());
        Assert.Equal((1, 1), (polls, _loop.Scheduled));
    }

    [Fact]
    public void A_replica_that_waits_for_its_loop_is_not_polled()
    {
        var turns = new ReplicaScheduler(_loop, () => Assert.Fail("polled"));
        turns.Schedule();
        Assert.False(turns.TryPollOnce());
    }

    [Fact]
    public async Task While_one_guest_waits_for_the_disk_no_other_is_let_in_and_none_after_the_end()
    {
        Assert.SkipWhen(Environment.ProcessorCount == 1, "With one core there are no guests.");
        var guests = new InlinePolls(new RecordedFailure());
        var other = new ReplicaScheduler(_loop, () => { });
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var disk = new ManualResetEventSlim();
        Task<bool> first = Task.Run(() => guests.TryPoll(new ReplicaScheduler(_loop, () =>
        {
            entered.SetResult();
            disk.Wait(TestContext.Current.CancellationToken);
        })));
        await entered.Task;
        bool isLetIn = guests.TryPoll(other);
        disk.Set();

        Assert.True(await first);
        Assert.False(isLetIn);
        Assert.True(guests.TryPoll(other));
        guests.Close();
        Assert.False(guests.TryPoll(other));
    }

    private sealed class CountingLoop : IPartitionScheduler
    {
        public int Scheduled { get; private set; }

        public void Schedule(ReplicaScheduler replica) => Scheduled += replica.TryMarkScheduled() ? 1 : 0;
    }
}

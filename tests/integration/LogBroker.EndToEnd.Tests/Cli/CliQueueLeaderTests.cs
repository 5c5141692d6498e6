using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>queue peek</c> against a stub node, on a queue whose second partition has no leader.</summary>
public sealed class CliQueueLeaderTests
{
    [Fact]
    public async Task Peek_waits_for_a_leader_change()
    {
        int requests = 0;

        (await Peek(hasLeader: () => ++requests > 2, ["--timeout", "5m"])).MustSucceed();

        Assert.Equal(3, requests);
    }

    [Fact]
    public async Task Peek_names_a_partition_that_has_no_leader_at_the_timeout()
    {
        var clock = new SkippingClock();
        int requests = 0;
        bool HasLeader()
        {
            clock.Skipped = TimeSpan.FromMinutes(2 * ++requests);
            return false;
        }

        CliRun run = await Peek(HasLeader, ["--timeout", "5m"], clock);

        Assert.Equal(4, requests);
        Assert.Equal((int)ExitCode.Partial, run.ExitCode);
        Assert.Contains("jobs/1 is left out: it has no leader", run.Error);
    }

    [Fact]
    public async Task Peek_does_not_wait_for_a_partition_that_was_not_chosen()
    {
        int requests = 0;

        (await Peek(hasLeader: () => ++requests > 1, ["--partition", "0", "--timeout", "5m"])).MustSucceed();

        Assert.Equal(1, requests);
    }

    private static async Task<CliRun> Peek(Func<bool> hasLeader, string[] options, TimeProvider? time = null)
    {
        GrpcServices services = new GrpcServices().Unary(QueueMethods.DescribeQueue, (_, _) => Task.FromResult(Jobs(hasLeader())));
        await using StubNode node = await StubNode.StartAsync(1, services);
        return await CliRun.With(["queue", "peek", "jobs", "--servers", node.Address, .. options], time: time);
    }

    private static DescribedQueue Jobs(bool hasLeader) => new()
    {
        Queue = new() { Name = "jobs", Topics = { "jobs" } },
        Partitions = { Partition(0, hasLeader: true), Partition(1, hasLeader) },
    };

    private static DescribedQueue.Types.Partition Partition(int number, bool hasLeader) => hasLeader
        ? new() { Topic = "jobs", Partition_ = number, LeaderNodeId = 1, Counts = new() }
        : new() { Topic = "jobs", Partition_ = number, Blocker = DescribedQueue.Types.Blocker.Leader, Detail = "it has no leader" };

    /// <summary>Adds to the elapsed time. Timers run in real time.</summary>
    private sealed class SkippingClock : TimeProvider
    {
        public TimeSpan Skipped { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Skipped.TotalSeconds * TimestampFrequency);
    }
}

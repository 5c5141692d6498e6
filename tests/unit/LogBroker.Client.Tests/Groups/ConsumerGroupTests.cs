using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>Rebalances, coordinator failover and fencing: no record is skipped, and retained partitions keep delivering.</summary>
public sealed class ConsumerGroupTests
{
    [Fact]
    public async Task TwoMembersSharePartitionsAndOneTakesOverWhenTheOtherLeaves()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 4));
        await using LogBrokerClient client = Clients.Of(broker);
        await using var first = new ConsumerRun(client, ConsumerRun.Options());
        await first.HoldsAsync(4);
        var second = new ConsumerRun(client, ConsumerRun.Options());
        await first.HoldsAsync(2);
        await second.HoldsAsync(2);
        await ProduceEverywhereAsync(client, 0, 50);
        await Wait.UntilAsync(() => first.Seen.Count + second.Seen.Count == 200);
        await second.DisposeAsync();
        await first.HoldsAsync(4);
        await ProduceEverywhereAsync(client, 50, 50);
        await Wait.UntilAsync(() => first.Seen.Count + second.Seen.Count >= 400);
        for (int p = 0; p < 4; p++)
        {
            Assert.Equal(Enumerable.Range(0, 100).Select(i => (long)i), first.OffsetsOf(p).Concat(second.OffsetsOf(p)).Order());
        }
    }

    [Fact]
    public async Task ARevokedPartitionIsCommittedBeforeItsReleaseAndTheRetainedOneContinues()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await using var first = new ConsumerRun(client, ConsumerRun.Options());
        await ProduceEverywhereAsync(client, 0, 10);
        await first.HasSeenAsync(20);
        PartitionCursor[] cursors = [.. Enumerable.Range(0, 2).Select(p => first.Consumer.Core.Partitions.Find(new("t", p))!.Cursor!)];
        await using var second = new ConsumerRun(client, ConsumerRun.Options());
        await second.HoldsAsync(1);
        int moved = second.Consumer.Assignment[0].Partition;
        Assert.Equal(10, broker.Groups.CommittedOf("g", "t", moved));
        Assert.Same(cursors[1 - moved], first.Consumer.Core.Partitions.Find(new("t", 1 - moved))!.Cursor);
        await ProduceEverywhereAsync(client, 10, 10);
        await Wait.UntilAsync(() => first.Seen.Count + second.Seen.Count == 40);
        Assert.Equal(Enumerable.Range(10, 10).Select(i => (long)i), second.OffsetsOf(moved));
    }

    [Fact]
    public async Task TheCurrentRecordIsFinishedBeforeItsPartitionIsReleased()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ProduceEverywhereAsync(client, 0, 1);
        var inHand = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var first = new ConsumerRun(client, ConsumerRun.Options(), async _ => await inHand.Task);
        await first.HasSeenAsync(1);
        await first.HoldsAsync(2);
        int busy = first.Seen.First().Partition.Partition;
        await using var second = new ConsumerRun(client, ConsumerRun.Options());
        await first.HoldsAsync(1);
        bool busyIsRevoked = first.Consumer.Assignment[0].Partition != busy;
        if (busyIsRevoked)
        {
            // The second member does not get the partition until the first has finished its record.
            Assert.Contains(new TopicPartition("t", busy), first.Consumer.Core.Partitions.All.Select(static h => h.Id));
            Assert.Empty(second.Consumer.Assignment);
        }

        inHand.SetResult();
        await second.HoldsAsync(1);
        await Wait.UntilAsync(() => first.Seen.Count + second.Seen.Count >= 2);
        await first.StopAsync();
        await second.StopAsync();
        Assert.Equal(2, first.Seen.Concat(second.Seen).Select(static s => s.Partition).Distinct().Count());
        Assert.Equal(2, first.Seen.Count + second.Seen.Count);
    }

    /// <summary>Regression: the rebalance waited for a batch that waited for more records, until one of them timed out.</summary>
    [Fact]
    public async Task AnIncompleteBatchIsDeliveredWhenOneOfItsPartitionsIsRevoked()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ProduceEverywhereAsync(client, 0, 2);
        await using Consumer first = client.CreateConsumer(ConsumerRun.Options());
        await using IAsyncEnumerator<IReadOnlyList<ConsumedRecord>> batches =
            first.ConsumeBatchesAsync(1_000, TimeSpan.FromMinutes(5)).GetAsyncEnumerator();
        Task<bool> moving = batches.MoveNextAsync().AsTask();
        await Wait.UntilAsync(() => first.Assignment is [{ Position: 2 }, { Position: 2 }]);
        await using var second = new ConsumerRun(client, ConsumerRun.Options());
        Assert.True(await moving.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(4, batches.Current.Count);

        // The batch is handled before its partition moves to the other member.
        Assert.Empty(second.Consumer.Assignment);
        Task<bool> next = batches.MoveNextAsync().AsTask();
        await second.HoldsAsync(1);
        Assert.Equal(2, broker.Groups.CommittedOf("g", "t", second.Consumer.Assignment[0].Partition));
        await first.DisposeAsync();
        await Assert.ThrowsAnyAsync<ObjectDisposedException>(() => next.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Empty(second.Seen);
    }

    [Fact]
    public async Task APartitionThatIsAddedIsReadWhileTheOthersAreQuiet()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        ConsumerOptions options = ConsumerRun.Options() with
        {
            // Longer than the timeout of this test.
            Read = new ReadOptions { FetchMaxWait = TimeSpan.FromSeconds(60), UnreachableTimeout = Timeout.InfiniteTimeSpan },
        };
        await using var first = new ConsumerRun(client, options);
        var second = new ConsumerRun(client, options);
        await first.HoldsAsync(1);
        await second.HoldsAsync(1);
        int others = second.Consumer.Assignment[0].Partition;
        await Wait.UntilAsync(() => broker.FetchesSeen >= 2);
        await second.DisposeAsync();
        await first.HoldsAsync(2);
        await ConsumerRun.ProduceAsync(client, 0, 1, others);
        await first.HasSeenAsync(1);
        Assert.Equal(others, first.Seen.First().Partition.Partition);
    }

    [Theory]
    [InlineData(ErrorCode.FencedMemberEpoch)]
    [InlineData(ErrorCode.UnknownMember)]
    public async Task AFencedMemberLosesItsPartitionsAndRejoins(ErrorCode code)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var lost = new ConcurrentQueue<string>();
        var assigned = new ConcurrentQueue<string>();
        await using var run = new ConsumerRun(client, ConsumerRun.Options() with
        {
            OnLost = (_, partitions, _) => Track(lost, partitions),
            OnAssigned = (_, partitions, _) => Track(assigned, partitions),
            OnRevoking = (_, _, _) => throw new InvalidOperationException("nothing is revoked"),
        });
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await run.HasSeenAsync(5);
        broker.Groups.Fence("g", run.Consumer.MemberId!, code);
        await Wait.UntilAsync(() => assigned.Count == 2);
        Assert.Equal(["t/0"], lost);

        // Nothing was committed, so all records are redelivered.
        await run.HasSeenAsync(10);
        Assert.Equal([0, 1, 2, 3, 4, 0, 1, 2, 3, 4], run.OffsetsOf(0));
        await run.Consumer.CommitAsync();
        Assert.InRange(broker.Groups.CommittedOf("g", "t"), 4, 5);
    }

    /// <summary>
    /// Found by the rebalance storm: committing a record of a lost partition appeared to succeed, but nothing was committed.
    /// </summary>
    [Fact]
    public async Task CommittingARecordOfALostPartitionFails()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var lost = new ConcurrentQueue<string>();
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options() with
        {
            CommitMode = CommitMode.Manual,
            OnLost = (_, partitions, _) => Track(lost, partitions),
        });
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await foreach (IReadOnlyList<ConsumedRecord> batch in consumer.ConsumeBatchesAsync(5, TimeSpan.Zero))
        {
            Assert.NotEmpty(batch);
            broker.Groups.Fence("g", consumer.MemberId!, ErrorCode.UnknownMember);
            await Wait.UntilAsync(() => lost.Count == 1);
            CommitFailedException refused = await Assert.ThrowsAsync<CommitFailedException>(() => consumer.CommitAsync());
            Assert.Equal(ErrorCode.NotAssigned, refused.Failures[new TopicPartition("t", 0)].Reason);
            break;
        }
    }

    [Fact]
    public async Task ABrokenStreamIsReopenedAndNothingIsLost()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        var lost = new ConcurrentQueue<string>();
        await using var run = new ConsumerRun(
            client, ConsumerRun.Options() with { OnLost = (_, partitions, _) => Track(lost, partitions) });
        await run.HoldsAsync(2);
        await Wait.UntilAsync(() => run.Consumer.Assignment.All(static a => a.Position == 0));
        int epoch = broker.Groups.Inspect("g", static g => g.Epoch);
        int joins = broker.Groups.JoinsSeen;
        broker.Groups.BreakStreams();
        await Wait.UntilAsync(() => broker.Groups.JoinsSeen > joins);
        await ProduceEverywhereAsync(client, 0, 5, partitions: 2);
        await run.HasSeenAsync(10);
        Assert.Empty(lost);
        Assert.Equal(epoch, broker.Groups.Inspect("g", static g => g.Epoch));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ACoordinatorThatMovesIsFollowedByMemberAndCommits(bool givesHints)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(2);
        await using LogBrokerClient client = cluster.Client();
        FakeGroups groups = cluster.Node(1).Groups;
        groups.GivesHints = givesHints;
        var lost = new ConcurrentQueue<string>();
        await using var run = new ConsumerRun(
            client, ConsumerRun.Options() with { OnLost = (_, partitions, _) => Track(lost, partitions) });
        await ProduceEverywhereAsync(client, 0, 5, partitions: 2);
        await run.HasSeenAsync(10);
        groups.MoveTo(cluster.Node(3));
        await Wait.UntilAsync(() => groups.JoinsSeen >= 2);
        await run.StopAsync();
        await run.Consumer.CommitAsync();
        Assert.Equal(5, groups.CommittedOf("g", "t", 0));
        Assert.Equal(5, groups.CommittedOf("g", "t", 1));
        Assert.Empty(lost);
    }

    /// <summary>Regression: the client kept using a node's old address instead of the one that other nodes reported.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ACoordinatorThatCameBackAtAnotherAddressIsFound(bool givesHints)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        FakeGroups groups = cluster.Node(1).Groups;
        groups.GivesHints = givesHints;
        await using var run = new ConsumerRun(client, ConsumerRun.Options());
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await run.HasSeenAsync(3);
        await cluster.Node(2).RestartElsewhereAsync();
        int joins = groups.JoinsSeen;
        groups.MoveTo(cluster.Node(2));
        await Wait.UntilAsync(() => groups.JoinsSeen > joins);
        await run.Consumer.CommitProvenAsync();
        Assert.Single(await client.Groups.GetCommittedAsync("g"));
    }

    /// <summary>Found by the rebalance storm: a member that started during the failover failed with an unreachable-server error.</summary>
    [Fact]
    public async Task AMemberThatStartsDuringCoordinatorFailoverWaitsForTheNewCoordinator()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(1);
        await using LogBrokerClient client = cluster.Client();
        cluster.Elect(0, 2);
        cluster.Controller = 2;
        await cluster.Node(1).KillAsync();
        FakeGroups groups = cluster.Node(1).Groups;
        await using var run = new ConsumerRun(client, ConsumerRun.Options());
        await Wait.UntilAsync(() => groups.CoordinatorRequests >= 2);
        groups.MoveTo(cluster.Node(3));
        await run.HoldsAsync(1);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await run.HasSeenAsync(3);
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public async Task RandomGroupChangesSkipNoRecord()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(3);
        await using LogBrokerClient client = cluster.Client();
        FakeGroups groups = cluster.Node(1).Groups;
        var random = new Random(20260714);
        var seen = new ConcurrentDictionary<(int, long), int>();
        var runs = new List<ConsumerRun>();
        int produced = 0;
        for (int step = 0; step < 30; step++)
        {
            await ProduceEverywhereAsync(client, produced, 5, partitions: 3);
            produced += 5;
            switch (random.Next(6))
            {
                case 0 or 1 when runs.Count < 4:
                    runs.Add(new ConsumerRun(client, ConsumerRun.Options() with { CommitInterval = TimeSpan.FromMilliseconds(10) }, Track));
                    break;
                case 2 when runs.Count > 1:
                    ConsumerRun leaving = runs[random.Next(runs.Count)];
                    runs.Remove(leaving);
                    await leaving.DisposeAsync();
                    break;
                case 3 when runs.Count > 0 && runs[random.Next(runs.Count)].Consumer.MemberId is { } member:
                    groups.Fence("g", member);
                    break;
                case 4:
                    groups.MoveTo(cluster.Node(random.Next(1, 4)));
                    break;
                default:
                    groups.BreakStreams();
                    break;
            }
        }

        if (runs.Count == 0)
        {
            runs.Add(new ConsumerRun(client, ConsumerRun.Options(), Track));
        }

        await Wait.UntilAsync(() => seen.Count == 3 * produced);

        // Each partition is committed to its end. One that was lost during its last records is read again first.
        await Wait.UntilAsync(() => Enumerable.Range(0, 3).All(p => groups.CommittedOf("g", "t", p) == produced));
        foreach (ConsumerRun run in runs)
        {
            await run.DisposeAsync();
        }

        // A commit never passes an undelivered record, and never moves back.
        Assert.All(Enumerable.Range(0, 3), p => Assert.Equal(produced, groups.CommittedOf("g", "t", p)));

        ValueTask Track(ConsumedRecord record)
        {
            seen.AddOrUpdate((record.Partition, record.Offset), 1, static (_, n) => n + 1);
            return ValueTask.CompletedTask;
        }
    }

    [Fact]
    public async Task ACommitWithAStaleEpochIsRetriedAndOneForAnUnassignedPartitionFails()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options());
        await ConsumerRun.TakeAsync(consumer, 3);
        int faults = 0;
        broker.Groups.CommitFault = _ => faults++ < 2 ? ErrorCode.StaleMemberEpoch : ErrorCode.None;
        await consumer.CommitAsync();
        Assert.Equal(2, broker.Groups.CommittedOf("g", "t"));
        await ConsumerRun.TakeAsync(consumer, 2);
        broker.Groups.CommitFault = _ => ErrorCode.NotAssigned;
        CommitFailedException failed = await Assert.ThrowsAsync<CommitFailedException>(() => consumer.CommitAsync());
        Assert.Equal(ErrorCode.NotAssigned, failed.Failures[new TopicPartition("t", 0)].Reason);
        broker.Groups.CommitFault = _ => ErrorCode.None;
    }

    [Fact]
    public async Task OnRevokingMayCommit()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await using var first = new ConsumerRun(client, ConsumerRun.Options() with
        {
            CommitMode = CommitMode.Manual,
            OnRevoking = async (consumer, _, ct) => await consumer.CommitAsync(ct),
        });
        await ProduceEverywhereAsync(client, 0, 5, partitions: 2);
        await first.HasSeenAsync(10);
        await using var second = new ConsumerRun(client, ConsumerRun.Options());
        await second.HoldsAsync(1);
        Assert.Equal(5, broker.Groups.CommittedOf("g", "t", second.Consumer.Assignment[0].Partition));
    }

    [Theory]
    [InlineData(ErrorCode.InvalidSubscription)]
    [InlineData(ErrorCode.UnreleasedInstanceId)]
    [InlineData(ErrorCode.GroupFull)]
    public async Task ARefusalFailsThePollAndTheNextPollRetries(ErrorCode code)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1);
        broker.Groups.JoinFault = _ => code;
        await using Consumer consumer = client.CreateConsumer("g", "t");
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => ConsumerRun.TakeAsync(consumer, 1));
        Assert.Equal(code, refused.Reason);
        broker.Groups.JoinFault = _ => ErrorCode.None;
        Assert.Equal(["0"], await ConsumerRun.TakeAsync(consumer, 1));
    }

    [Fact]
    public async Task AnExceptionFromACallbackIsThrownByThePoll()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1);
        await using Consumer consumer = client.CreateConsumer(
            ConsumerRun.Options() with { OnAssigned = (_, _, _) => throw new FormatException("not mine") });
        await Assert.ThrowsAsync<FormatException>(() => ConsumerRun.TakeAsync(consumer, 1));
        Assert.Equal(["0"], await ConsumerRun.TakeAsync(consumer, 1));
    }

    [Fact]
    public async Task TopicsCanBeSubscribedToByRegularExpression()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1), ("orders-a", 1), ("orders-b", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using var run = new ConsumerRun(
            client, new ConsumerOptions { GroupId = "g", TopicRegex = "orders-.", CommitInterval = TimeSpan.FromHours(1) });
        await run.HoldsAsync(2);
        Assert.Equal(["orders-a", "orders-b"], run.Consumer.Assignment.Select(static a => a.Topic));
    }

    private static async Task ProduceEverywhereAsync(LogBrokerClient client, int from, int count, int partitions = 0)
    {
        partitions = partitions > 0 ? partitions : (await client.Topics.GetAsync("t")).Partitions.Count;
        for (int p = 0; p < partitions; p++)
        {
            await ConsumerRun.ProduceAsync(client, from, count, p);
        }
    }

    private static ValueTask Track(ConcurrentQueue<string> notes, IReadOnlyList<TopicPartition> partitions)
    {
        notes.Enqueue(string.Join(' ', partitions));
        return ValueTask.CompletedTask;
    }
}

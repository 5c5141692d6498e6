using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>No commit, whatever triggers it, includes a record that has not been processed.</summary>
[Guarantee("Consumers see committed records in order")]
public sealed class ConsumerCommitTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    private static ConsumerOptions CommitsWhenRevoked => ConsumerRun.Options() with
    {
        CommitMode = CommitMode.Manual,
        OnRevoking = async (consumer, _, ct) => await consumer.CommitAsync(ct),
    };

    /// <summary>
    /// Regression: a rebalance revoked one partition while the handler was busy with another, and OnRevoking committed the unfinished
    /// record.
    /// </summary>
    [Fact]
    public async Task ACommitInOnRevokingExcludesTheCurrentRecordOfAnotherPartition()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var first = new ConsumerRun(client, CommitsWhenRevoked, async _ => await handled.Task);
        await first.HoldsAsync(2);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await first.HasSeenAsync(1);

        // The fake coordinator leaves the lower partition where it is.
        await using var second = new ConsumerRun(client, ConsumerRun.Options());
        await second.HoldsAsync(1);
        Assert.Equal(1, Assert.Single(second.Consumer.Assignment).Partition);
        Assert.Equal(0, broker.Groups.CommittedOf("g", "t", 0));
        handled.SetResult();
        await first.HasSeenAsync(3);
    }

    /// <summary>Regression: the handler was slower than MaxPollInterval, and OnRevoking committed the unfinished record.</summary>
    [Fact]
    public async Task ACommitInOnRevokingExcludesTheCurrentRecordOfASlowHandler()
    {
        var clock = new FakeTimeProvider();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker, clock);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await using Consumer consumer = client.CreateConsumer(
            CommitsWhenRevoked with { MaxPollInterval = TimeSpan.FromMinutes(1), SessionTimeout = TimeSpan.FromMinutes(30) });
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.ConsumeAsync().GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync().AsTask().WaitAsync(WaitLimit));
        Assert.True(await records.MoveNextAsync());
        clock.Advance(TimeSpan.FromSeconds(61));
        await Wait.UntilAsync(() => broker.Groups.Inspect("g", static g => g.Members.Count) == 0);
        Assert.Equal(1, broker.Groups.CommittedOf("g", "t"));
    }

    /// <summary>Regression: a timer committed while a batch was being collected, and included undelivered records.</summary>
    [Fact]
    public async Task ACommitExcludesABatchThatIsStillBeingCollected()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 2);
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options() with { CommitMode = CommitMode.Manual });
        await using IAsyncEnumerator<IReadOnlyList<ConsumedRecord>> batches =
            consumer.ConsumeBatchesAsync(5, TimeSpan.FromMinutes(5)).GetAsyncEnumerator();
        Task<bool> moving = batches.MoveNextAsync().AsTask();
        await Wait.UntilAsync(() => consumer.Assignment.Any(static a => a.Position == 2));
        await consumer.CommitAsync();
        Assert.Equal(0, broker.Groups.CommittedOf("g", "t"));
        await ConsumerRun.ProduceAsync(client, 2, 3);
        Assert.True(await moving.WaitAsync(WaitLimit));
        await consumer.CommitProvenAsync();
        Assert.Equal(0, broker.Groups.CommittedOf("g", "t"));
        await consumer.CommitAsync();
        Assert.Equal(5, broker.Groups.CommittedOf("g", "t"));
    }

    /// <summary>
    /// Regression: starting, committing and resetting failed with more partitions than the coordinator accepts in one request.
    /// </summary>
    [Fact]
    public async Task TooManyOffsetsForOneRequestAreSplitAcrossRequests()
    {
        const int count = 10_001;
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", count));
        await using LogBrokerClient client = Clients.Of(broker);
        var offsets = Enumerable.Range(0, count).ToDictionary(static p => new TopicPartition("t", p), static _ => 0L);
        OffsetPlan plan = await client.Groups.PlanResetAsync("g", offsets);
        Assert.Equal(count, (await plan.ApplyAsync(validateOnly: true)).Count);
        Assert.Empty(await client.Groups.GetCommittedAsync("g"));
        Assert.Equal(count, (await plan.ApplyAsync()).Count);
        Assert.Equal(count, (await client.Groups.GetCommittedAsync("g")).Count);
        await using var run = new ConsumerRun(client, ConsumerRun.Options() with
        {
            CommitMode = CommitMode.Manual,
            OnAssigned = (consumer, partitions, _) =>
            {
                consumer.Pause(partitions);
                return ValueTask.CompletedTask;
            },
        });
        await run.HoldsAsync(count);
        await Wait.UntilAsync(() => run.Consumer.Assignment.All(static a => a.Committed == 0));
        foreach (TopicPartition partition in offsets.Keys)
        {
            await run.Consumer.SeekAsync(partition, Position.At(1));
        }

        await run.Consumer.CommitAsync();
        Assert.Equal(2, broker.Groups.CommitsSeen);
        Assert.All(await client.Groups.GetCommittedAsync("g"), static o => Assert.Equal(1, o.Offset));
    }

    /// <summary>
    /// Regression: a commit was in flight when the membership was lost. Its retry under the new membership moved the offset back.
    /// </summary>
    [Fact]
    public async Task ACommitOfALostMembershipIsNotRetriedAfterRejoining()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        var clock = new FakeTimeProvider();
        await using LogBrokerClient client = Clients.Of(broker, clock);
        await using var run = new ConsumerRun(client, ConsumerRun.Options());
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await run.HasSeenAsync(5);
        await Wait.UntilAsync(() => run.Consumer.Core.Partitions.Uncommitted() is [{ Offset: 5 }]);
        HeldPartition before = run.Consumer.Core.Partitions.Find(new TopicPartition("t", 0))!;
        broker.Groups.CommitFault = _ => ErrorCode.StaleMemberEpoch;
        Task committing = run.Consumer.CommitAsync();
        await Wait.UntilAsync(() => broker.Groups.CommitsSeen > 0);
        broker.Groups.Fence("g", run.Consumer.MemberId!);
        await Wait.UntilAsync(() => run.Consumer.Core.Partitions.Find(new TopicPartition("t", 0)) is { } now && now != before);
        broker.Groups.CommitFault = _ => ErrorCode.None;
        await Wait.UntilAsync(() =>
        {
            // Until then the commit waits for its retry.
            clock.Advance(TimeSpan.FromMilliseconds(10));
            return committing.IsCompleted;
        });
        CommitFailedException failed = await Assert.ThrowsAsync<CommitFailedException>(() => committing);
        Assert.Equal(ErrorCode.NotAssigned, failed.Reason);
        Assert.Empty(broker.Groups.Stored);
    }

    /// <summary>Regression: a rebalance with a timeout of six seconds waited for an earlier commit with a timeout of 30 seconds.</summary>
    [Fact]
    public async Task WaitingForAnEarlierCommitCountsTowardTheTimeoutOfTheNext()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using var run = new ConsumerRun(client, ConsumerRun.Options());
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await run.HasSeenAsync(5);
        await Wait.UntilAsync(() => run.Consumer.Core.Partitions.Uncommitted() is [{ Offset: 5 }]);
        var responseGate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        broker.Groups.ResponseGate = method => method == "CommitOffsets" ? responseGate.Task : Task.CompletedTask;
        Task pendingCommit = run.Consumer.CommitAsync();
        OffsetCommitter committer = run.Consumer.Core.Committer;
        LogBrokerException late = await Assert.ThrowsAsync<LogBrokerException>(() => committer.CommitAsync(
            () => run.Consumer.Core.Partitions.Uncommitted(), TimeSpan.FromMilliseconds(50), CancellationToken.None).WaitAsync(WaitLimit));
        Assert.Equal(ErrorCode.Timeout, late.Reason);
        Assert.Contains("within 0.05 s", late.Message);

        // A revocation logs this error and continues.
        await committer.AutoCommitAsync(null, TimeSpan.Zero, CancellationToken.None).WaitAsync(WaitLimit);
        Assert.False(pendingCommit.IsCompleted);
        responseGate.SetResult();
        await pendingCommit.WaitAsync(WaitLimit);
        Assert.Equal(5, broker.Groups.CommittedOf("g", "t"));
    }
}

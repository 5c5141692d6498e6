using System.Collections.Concurrent;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Stale assignments, from closed streams or from before a lost membership, and recreated topics.</summary>
[Guarantee("Consumers see committed records in order")]
public sealed class RebalancerTests
{
    /// <summary>Regression: an assignment from a broken stream was applied after the next stream had been opened without it.</summary>
    [Fact]
    public async Task AnAssignmentFromAnEarlierStreamIsIgnoredOnceTheNextStreamIsOpen()
    {
        await using var held = await Held.StartAsync();
        bool acted = false;
        held.Rebalancer.Assign([Key(1)], () => acted = true);
        await held.IsRevoking;
        Assert.Equal([Key(0)], held.Rebalancer.BeginStream().Select(static h => h.Key));
        held.MayRevoke.SetResult();
        await held.AssignAsync(2);
        Assert.Equal([Key(2)], held.Keys);
        Assert.False(acted);
    }

    /// <summary>Regression: a lost membership also dropped later assignments, so the member did not read its partitions.</summary>
    [Fact]
    public async Task ALostMembershipDropsOnlyPartitionsAssignedBeforeTheLoss()
    {
        await using var held = await Held.StartAsync();
        bool acted = false;
        held.Rebalancer.Assign([Key(1)], () => acted = true);
        await held.IsRevoking;
        Task losing = held.Rebalancer.LoseAllAsync();
        Assert.Empty(held.Keys);
        Task assigning = held.AssignAsync(2);
        held.MayRevoke.SetResult();
        await losing;
        await assigning;
        Assert.Equal([Key(2)], held.Keys);
        Assert.Equal(["t/0"], held.Lost);
        Assert.False(acted);
    }

    /// <summary>After a session timeout all partitions are lost once, and the next stream gets them back.</summary>
    [Fact]
    public async Task ASessionTimeoutOpensANewStream()
    {
        var clock = new FakeTimeProvider();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker, clock);
        var lost = new ConcurrentQueue<string>();
        await using var run = new ConsumerRun(client, ConsumerRun.Options() with
        {
            OnLost = (_, partitions, _) =>
            {
                lost.Enqueue(string.Join(' ', partitions));
                return ValueTask.CompletedTask;
            },
        });
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await run.HasSeenAsync(3);
        await Wait.UntilAsync(() =>
        {
            // Repeat if a heartbeat response arrived meanwhile, because that extends the session.
            if (lost.IsEmpty && run.Consumer.Core.Partitions.All.Count > 0)
            {
                clock.Advance(TimeSpan.FromSeconds(46));
            }

            return !lost.IsEmpty;
        });
        await Wait.UntilAsync(() =>
        {
            // The member backs off before the next stream. Advance no faster than real time, so that heartbeat responses can arrive.
            clock.Advance(TimeSpan.FromMilliseconds(1));
            return run.Seen.Count == 6;
        });
        Assert.Equal([0, 1, 2, 0, 1, 2], run.OffsetsOf(0));
        Assert.Equal(["t/0"], lost);
    }

    /// <summary>
    /// Regression: the member confused a recreated topic's partition with the old one, reported it as owned, and was fenced.
    /// </summary>
    [Fact]
    public async Task PartitionsOfARecreatedTopicAreTreatedAsNew()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var callbacks = new ConcurrentQueue<string>();
        await using var run = new ConsumerRun(client, ConsumerRun.Options() with
        {
            OnAssigned = (_, partitions, _) => Track("assigned", partitions),
            OnRevoking = (_, partitions, _) => Track("revoking", partitions),
            OnLost = (_, partitions, _) => Track("lost", partitions),
        });
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await run.HasSeenAsync(5);
        await Wait.UntilAsync(() => HeldIds(broker, run) is [var id] && id == broker.Groups.TopicIdOf("t"));
        broker.Groups.RecreateTopic("t");
        broker.Groups.NotifyMembers("t");
        await Wait.UntilAsync(() => callbacks.Count == 3);
        await Wait.UntilAsync(() => HeldIds(broker, run) is [var id] && id == broker.Groups.TopicIdOf("t"));
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await run.HasSeenAsync(8);
        Assert.Equal([0, 1, 2, 3, 4, 0, 1, 2], run.OffsetsOf(0));
        Assert.Equal(["assigned t/0", "revoking t/0", "assigned t/0"], callbacks);

        // The old topic's offset is not committed for the new topic.
        Assert.Empty(broker.Groups.Stored);
        int joins = broker.Groups.JoinsSeen;
        broker.Groups.BreakStreams();
        await Wait.UntilAsync(() => broker.Groups.JoinsSeen > joins);
        Assert.Equal(
            broker.Groups.TopicIdOf("t"),
            broker.Groups.Inspect("g", static g => Assert.Single(g.Members.Values.Single().Open.Held).TopicId));

        ValueTask Track(string what, IReadOnlyList<TopicPartition> partitions)
        {
            callbacks.Enqueue($"{what} {string.Join(' ', partitions)}");
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>
    /// Regression: the consumer's offset was out of range in the new topic, and it failed before the new assignment arrived.
    /// </summary>
    [Fact]
    public async Task ARecreatedTopicDoesNotFailAConsumerThatAwaitsItsNewAssignment()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        var brief = new ReadOptions { UnreachableTimeout = Timeout.InfiniteTimeSpan, FetchMaxWait = TimeSpan.FromMilliseconds(50) };
        await using var run = new ConsumerRun(client, ConsumerRun.Options() with { Read = brief });
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await run.HasSeenAsync(5);
        int refused = 0;
        broker.ModifyFetchResponse = fetched => Interlocked.Add(ref refused, fetched.Partitions.Count(static p => p.Error is not null));
        broker.Groups.RecreateTopic("t");

        // The consumer acts on the second refusal. A fourth shows that it continued after that.
        await Wait.UntilAsync(() => Volatile.Read(ref refused) >= 4 || run.HasFailed);
        broker.Groups.NotifyMembers("t");
        await ConsumerRun.ProduceAsync(client, 5, 2);
        await run.HasSeenAsync(7);
        Assert.Equal([0, 1, 2, 3, 4, 0, 1], run.OffsetsOf(0));
    }

    private static string[] HeldIds(FakeBroker broker, ConsumerRun run) =>
        broker.Groups.Inspect("g", g => g.Members[run.Consumer.MemberId!].Held.Select(static t => t.TopicId).ToArray());

    private static PartitionKey Key(int partition) => new(new TopicPartition("t", partition), string.Empty);

    /// <summary>A rebalancer that owns t/0 and whose revocation blocks until the test allows it.</summary>
    private sealed class Held : IAsyncDisposable
    {
        private readonly TaskCompletionSource _isRevoking = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly FakeBroker _broker;
        private readonly LogBrokerClient _client;
        private readonly Consumer _consumer;

        private Held(FakeBroker broker)
        {
            _broker = broker;
            _client = Clients.Of(broker);
            _consumer = _client.CreateConsumer(ConsumerRun.Options() with
            {
                OnRevoking = async (_, _, _) =>
                {
                    _isRevoking.TrySetResult();
                    await MayRevoke.Task;
                },
                OnLost = (_, partitions, _) =>
                {
                    Lost.AddRange(partitions.Select(static p => p.ToString()));
                    return ValueTask.CompletedTask;
                },
            });
            Rebalancer = new Rebalancer(_consumer.Core);
        }

        public Rebalancer Rebalancer { get; }

        public Task IsRevoking => _isRevoking.Task;

        public TaskCompletionSource MayRevoke { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<string> Lost { get; } = [];

        public IEnumerable<PartitionKey> Keys => _consumer.Core.Partitions.All.Select(static h => h.Key);

        public static async Task<Held> StartAsync()
        {
            var held = new Held(await FakeBroker.StartAsync(("t", 3)));
            await held.AssignAsync(0);
            return held;
        }

        public async Task AssignAsync(int partition)
        {
            var acted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Rebalancer.Assign([Key(partition)], acted.SetResult);
            await acted.Task.WaitAsync(TimeSpan.FromSeconds(30));
        }

        public async ValueTask DisposeAsync()
        {
            await _consumer.DisposeAsync();
            await _client.DisposeAsync();
            await _broker.DisposeAsync();
        }
    }
}

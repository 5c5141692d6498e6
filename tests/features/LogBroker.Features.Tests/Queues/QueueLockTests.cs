using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Queues;

/// <summary>A worker's record locks as time passes and nodes fail.</summary>
public sealed class QueueLockTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private readonly TaskCompletionSource _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [HeavyFact]
    public async Task A_delivery_lost_in_an_election_is_redelivered_to_the_running_worker()
    {
        await using LogBrokerTestServer cluster = await LogBrokerTestServer.StartAsync(
            new LogBrokerTestServerOptions { Nodes = 3, Configuration = new Dictionary<string, string> { ["Queues:Partitions"] = "1" } });
        await using LogBrokerClient client = cluster.CreateClient();
        await client.Topics.CreateAsync("jobs", t => t.Partitions = 1);
        await using Producer<string, string> producer = client.CreateProducer<string, string>("jobs");
        await producer.ProduceAsync("a", "running");
        await producer.ProduceAsync("b", "lost");
        await using var worker =
            new RunningHandler(cluster, await client.QueueAsync("jobs"), WaitAsync, Quick with { PendingRecordsMax = 1 });
        await Wait.UntilAsync(() => !worker.Begun.IsEmpty);

        // A fetch under the worker's id is a delivery that never reaches the worker.
        QueueDescription queue = await client.Queues.DescribeAsync("jobs");
        LogBrokerTestNode leader = cluster.Nodes[queue.Partitions[0].LeaderNodeId - 1];
        using var twin = new RawWorker(leader.Server, "jobs", Assert.Single(queue.Workers).Id);
        Assert.Equal(1, Assert.Single(await twin.ReceiveAsync()).Offset);
        await leader.KillAsync();
        await client.UntilAsync("jobs", c => c is { Held: 1, Ready: 1 });

        _finish.SetResult();
        await client.UntilAsync("jobs", c => c.Accepted == 2);
        Assert.Equal(["running/1", "lost/1"], worker.Begun);
    }

    [HeavyFact]
    public async Task Prefetched_records_wait_three_lock_durations_for_a_slow_call_and_none_fails_or_runs_twice()
    {
        const int LockMs = 4_000;
        string queue = await broker.Client.QueueAsync(await broker.TopicAsync(1, "a", "b"), LockMs);
        await using var slow = new RunningHandler(broker.Server, queue, WaitAsync, Quick with { Concurrency = 1 });
        await broker.Client.UntilAsync(queue, c => c.Held == 2);
        await using var idle = new RunningHandler(broker.Server, queue, Succeed);
        async Task<DateTimeOffset?> LockEndAsync() => (await broker.Client.Queues.ListEntriesAsync(queue, queue, 0))[1].DueAt;
        DateTimeOffset? first = await LockEndAsync();
        await Wait.UntilAsync(async () => await LockEndAsync() - first >= TimeSpan.FromMilliseconds(3 * LockMs));

        _finish.SetResult();
        await broker.Client.UntilAsync(queue, c => c.Accepted == 2);
        Assert.Equal(["a/1", "b/1"], slow.Begun);
        Assert.Empty(idle.Begun);
    }

    [HeavyFact]
    public async Task Without_renewals_the_running_call_is_cancelled_and_no_other_starts()
    {
        string queue = await broker.Client.QueueAsync(await broker.TopicAsync(1, "a", "b"), lockMs: 4_000);
        Task? call = null;
        await using var worker =
            new RunningHandler(broker.Server, queue, (v, token) => call = WaitAsync(v, token), Quick with { Concurrency = 1 });
        await broker.Client.UntilAsync(queue, c => c.Held == 2 && call is not null);
        await broker.Server.Nodes[0].KillAsync();
        await Wait.UntilAsync(() => call!.IsCanceled);
        Assert.Equal(["a/1"], worker.Begun);

        _finish.SetResult();
        await broker.Server.Nodes[0].StartAsync();
        await broker.Client.UntilAsync(queue, c => c.Accepted == 2);
        Assert.Equal(["a", "b"], worker.Done.Select(v => v[..1]).Order());
    }

    [HeavyFact]
    public async Task A_record_finished_during_an_outage_is_settled_afterwards()
    {
        string queue = await broker.QueueAsync("a", "b");
        await using var worker = new RunningHandler(broker.Server, queue, WaitAsync);
        await Wait.UntilAsync(() => worker.Begun.Count == 2);
        await broker.Server.Nodes[0].KillAsync();
        _finish.SetResult();
        await Wait.UntilAsync(() => worker.Done.Count == 2);
        await broker.Server.Nodes[0].StartAsync();
        await broker.Client.UntilAsync(queue, c => c.Accepted == 2);
        Assert.Equal(2, worker.Begun.Count);
    }

    [HeavyFact]
    public async Task The_lock_of_a_call_that_ignores_its_timeout_expires()
    {
        string queue = await broker.Client.QueueAsync(await broker.TopicAsync(1, "a"), lockMs: 1_000);
        HandlerOptions options = Quick with { AttemptTimeout = TimeSpan.FromMilliseconds(1) };
        await using var worker =
            new RunningHandler(broker.Server, queue, (v, _) => v == "a/1" ? _finish.Task : Task.CompletedTask, options);
        await broker.Client.UntilAsync(queue, c => c.Accepted == 1);
        Assert.Equal(["a/2"], worker.Done);
        _finish.SetResult();
    }

    [HeavyFact]
    public async Task A_worker_whose_calls_become_slow_releases_its_extra_prefetched_records()
    {
        string topic = await broker.TopicAsync(1, [.. Enumerable.Repeat("quick", 3_000), .. Enumerable.Repeat("slow", 1_000)]);
        string queue = await broker.Client.QueueAsync(topic, order: "none");
        var clock = new SteppedClock();
        await using var worker =
            new RunningHandler(broker.Server, queue, (v, token) => v[0] == 's' ? WaitAsync(v, token) : Task.CompletedTask, clock: clock);
        await broker.Client.UntilAsync(queue, c => c is { Accepted: 3_000, Held: > 100 });

        clock.Advance(TimeSpan.FromSeconds(2));
        await broker.Client.UntilAsync(queue, c => c.Held < 20);
        _finish.SetResult();
        await broker.Client.UntilAsync(queue, c => c.Accepted == 4_000);
        Assert.Equal(1_000, worker.Begun.Count(v => v == "slow/1"));
    }

    private Task WaitAsync(string call, CancellationToken token) => _finish.Task.WaitAsync(token);

    /// <summary>Advances only in steps, so that a busy machine does not make a call look slow. Timers run in real time.</summary>
    private sealed class SteppedClock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Volatile.Read(ref _ticks);

        public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
    }
}

using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Features.Tests.Handling;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Queues;

[Collection(nameof(TestQueues))]
public sealed class QueueHandlerTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    [Fact]
    public async Task A_record_is_accepted_on_return_retried_on_an_exception_and_dead_lettered_after_its_last_attempt()
    {
        string queue = await broker.TopicAsync(1, "a1", "a2", "a3");
        await using RunningHandler worker = Start(queue, (call, _) => FailIf(call == "a1/1" || call[..2] == "a2"));
        await Client.UntilAsync(queue, c => c is { Accepted: 2, Dead: 1, Unfinished: 0 });
        Assert.Equal(["a1/1", "a1/2", "a2/1", "a2/2", "a2/3", "a3/1"], worker.Begun);
        Assert.Equal([700, 700, 700, 702], worker.Logged.Select(l => l.Id));
        DeadLetter dead = (await Client.Queues.ReadDeadLettersAsync(queue).SingleAsync()).Letter;
        Assert.Equal((1, 3, "out of stock", queue), (dead.Offset, dead.Attempts, dead.Reason, dead.Queue));
        Assert.Contains(nameof(InvalidDataException), dead.Details, StringComparison.Ordinal);
        Assert.Empty(await Client.ReadDeadLettersAsync(queue, group: queue).ToListAsync());
    }

    [Theory]
    [InlineData(FailurePolicy.DeadLetter, 1, 1)]
    [InlineData(FailurePolicy.KeepTrying, 7, 0)]
    public async Task A_permanent_failure_is_rejected_unless_the_handler_keeps_trying(FailurePolicy policy, int calls, int dead)
    {
        string queue = await broker.TopicAsync(1, "a");
        await using RunningHandler worker =
            Start(queue, (call, _) => FailIf(call != "a/7"), Quick with { OnFailure = policy, IsRetriable = _ => false });
        await Client.UntilAsync(queue, c => c.Unfinished == 0 && c.Dead == dead && c.Accepted == 1 - dead);
        Assert.Equal(calls, worker.Begun.Count);
    }

    [Fact]
    public async Task An_unreadable_record_is_rejected_and_a_tombstone_skipped_without_a_call()
    {
        string queue = await broker.QueueAsync("not a long");
        await broker.Producer.For<string, string?>(queue).ProduceAsync("b", null);
        Task running = Client.HandleQueueAsync<string, long>(queue, (_, token) => Hang(token), new() { SkipTombstones = true });
        await Client.UntilAsync(queue, c => c is { Accepted: 1, Dead: 1, Unfinished: 0 });
        await Client.Queues.DeleteAsync(queue);
        await TestQueues.FailsAsync(ErrorCode.UnknownQueue, queue, running);
    }

    [Fact]
    public async Task A_test_skips_a_schedule_and_a_requested_delay_also_across_a_restart()
    {
        await using LogBrokerTestServer server = await LogBrokerTestServer.StartAsync();
        await using LogBrokerClient client = server.CreateClient();
        await using var worker = new RunningHandler(
            server, "jobs", (call, _) => call == "later/1" ? throw new RetryLaterException(TimeSpan.FromHours(1)) : Task.CompletedTask,
            new HandlerOptions { IsRetriable = _ => false });
        await Wait.UntilAsync(() => worker.Logged.Any(l => l.Text.Contains("topic \"jobs\" does not exist", StringComparison.Ordinal)));
        await client.Topics.CreateAsync("jobs", t => t.Partitions = 1);
        await using Producer<string, string> producer = client.CreateProducer<string, string>("jobs");
        await producer.ScheduleAsync("a", "later", DateTimeOffset.UtcNow.AddDays(1));
        await producer.ProduceAsync("a", "now");
        await client.UntilAsync("jobs", c => c is { Accepted: 1, Waiting: 1 });

        server.AdvanceQueueClock(TimeSpan.FromDays(1));
        await Wait.UntilAsync(async () => await client.Queues.ListEntriesAsync("jobs", "jobs", 0) is [{ Failures: 1 }]);
        await server.Nodes[0].KillAsync();
        await server.Nodes[0].StartAsync();

        // The list shows a failure before it is committed. If the kill lost it, its hour begins when the worker reports it again.
        await client.UntilAsync("jobs", c => c is { Held: 0, Waiting: 1 });
        Assert.Equal(["now/1", "later/1"], worker.Begun);
        server.AdvanceQueueClock(TimeSpan.FromHours(1));
        await client.UntilAsync("jobs", c => c.Accepted == 2);
        Assert.DoesNotContain(worker.Logged, l => l.Id == 706);
    }

    [Fact]
    public async Task More_workers_than_partitions_handle_each_record_once_and_each_key_in_order()
    {
        string[] values = [.. Enumerable.Range(0, 1_000).Select(i => $"{(char)('0' + (i % 70))}{i:0000}")];
        string queue = await broker.TopicAsync(2, values);
        var calls = new ConcurrentQueue<string>();
        var allWork = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task HandleAsync(string call, CancellationToken token)
        {
            await allWork.Task.WaitAsync(token);
            calls.Enqueue(call);
        }

        await using RunningHandler a = Start(queue, HandleAsync), b = Start(queue, HandleAsync), c = Start(queue, HandleAsync);
        await Wait.UntilAsync(() => (a.Begun.Count, b.Begun.Count, c.Begun.Count) == (8, 8, 8));
        allWork.SetResult();
        await a.StopAsync();
        await Client.UntilAsync(queue, counts => counts.Accepted == values.Length);
        Assert.Equal(values.OrderBy(v => v[0]).Select(v => v + "/1"), calls.OrderBy(v => v[0]));
    }

    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Zstd)]
    public async Task Records_larger_than_the_byte_limit_arrive_intact(Compression codec)
    {
        string queue = await broker.TopicAsync(1);
        string[] values = [.. Enumerable.Range(0, 30).Select(i => $"{i:00}{new string('x', 3_000 * i)}")];
        await using var producer = Client.CreateProducer<string?, string>(queue, options: new() { Compression = codec });
        await Task.WhenAll(values.Select(v => producer.ProduceAsync(null, v).AsTask()));
        await using RunningHandler worker = Start(queue, Succeed, Quick with { PendingBytesMax = 1, Concurrency = 2 });
        await Client.UntilAsync(queue, c => c.Accepted == values.Length);
        Assert.Equal(values.Select(v => v + "/1"), worker.Done.Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stopping_a_worker_does_not_count_as_a_delivery_attempt(bool finishesInTime)
    {
        string queue = await broker.QueueAsync("a", "b", "c");
        var finish = new TaskCompletionSource();
        HandlerOptions options = Quick with { Concurrency = 1, DrainTimeout = TimeSpan.FromMinutes(finishesInTime ? 1 : 0) };
        await using RunningHandler first = Start(queue, (_, token) => finish.Task.WaitAsync(token), options);
        await Client.UntilAsync(queue, c => c.Held == 2 && !first.Begun.IsEmpty);
        Task stopping = first.StopAsync();
        await using RunningHandler second = Start(queue, Succeed);
        await Client.UntilAsync(queue, c => c.Accepted == (finishesInTime ? 2 : 3));
        finish.SetResult();
        await stopping;
        Assert.Equal(3, (await Client.Queues.DescribeAsync(queue)).Total.Accepted);
        Assert.Equal(["a/1", "b/1", "c/1"], first.Done.Concat(second.Done).Order());
        Assert.Empty(first.Logged);
    }

    [Fact]
    public async Task A_call_that_times_out_is_a_failed_attempt()
    {
        string queue = await broker.TopicAsync(1, "a");
        await using RunningHandler worker =
            Start(queue, (_, token) => Hang(token), Quick with { Attempts = 2, AttemptTimeout = TimeSpan.FromMilliseconds(1) });
        await Client.UntilAsync(queue, c => c is { Dead: 1, Unfinished: 0 });
        Assert.Equal("System.TimeoutException", (await Client.Queues.ReadDeadLettersAsync(queue).SingleAsync()).Letter.ErrorType);
    }

    [Fact]
    public async Task A_reset_cancels_the_running_call_and_the_worker_continues()
    {
        string queue = await broker.QueueAsync("a");
        int calls = 0;
        await using RunningHandler worker = Start(
            queue, (_, token) => Interlocked.Increment(ref calls) == 1 ? Hang(token) : Task.CompletedTask, Quick with { Concurrency = 1 });
        await Wait.UntilAsync(() => calls == 1);
        Assert.Equal([new QueueStartOffset(queue, 0, 0)], await Client.Queues.ResetAsync(queue, Position.Start));
        await Client.UntilAsync(queue, c => c.Accepted == 1);
        Assert.Equal(["a/1", "a/1"], worker.Begun);
    }

    [Fact]
    public async Task A_queue_that_exists_gets_the_topic_and_keeps_its_settings()
    {
        (string other, string queue) = (await broker.TopicAsync(1, "x"), await broker.TopicAsync(1, "a"));
        await Client.Queues.CreateAsync(queue, [other]);
        await using RunningHandler worker = Start(queue, Succeed, new HandlerOptions { Attempts = 9 });
        await Client.UntilAsync(queue, c => c is { Accepted: 1, Ready: 1 });
        Assert.Contains("count.limit is '5', which overrides '9'", Assert.Single(worker.Logged).Text, StringComparison.Ordinal);
        Assert.Equal(["a/1"], worker.Done);
    }

    [HeavyFact]
    public async Task Added_partitions_and_a_recreated_topic_are_discovered()
    {
        string queue = await broker.TopicAsync(1, "a");
        await using RunningHandler worker = Start(queue, Succeed);
        await Client.UntilAsync(queue, c => c.Accepted == 1);
        await Client.Topics.AddPartitionsAsync(queue, 2);
        await ProduceAsync("b", partition: 1);
        await Client.UntilAsync(queue, c => c.Accepted == 2);
        await Client.Topics.DeleteAsync(queue);
        await Client.Topics.CreateAsync(queue, t => t.Partitions = 1);
        await ProduceAsync("c", partition: 0);
        await Client.UntilAsync(queue, c => c.Accepted == 1);
        Assert.Equal(["a/1", "b/1", "c/1"], worker.Done);

        async Task ProduceAsync(string value, int partition)
        {
            await using LogBrokerClient fresh = broker.Server.CreateClient();
            await using var producer = fresh.CreateProducer<string, string>(queue);
            await producer.ProduceAsync(value, value, partition);
        }
    }

    [Fact]
    public async Task A_worker_ends_when_its_client_is_disposed_of()
    {
        string queue = await broker.QueueAsync("a");
        LogBrokerClient client = broker.Server.CreateClient();
        Task running = client.HandleQueueAsync<string, string>(queue, (_, _) => Task.CompletedTask);
        await Client.UntilAsync(queue, c => c.Accepted == 1);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => running.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public void Options_that_a_queue_cannot_have_are_refused()
    {
        Assert.All<(HandlerOptions Options, string Queue, string Message)>(
            [
                (new() { ExactlyOnce = true }, "q", "run the handler in a group"),
                (new() { Attempts = 40_000 }, "q", "from 1 to 32767"),
                (new() { DeadLetterTopic = "t" }, "q", "reads that topic too"),
                (new(), "", "queue \"\" has 0 bytes"),
            ],
            bad => Assert.Contains(
                bad.Message, Assert.ThrowsAny<ArgumentException>(() => Run(bad.Queue, bad.Options)).Message, StringComparison.Ordinal));
        Assert.Throws<ArgumentOutOfRangeException>(() => new RetryLaterException(TimeSpan.FromSeconds(-1)));

        void Run(string queue, HandlerOptions options) => _ = Client.HandleQueueAsync<int, int>("t", queue, (_, t) => Hang(t), options);
    }

    private RunningHandler Start(string queue, Func<string, CancellationToken, Task> handle, HandlerOptions? options = null) =>
        new(broker.Server, queue, handle, options);
}

using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using LogBroker.Features.Tests.Handling;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Features.Tests.Queues;

/// <summary>A worker of several queues.</summary>
[Collection(nameof(TestQueues))]
public sealed class QueuePriorityTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    [Fact]
    public async Task Behind_ten_thousand_slow_jobs_an_urgent_one_takes_the_next_free_call()
    {
        string urgent = await Client.QueueAsync(await broker.TopicAsync(1), lockMs: 6_000);
        string bulk = await Client.QueueAsync(await broker.TopicAsync(1, [.. Enumerable.Repeat("bulk", 10_000)]), order: "none");
        await using var worker = new SteppedWorker(Client, [new(urgent), new(bulk)], concurrency: 2);
        await Wait.UntilAsync(() => worker.Begun.Count == 2);
        await broker.WriteAsync(urgent, "urgent");
        await UntilReceivedAsync(urgent);
        Assert.Equal(2, worker.Begun.Count);

        await worker.FinishOneAsync();
        await worker.FinishOneAsync();
        Assert.Equal([$"{bulk}:bulk/1", $"{bulk}:bulk/1", $"{urgent}:urgent/1", $"{bulk}:bulk/1"], worker.Begun);
    }

    [Fact]
    public async Task A_starved_queue_leaves_its_jobs_to_other_workers_and_resumes_when_a_call_is_free()
    {
        string urgent = await broker.QueueAsync("urgent");
        string bulk = await broker.QueueAsync();
        await using var worker = new SteppedWorker(Client, [new(urgent), new(bulk)], concurrency: 1);
        await Wait.UntilAsync(() => worker.Begun.Count == 1);
        await broker.WriteAsync(bulk, "a", "b");

        // The cursor shows that the worker has asked for the jobs.
        await Wait.UntilAsync(async () => (await Client.Queues.DescribeAsync(bulk)).Partitions is [{ Cursor: 2, Counts.Ready: 2 }]);

        await using (var other = new RunningHandler(broker.Server, bulk, RunningHandler.Succeed))
        {
            await Client.UntilAsync(bulk, c => c.Accepted == 2);
            Assert.Equal(["a/1", "b/1"], other.Done.Order());
        }

        await broker.WriteAsync(bulk, "c");
        await worker.FinishOneAsync();
        Assert.Equal([$"{urgent}:urgent/1", $"{bulk}:c/1"], worker.Begun);
    }

    [Fact]
    public async Task A_stop_gives_back_the_jobs_of_all_queues()
    {
        string[] queues = [await broker.QueueAsync("a", "b"), await broker.QueueAsync("a", "b")];
        await using (new SteppedWorker(Client, [new(queues[0]), new(queues[1])], concurrency: 1))
        {
            await Client.UntilAsync(queues[0], c => c.Held == 2);
        }

        foreach (string queue in queues)
        {
            Assert.Equal(2, (await Client.Queues.DescribeAsync(queue)).Total.Ready);
            Assert.DoesNotContain(await Client.Queues.ListEntriesAsync(queue, queue, 0), entry => entry.Failures > 0);
        }
    }

    [Fact]
    public async Task A_hosted_handler_creates_two_queues_with_their_filters_on_one_topic()
    {
        string topic = await broker.TopicAsync(1, "urgent", "bulk");
        WorkerQueue[] queues =
        [
            new(topic + "-first") { Topic = topic, Filter = "key = u" },
            new(topic + "-rest") { Topic = topic, Filter = "key != u" },
        ];
        var handler = new Collecting();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogBroker(settings => settings.Servers = broker.Server.Servers).AddSingleton(handler)
            .AddLogBrokerQueueHandler<Collecting>(queues);
        Assert.Throws<InvalidOperationException>(() => builder.Services.AddLogBrokerQueueHandler<Collecting>([new(queues[1].Name)]));

        using IHost host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => handler.Calls.Count == 2);
        await host.StopAsync();
        Assert.Equal([$"{topic}-first:urgent", $"{topic}-rest:bulk"], handler.Calls.Order());
    }

    [Fact]
    public async Task The_command_works_on_several_queues_and_names_the_queue_of_each_job()
    {
        string[] queues = [await broker.QueueAsync("a"), await broker.QueueAsync("b")];
        string[] command = ["sh", "-c", "echo $LOGBROKER_RECORD_QUEUE:$(cat) >&2"];
        CliRun run = await CliRun.Of(["queue", "work", .. queues, "-n", "2", "-q", "-s", broker.Server.Servers, "--", .. command]);
        Assert.Equal([$"{queues[0]}:a", $"{queues[1]}:b"], run.MustSucceed().Error.TrimEnd().Split('\n').OrderBy(line => line[^1]));
        Assert.Contains("is given twice", (await CliRun.Of("queue", "work", "a", "b", "a", "--", "true")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrong_list_is_refused()
    {
        Assert.Contains("is empty", RefusalOf([]), StringComparison.Ordinal);
        Assert.Contains("twice", RefusalOf([new("a"), new("a") { Topic = "t" }]), StringComparison.Ordinal);
        Assert.Contains("set only one", RefusalOf([new("a") { Filter = "key = b" }]), StringComparison.Ordinal);

        string RefusalOf(WorkerQueue[] queues) => Assert.Throws<ArgumentException>(() =>
        {
            _ = Client.HandleQueueAsync<int, int>(queues, (_, _) => Task.CompletedTask, new() { Filter = "key = a" });
        }).Message;
    }

    /// <summary>The broker counts a job as held before it has arrived. A renewal of its lock proves that the worker has it.</summary>
    private async Task UntilReceivedAsync(string queue)
    {
        await Client.UntilAsync(queue, c => c.Held == 1);
        DateTimeOffset? lockEnd = null;
        await Wait.UntilAsync(async () => (lockEnd = await LockEndAsync()) is not null);
        await Wait.UntilAsync(async () => await LockEndAsync() > lockEnd + TimeSpan.FromMilliseconds(500));

        async Task<DateTimeOffset?> LockEndAsync() => (await Client.Queues.ListEntriesAsync(queue, queue, 0))[0].DueAt;
    }

    private sealed class Collecting : IRecordHandler<string, string>
    {
        public ConcurrentQueue<string> Calls { get; } = new();

        public Task HandleAsync(Record<string, string> record, CancellationToken cancellationToken)
        {
            Calls.Enqueue($"{record.Queue}:{record.Value}");
            return Task.CompletedTask;
        }
    }

    /// <summary>A worker whose calls end one at a time, when the test says so.</summary>
    private sealed class SteppedWorker : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly SemaphoreSlim _finish = new(0);
        private readonly Task _running;

        public SteppedWorker(LogBrokerClient client, WorkerQueue[] queues, int concurrency)
        {
            var options = new HandlerOptions { Concurrency = concurrency, DrainTimeout = TimeSpan.Zero };
            _running = client.HandleQueueAsync<string, string>(queues, HandleAsync, options, cancellationToken: _stop.Token);
        }

        public ConcurrentQueue<string> Begun { get; } = new();

        /// <summary>Ends one call, and waits until the next has begun.</summary>
        public Task FinishOneAsync()
        {
            int begun = Begun.Count;
            _finish.Release();
            return Wait.UntilAsync(() => Begun.Count > begun);
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
            _stop.Dispose();
            _finish.Dispose();
        }

        private Task HandleAsync(Record<string, string> record, CancellationToken cancellation)
        {
            Begun.Enqueue($"{record.Queue}:{record.Value}/{record.Attempt}");
            return _finish.WaitAsync(cancellation);
        }
    }
}

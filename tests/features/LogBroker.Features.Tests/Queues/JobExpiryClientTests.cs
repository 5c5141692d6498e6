using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Queues;

/// <summary>Expiry in the SDK and the command line.</summary>
[Collection(nameof(TestQueues))]
public sealed class JobExpiryClientTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    [Fact]
    public async Task A_job_that_expires_while_the_worker_holds_it_is_not_started()
    {
        string queue = await broker.QueueAsync("slow");
        var finish = new TaskCompletionSource();
        await using var worker = new RunningHandler(
            broker.Server, queue, (_, token) => finish.Task.WaitAsync(token), RunningHandler.Quick with { Concurrency = 1 });
        await Wait.UntilAsync(() => !worker.Begun.IsEmpty);
        DateTimeOffset expiresAt = DateTimeOffset.UtcNow.AddSeconds(3);
        await broker.Producer.For<string, string>(queue).ProduceExpiringAsync("p", "password", expiresAt);
        await Client.UntilAsync(queue, c => c.Held == 2 || c.Dead == 1);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > expiresAt.AddMilliseconds(100));

        finish.SetResult();
        await Client.UntilAsync(queue, c => c is { Accepted: 1, Dead: 1, Unfinished: 0 });
        Assert.Equal(["slow/1"], worker.Begun);
        Assert.Equal("Expired", (await Client.Queues.ReadDeadLettersAsync(queue).SingleAsync()).Letter.ErrorType);
    }

    [Fact]
    public async Task A_copy_of_a_dead_letter_runs_whatever_its_times_were()
    {
        string queue = await broker.QueueAsync();
        var jobs = broker.Producer.For<string, string>(queue);
        await jobs.ProduceExpiringAsync("a", "late", DateTimeOffset.UtcNow.AddMinutes(-1));
        await jobs.ProduceAsync("b", "unreadable", headers: [new(DeliverAtHeader.Key, "tomorrow"u8.ToArray())]);
        await jobs.ProduceAsync("c", "old", timestamp: DateTimeOffset.UtcNow.AddHours(-2));
        (await broker.CliAsync("queue", "alter", queue, "--ttl", "1h", "--yes")).MustSucceed();
        await using var worker = new RunningHandler(broker.Server, queue, RunningHandler.Succeed);
        await Client.UntilAsync(queue, c => c is { Dead: 3, Unfinished: 0 });

        await Client.Topics.DeleteRecordsAsync(queue, new Dictionary<int, long> { [0] = 3 });
        Assert.Equal(3, (await Client.Queues.RedriveAsync(queue, new() { Copy = true })).Copied);
        await Client.UntilAsync(queue, c => c.Accepted == 3);
        Assert.Equal(["late/1", "old/1", "unreadable/1"], worker.Done.Order());
        Assert.All(await broker.ReadAsync(queue), copy => Assert.Equal("never", copy.Headers.GetText(ExpiresAtHeader.Key)));
    }

    [Theory]
    [InlineData("--deliver-at", "2100-01-01T00:00Z")]
    [InlineData("-H", "deliver-at:2100-01-01T00:00:00Z")]
    [InlineData("--delay", "1d")]
    public async Task The_ttl_of_produce_counts_from_when_the_job_is_due(string option, string value)
    {
        string queue = await broker.QueueAsync();
        Assert.DoesNotContain("--ttl", (await ProduceAsync(queue, option, value, "--ttl", "1h")).Error, StringComparison.Ordinal);
        IReadOnlyList<RecordHeader> headers = Assert.Single(await broker.ReadAsync(queue)).Headers;
        Assert.True(DeliverAtHeader.TryParse(headers[0].Value!.Value.Span, out long dueMs));
        Assert.Equal($"{dueMs + 3_600_000}", headers.GetText(ExpiresAtHeader.Key));
    }

    [Fact]
    public async Task Produce_warns_of_a_queue_that_ignores_the_ttl()
    {
        string queue = await broker.QueueAsync();
        await Client.Queues.UpdateAsync(queue, new() { Unset = [QueueSetting.Expiry] });
        CliRun run = await ProduceAsync(queue, "--ttl", "1m");
        Assert.Contains($"logbroker queue alter {queue} --set queue.expiry=true", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_ttl_of_a_queue_is_set_and_removed()
    {
        string queue = await broker.TopicAsync(1);
        (await broker.CliAsync("queue", "create", queue, "--ttl", "5m")).MustSucceed();
        Assert.Equal("300000", (await Client.Queues.GetAsync(queue)).ValueOf(QueueSetting.TtlMs));
        (await broker.CliAsync("queue", "alter", queue, "--ttl", "never", "--yes")).MustSucceed();
        Assert.Equal("-1", (await Client.Queues.GetAsync(queue)).ValueOf(QueueSetting.TtlMs));
    }

    private async Task<CliRun> ProduceAsync(string topic, params string[] options) =>
        (await CliRun.With(["produce", topic, .. options, "-s", broker.Server.Servers], "job\n")).MustSucceed();
}

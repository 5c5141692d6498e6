using System.Text.Json;
using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;
using static LogBroker.Client.CancelStatus;

namespace LogBroker.Features.Tests.Queues;

/// <summary>Cancelling in the SDK and the command line.</summary>
[Collection(nameof(TestQueues))]
public sealed class JobCancelClientTests(HandlerBroker broker)
{
    private LogBrokerClient Client => broker.Client;

    private QueuesAdmin Queues => broker.Client.Queues;

    [Fact]
    public async Task Receipts_get_their_results_in_their_order()
    {
        string queue = await broker.QueueAsync();
        var jobs = broker.Producer.For<string, string>(queue);
        ProduceReceipt done = await jobs.ProduceAsync("a", "done");
        ProduceReceipt running = await jobs.ProduceAsync("b", "running");
        ProduceReceipt later = await jobs.ScheduleAsync("c", "later", DateTimeOffset.UtcNow.AddDays(1));
        await using var worker = new RunningHandler(
            broker.Server, queue, (call, token) => call == "done/1" ? Task.CompletedTask : RunningHandler.Hang(token),
            RunningHandler.Quick with { DrainTimeout = TimeSpan.Zero });
        await Client.UntilAsync(queue, c => c is { Accepted: 1, Held: 1, Waiting: 1 });

        var results = await Queues.CancelAsync(queue, [later, later with { Offset = 3 }, done, running, later]);
        Assert.Equal([Cancelled, NotFound, Finished, Held, Cancelled], results.Select(result => result.Status));
        Assert.Equal(Held, await Queues.CancelAsync(queue, running));
        await Client.UntilAsync(queue, c => c is { Cancelled: 1, Waiting: 0 });
    }

    [Fact]
    public async Task One_wrong_position_cancels_nothing()
    {
        string queue = await broker.QueueAsync("a");
        JobOffset job = new(queue, 0, 0);
        await Assert.ThrowsAsync<ArgumentException>(() => Queues.CancelOffsetsAsync(queue, [job, job with { Offset = -1 }]));
        await TestQueues.FailsAsync(ErrorCode.UnknownQueue, "does not read", Queues.CancelOffsetsAsync(queue, [job, new("other", 0, 0)]));
        await Assert.ThrowsAsync<LogBrokerException>(() => Queues.CancelOffsetsAsync(queue, [job, job with { Partition = 1 }]));
        await Client.UntilAsync(queue, c => c is { Ready: 1, Cancelled: 0 });
    }

    [Theory]
    [InlineData("read_committed")]
    [InlineData("read_uncommitted")]
    public async Task A_key_is_found_exactly_in_all_partitions_and_after_an_open_transaction(string isolation)
    {
        string queue = await broker.TopicAsync(2);
        await Queues.CreateAsync(queue, [queue], new Dictionary<string, string> { ["share.isolation.level"] = isolation });
        byte[] binary = [0, 0, 0, 0, 7, 0xff];
        byte[][] keys = [binary, "ada"u8.ToArray(), "\"ada\""u8.ToArray(), "Ada"u8.ToArray(), []];
        foreach (byte[] key in keys)
        {
            await WriteAsync(key, partition: 0);
        }

        await using TransactionalProducer producer = Client.CreateTransactionalProducer(queue);
        await using Transaction open = await producer.BeginAsync();
        await open.EnqueueAsync(queue, new ProducerRecord("other"u8.ToArray(), []) { Partition = 1 });
        await open.FlushAsync();
        await WriteAsync(keys[1], partition: 1);

        Assert.Equal([new(queue, 0, 1, Cancelled), new(queue, 1, 1, Cancelled)], await Queues.CancelByKeyAsync(queue, "ada"));
        Assert.Equal([new(queue, 0, 0, Cancelled)], await Queues.CancelByKeyAsync(queue, binary));
        Assert.Equal([new(queue, 0, 4, Cancelled)], await Queues.CancelByKeyAsync(queue, ""));
        Assert.Empty(await Queues.CancelByKeyAsync(queue, new byte[20_000]));

        async Task WriteAsync(byte[] key, int partition) =>
            await broker.Producer.ProduceAsync(queue, new ProducerRecord(key, []) { Partition = partition });
    }

    [Fact]
    public async Task More_jobs_than_one_request_takes_are_cancelled_and_peek_leaves_them_out()
    {
        string queue = await broker.QueueAsync([.. Enumerable.Repeat("a", 25_000), "kept"]);
        var results = await Queues.CancelOffsetsAsync(queue, Enumerable.Range(0, 25_000).Shuffle().Select(n => new JobOffset(queue, 0, n)));
        Assert.Equal(25_000, results.Count(result => result.Status == Cancelled));
        JsonElement entries = await JsonAsync(0, "entries", "peek", queue);
        Assert.Equal("kept", Assert.Single(entries.EnumerateArray()).GetProperty("value").GetString());
        Assert.Equal(25_000, (await JsonAsync(0, "cancelled", "describe", queue)).GetInt64());
    }

    [Fact]
    public async Task The_command_cancels_by_key_offsets_and_receipts()
    {
        string queue = await broker.QueueAsync("done");
        string[] servers = ["-s", broker.Server.Servers];
        (await CliRun.Of(["queue", "work", queue, "-n", "1", .. servers, "--", "true"])).MustSucceed();
        await broker.WriteAsync(queue, "a", "b", "c", "a");
        Assert.Equal(2, (await JsonAsync(0, "jobs", "cancel", queue, "-k", "a", "--dry-run")).GetArrayLength());
        Assert.Equal(2, (await broker.CliAsync("queue", "cancel", queue, "-k", "a")).ExitCode);
        await Client.UntilAsync(queue, c => c.Unfinished == 4);

        Assert.Equal("1 cancelled, 4 cancelled", await CancelAsync(0, "--key", "0x61", "--hex"));
        Assert.Equal("", await CancelAsync(3, "--key", "nobody"));
        Assert.Equal("0 finished", await CancelAsync(4, "--offset", "0"));
        Assert.Equal("9 not_found", await CancelAsync(3, "--offset", "9"));
        Assert.Equal("0 finished, 2 cancelled, 3 cancelled", await CancelAsync(8, "--offset", "2-3,0"));
        string receipts = (await CliRun.With(["produce", queue, "-o", "jsonl", .. servers], "x\ny\n")).MustSucceed().Output;
        string[] byReceipts = ["queue", "cancel", queue, "--receipts", "-", "--yes", .. servers];
        Assert.Contains("line 3 is not a receipt", (await CliRun.With(byReceipts, receipts + "x")).Error, StringComparison.Ordinal);
        Assert.Contains("cancelled 2 jobs", (await CliRun.With(byReceipts, receipts)).MustSucceed().Error, StringComparison.Ordinal);
        Assert.Equal(0, (await JsonAsync(0, "entries", "peek", queue)).GetArrayLength());

        async Task<string> CancelAsync(int exit, params string[] options) => string.Join(
            ", ",
            (await JsonAsync(exit, "jobs", ["cancel", queue, "--yes", .. options])).EnumerateArray()
                .Select(job => $"{job.GetProperty("offset")} {job.GetProperty("outcome")}"));
    }

    [Theory]
    [InlineData("", "exactly one of")]
    [InlineData("--key a --offset 1", "exactly one of")]
    [InlineData("--offset 1 --hex", "needs --key")]
    [InlineData("--offset 3-1", "is not an offset")]
    [InlineData("--offset 0-9223372036854775807", "more than 1,000,000")]
    public async Task A_wrong_command_line_is_a_usage_error(string options, string message)
    {
        CliRun run = await broker.CliAsync(["queue", "cancel", "mail", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
        Assert.Equal(2, run.ExitCode);
    }

    private async Task<JsonElement> JsonAsync(int exit, string field, params string[] command)
    {
        CliRun run = await broker.CliAsync(["queue", .. command, "-o", "json"]);
        Assert.True(run.ExitCode == exit, $"exit code {run.ExitCode}: {run.Error}");
        return JsonElement.Parse(run.Output).GetProperty(field);
    }
}

using System.Text.Json;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>The commands that administer queues. They have their own broker, because other tests count topics and groups.</summary>
public sealed class CliQueueTests(CliBroker broker) : IClassFixture<CliBroker>
{
    [Fact]
    public async Task Create_makes_a_missing_topic_whose_retention_waits_and_warns_of_another()
    {
        CliQueue queue = CliQueue.Unused(broker);
        Assert.DoesNotContain("warning", (await queue.Run("create")).MustSucceed().Error);
        Assert.Contains("retention.queues\twait", (await broker.Run("topic", "describe", queue.Name)).Output);
        Assert.Equal(4, (await queue.Run("create")).ExitCode);
        Assert.Contains("exists", (await queue.Run("create", "--if-not-exists")).MustSucceed().Error);

        string topic = await broker.NewTopic();
        Assert.DoesNotContain("warning", (await CliQueue.Unused(broker).Run("create", "--topic", topic)).MustSucceed().Error);
        (await broker.Run("topic", "alter", topic, "--set", "retention.ms=30d", "--yes")).MustSucceed();
        CliRun warned = (await CliQueue.Unused(broker).Run("create", "--topic", topic)).MustSucceed();
        Assert.Contains($"logbroker topic alter {topic} --set retention.queues=wait", warned.Error);
    }

    [Theory]
    [InlineData("--dry-run", 0, "would create topic")]
    [InlineData("--attempts 0", 2, "1 to 32767")]
    [InlineData("--lock soon", 2, "--lock")]
    [InlineData("-c queue.oder=key", 2, "queue.order")]
    [InlineData("--order key -c queue.order=none", 2, "both set")]
    public async Task A_dry_or_refused_create_leaves_no_queue_and_no_topic(string options, int exit, string message)
    {
        CliQueue queue = CliQueue.Unused(broker);
        CliRun run = await queue.Run("create", options.Split(' '));
        Assert.Contains(message, run.Error);
        Assert.Equal(exit, run.ExitCode);
        Assert.Equal(3, (await queue.Run("describe")).ExitCode);
        Assert.DoesNotContain(queue.Name, (await broker.Run("topic", "list")).MustSucceed().Output);
    }

    [Fact]
    public async Task Describe_and_list_explain_a_stalled_queue_and_peek_acquires_nothing()
    {
        CliQueue queue = await CliQueue.With(broker, "a\nb\n");
        await queue.Until("ready", 2);
        Assert.Matches("^blocked in 1 of 1 partition: .*worker", (await queue.Json("describe")).GetProperty("status").GetString());
        Assert.Equal(["a ready 0", "b ready 0"], await queue.Peek());
        Assert.Contains($"{queue.Name}\t2\t2\t0\t0\t0\t0\tno_worker\n", (await broker.Run("queue", "list")).Output);
        Assert.Equal(3, (await queue.Run("peek", "-p", "1")).ExitCode);
        Assert.Contains(queue.Name, (await broker.Run("__complete", "bash", "logbroker --timeout 1m queue peek ")).Output);
    }

    [Fact]
    public async Task Scheduled_records_wait_while_later_ones_are_delivered()
    {
        CliQueue queue = await CliQueue.With(broker, "");
        await queue.Produce("a\n", "--deliver-at", "2100-01-01T02:00+02:00");
        await queue.Produce("b\n", "--delay", "1h");
        await queue.Produce("c\n");
        await queue.Until("unfinished", 3);
        Assert.Equal(["a scheduled 0", "b scheduled 0", "c ready 0"], await queue.Peek());
        (await queue.Run("work", "-n", "1", "--", "grep", "-qx", "c")).MustSucceed();
        Assert.Equal(["a scheduled 0", "b scheduled 0"], await queue.Peek());
        Assert.Equal(4_102_444_800_000, (await queue.Json("peek")).GetProperty("entries")[0].GetProperty("dueMs").GetInt64());
    }

    [Fact]
    public async Task A_due_time_may_have_a_fraction_or_be_in_seconds_and_a_delay_is_a_dead_letter()
    {
        CliQueue queue = await CliQueue.With(broker, "");
        foreach (string due in new[] { "4102444799999.25", "4102444800", "4.1024448E12", "60000" })
        {
            await queue.Produce(due, "-H", $"deliver-at:{due}");
        }

        await queue.Until("unfinished", 4);
        string[] scheduled = ["4102444799999.25 scheduled 0", "4102444800 scheduled 0", "4.1024448E12 scheduled 0"];
        string[] all = await queue.Peek();
        Assert.Equal([.. scheduled, "60000 ready 0"], all);
        await queue.Produce("now");
        (await queue.Run("work", "-n", "1", "--", "grep", "-qx", "now")).MustSucceed();
        await queue.Until("invalidSchedules", 1);
        await queue.Until("unfinished", 3);
        Assert.Equal("InvalidHeader", Assert.Single(await queue.DeadLetters()).GetProperty("errorType").GetString());
        Assert.Equal(scheduled, await queue.Peek());
        Assert.All(
            (await queue.Json("peek")).GetProperty("entries").EnumerateArray(),
            entry => Assert.Equal(4_102_444_800_000, entry.GetProperty("dueMs").GetInt64()));
    }

    [Fact]
    public async Task A_delay_beyond_the_retention_warns_unless_retention_waits()
    {
        string topic = await broker.NewTopic();
        async Task<string> Produce(params string[] options) =>
            (await broker.RunWith("a", ["produce", topic, .. options])).MustSucceed().Error;
        Assert.DoesNotContain("warning", await Produce("--delay", "6d"));
        Assert.Contains($"topic alter {topic} --set retention.queues=wait", await Produce("--delay", "8d"));
        Assert.Contains("before they are due", await Produce("--deliver-at", "2100-01-01T00:00Z"));
        (await broker.Run("topic", "alter", topic, "--set", "retention.queues=wait", "--yes")).MustSucceed();
        Assert.DoesNotContain("warning", await Produce("--delay", "11574d"));
    }

    [Fact]
    public async Task Changes_of_a_topic_name_the_queues_that_they_affect()
    {
        CliQueue queue = await CliQueue.With(broker, "");
        CliQueue unordered = CliQueue.Unused(broker);
        (await unordered.Run("create", "--topic", queue.Name, "--order", "none")).MustSucceed();
        string adding = (await broker.Run("topic", "add-partitions", queue.Name, "+1", "--dry-run")).MustSucceed().Error;
        Assert.Contains($"queue {queue.Name} keeps the order only within a partition", adding);
        Assert.DoesNotContain(unordered.Name, adding);

        string deleting = (await broker.Run("topic", "delete", queue.Name, queue.Name + ".dead", "--dry-run")).MustSucceed().Error;
        Assert.Contains($"queue {queue.Name} reads topic {queue.Name},", deleting);
        Assert.Contains($"queue {unordered.Name} reads topic {queue.Name},", deleting);
        Assert.Contains($"queue {queue.Name} keeps its dead letters in topic {queue.Name}.dead", deleting);
    }

    [Fact]
    public async Task Peek_and_work_decode_and_a_value_that_cannot_be_decoded_fails_its_attempt()
    {
        CliQueue queue = await CliQueue.With(broker, "", "--attempts", "1");
        const string Schema = """{"type":"record","name":"Mail","fields":[{"name":"to","type":"string"}]}""";
        (await broker.RunWith(Schema, "schema", "register", queue.Name, "-", "--type", "avro")).MustSucceed();
        await queue.Produce("{\"to\":\"ada\"}\n{\"to\":\"bob\"}\n", "--schema", queue.Name);
        await queue.Produce("\0\0\u0001\u0002\u0003x", "-i", "bytes");
        await queue.Until("ready", 3);
        JsonElement first = (await queue.Json("peek", "--decode")).GetProperty("entries")[0];
        Assert.Equal("ada", first.GetProperty("value").GetProperty("to").GetString());

        CliRun run = await queue.Run("work", "--decode", "-n", "3", "--", "grep", "-qxF", """{"to":"ada"}""");
        Assert.Contains("offset 2, attempt 1: the value cannot be decoded: the registry has no schema", run.Error);
        Assert.Contains("1 succeeded, 2 failed", run.Error);
        await queue.Until("unfinished", 0);
        JsonElement dead = (await queue.Json("peek", "--dead", "--decode")).GetProperty("deadLetters")[0];
        Assert.Equal("bob", dead.GetProperty("value").GetProperty("to").GetString());
    }

    [Theory]
    [InlineData("produce mail --delay 20000d", "at most 11574d")]
    [InlineData("produce mail --delay 1h --deliver-at 2100-01-01", "excludes --delay")]
    [InlineData("produce mail --deliver-at 10", "for a duration use --delay")]
    [InlineData("queue work mail cat", "then --")]
    [InlineData("queue work mail sh -c cat", "then --")]
    [InlineData("queue work -- cat -", "then --")]
    [InlineData("queue work mail --", "then --")]
    [InlineData("queue work mail --concurency 2 -- cat", "did you mean '--concurrency'")]
    [InlineData("queue work mail --drain-timeout 1h -- cat", "exceeds 30m")]
    [InlineData("queue work mail -- no-such-program", "on the PATH")]
    [InlineData("queue reset mail", "--to is missing")]
    [InlineData("queue alter mail", "nothing to change")]
    [InlineData("queue describe ", "0 bytes")]
    public async Task An_invalid_command_line_is_a_usage_error(string line, string message)
    {
        CliRun run = await broker.Run(line.Split(' '));
        Assert.Contains(message, run.Error);
        Assert.Equal(2, run.ExitCode);
    }

    [Fact]
    public async Task Alter_reset_and_delete_change_nothing_until_they_are_confirmed()
    {
        CliQueue queue = await CliQueue.With(broker, "a\nb\nc\n");
        await queue.Until("ready", 3);
        const string Changed = "share.record.lock.duration.ms\t60000";
        Assert.Contains("+ share.record.lock.duration.ms=60000", (await queue.Run("alter", "--lock", "1m", "--dry-run")).Error);
        Assert.Equal(2, (await queue.Run("alter", "--lock", "1m")).ExitCode);
        Assert.Equal($"{queue.Name}\t0\t0\t2\t3\t1\n", (await queue.Run("reset", "--to", "-1")).MustSucceed().Output);
        Assert.Contains("3 unfinished records", (await queue.Run("delete", "--dry-run")).MustSucceed().Error);
        Assert.Equal(2, (await queue.Run("delete")).ExitCode);
        Assert.DoesNotContain(Changed, (await queue.Run("describe")).MustSucceed().Output);

        (await queue.Run("alter", "--lock", "1m", "--yes")).MustSucceed();
        Assert.Contains(Changed, (await queue.Run("describe")).Output);
        (await queue.Run("reset", "--to", "-1", "--apply")).MustSucceed();
        await queue.Until("ready", 1);
        Assert.Equal(["c ready 0"], await queue.Peek());
        (await queue.Run("delete", "--yes")).MustSucceed();
        Assert.Equal(3, (await queue.Run("delete", "--yes")).ExitCode);
        (await queue.Run("delete", "--if-exists")).MustSucceed();
        Assert.Equal("a\nb\nc\n", (await broker.Run("consume", queue.Name)).Output);
    }

    [Fact]
    public async Task Redrive_repeats_each_dead_record_once_and_copies_deleted_ones_only_on_request()
    {
        CliQueue queue = await CliQueue.With(broker, "a\nb\nc\n", "--attempts", "1");
        Assert.Equal(8, (await queue.Run("work", "-n", "3", "--", "false")).ExitCode);
        await queue.Until("unfinished", 0);
        Assert.Equal(3, (await queue.Json("redrive", "--dry-run")).GetProperty("deadLetters").GetInt32());
        Assert.Equal(2, (await queue.Run("redrive")).ExitCode);
        (await queue.Run("redrive", "--offset", "1", "--yes")).MustSucceed();
        Assert.Equal(["b ready 0"], await queue.Peek());
        Assert.Equal(3, (await queue.Run("redrive", "--offset", "1", "--yes")).ExitCode);

        (await broker.Run("topic", "trim", queue.Name, "--before", "1", "--yes")).MustSucceed();
        CliRun partial = await queue.Run("redrive", "--yes");
        Assert.Contains("--copy", partial.Error);
        Assert.Equal(8, partial.ExitCode);
        JsonElement copied = await queue.Json("redrive", "--copy", "--yes");
        Assert.Equal((0, 1), (copied.GetProperty("redriven").GetInt32(), copied.GetProperty("copied").GetInt32()));
        Assert.Equal(["b ready 0", "c ready 0", "a ready 0"], await queue.Peek());
        Assert.Empty(await queue.DeadLetters());
    }
}

using LogBroker.Client;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Groups;

/// <summary>Resets to a position outside a partition, or beside an open transaction.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class ResetClampTests(HandlerBroker broker)
{
    /// <summary>The partitions have 2 and 5 records, and the group is at offset 1 in both.</summary>
    [Theory]
    [InlineData("--to 2", 0, "2 2", "")]
    [InlineData("--to end", 0, "2 5", "")]
    [InlineData("--to -2", 0, "0 3", "")]
    [InlineData("--to 2000-01-01", 0, "0 0", "")]
    [InlineData("--to 4", 0, "2 4", "the end is used for 1 offset: TOPIC/0 at 2")]
    [InlineData("--to +4", 0, "2 4", "the end is used for 1 offset: TOPIC/0 at 2")]
    [InlineData("--to 1=0,4", 0, "2 0", "the end is used for 1 offset: TOPIC/0 at 2")]
    [InlineData("--to 2999-01-01", 0, "2 5", "the end is used for 2 offsets")]
    [InlineData("--to -4", 0, "0 1", "the log start offset, which is used instead: TOPIC/0 at 0")]
    [InlineData("--to 1800000000", 4, "1 1", "write @1800000000")]
    [InlineData("--to 1=0,1800000000", 4, "1 1", "write @1800000000")]
    [InlineData("--to 4 -p 0", 4, "1 1", "the highest end is 2, in TOPIC/0")]
    public async Task The_command_reports_a_clamp_and_refuses_an_offset_beyond_every_end(string line, int exit, string offsets, string said)
    {
        string topic = await UnevenTopicAsync();
        (await broker.CliAsync("group", "reset", topic, topic, "--to", "1", "--apply")).MustSucceed();
        CliRun run = await broker.CliAsync(["group", "reset", topic, .. line.Split(' '), "--apply"]);
        Assert.Equal(exit, run.ExitCode);
        Assert.Contains(said.Replace("TOPIC", topic), run.Error);
        Assert.Equal(exit == 0 && said.Length > 0, run.Error.Contains("warning:"));
        Assert.Equal(offsets, string.Join(' ', (await broker.Client.Groups.GetCommittedAsync(topic)).Select(o => o.Offset)));
    }

    [Fact]
    public async Task The_SDK_clamps_an_offset_beyond_every_end()
    {
        string topic = await UnevenTopicAsync();
        OffsetPlan plan = await broker.Client.Groups.PlanResetAsync(topic, Position.At(99), [topic]);
        Assert.Equal([2, 5], plan.Changes.Select(c => c.After));
        Assert.Equal([new OffsetClamp(topic, 1, OffsetClampKind.End, 5)], plan.Where(c => c.Partition == 1).Clamps);
    }

    [Theory]
    [InlineData("1800000000", 4, "write @1800000000")]
    [InlineData("+4", 0, "the end is used for 1 offset: TOPIC/0 at 2")]
    [InlineData("-4", 0, "the log start offset, which is used instead: TOPIC/0 at 0")]
    public async Task A_queue_is_reset_with_the_same_messages(string to, int exit, string said)
    {
        string topic = await UnevenTopicAsync();
        await broker.Client.Queues.CreateAsync(topic, [topic]);
        CliRun run = await broker.CliAsync("queue", "reset", topic, "--to", to);
        Assert.Contains(said.Replace("TOPIC", topic), run.Error);
        Assert.Equal(exit, run.ExitCode);
    }

    /// <summary>The transaction is open at offset 2, and the high watermark is 6.</summary>
    [Theory]
    [InlineData(0, "5", 5, false)]
    [InlineData(0, "6", 6, false)]
    [InlineData(0, "0=5", 5, false)]
    [InlineData(0, "+5", 5, false)]
    [InlineData(0, "end", 2, true)]
    [InlineData(4, "end", 4, true)]
    [InlineData(6, "end", 6, true)]
    [InlineData(4, "2999-01-01", 4, true)]
    [InlineData(4, "-1", 1, true)]
    public async Task An_offset_is_valid_up_to_the_high_watermark(int before, string to, long after, bool warns)
    {
        string topic = await broker.TopicAsync(1, "a", "b");
        await using TransactionalProducer producer = broker.Client.CreateTransactionalProducer(topic);
        await using Transaction open = await producer.BeginAsync();
        await open.EnqueueAsync(topic, "key", "open");
        await open.FlushAsync();
        await broker.WriteAsync(topic, "c", "d", "e");
        (await broker.CliAsync("group", "reset", topic, topic, "--to", $"{before}", "--apply")).MustSucceed();
        CliRun run = (await broker.CliAsync("group", "reset", topic, "--to", to, "--apply")).MustSucceed();
        Assert.Equal(after, await broker.CommittedAsync(topic));
        Assert.Equal(warns, run.Error.Contains("an open transaction holds back the end"));
    }

    private async Task<string> UnevenTopicAsync()
    {
        string topic = await broker.TopicAsync(2);
        for (int i = 0; i < 7; i++)
        {
            await broker.Producer.ProduceAsync(topic, new ProducerRecord("x"u8.ToArray()) { Partition = i < 2 ? 0 : 1 });
        }

        return topic;
    }
}

using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Queues;

/// <summary>Workers refuse a queue that has Kafka's default for its dead-letter topic, and would drop jobs.</summary>
[Collection(nameof(TestQueues))]
public sealed class UnsetDeadLetterTopicTests(HandlerBroker broker)
{
    private const string CopiesRecords = "errors.deadletterqueue.copy.record.enable";

    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_worker_refuses_it_and_names_a_command_that_works(bool readsAllTopics)
    {
        string queue = await broker.QueueAsync("a");
        await Client.Queues.UpdateAsync(queue, new() { Unset = [QueueSetting.DeadLetterTopic, CopiesRecords] });
        string command = $"queue alter {queue} --dead-letter-topic {queue}.dead --set {CopiesRecords}=true";
        await using var refusing = new RunningHandler(broker.Server, queue, RunningHandler.Succeed, readsAllTopics: readsAllTopics);
        await TestQueues.FailsAsync(ErrorCode.InvalidConfig, "logbroker " + command, refusing.Running);
        Assert.Empty(refusing.Begun);

        (await broker.CliAsync([.. command.Split(' '), "--yes"])).MustSucceed();
        await using var worker = new RunningHandler(broker.Server, queue, RunningHandler.Succeed, readsAllTopics: readsAllTopics);
        await Client.UntilAsync(queue, c => c.Accepted == 1);
    }

    [Fact]
    public async Task The_command_refuses_it_until_an_empty_name_asks_to_drop()
    {
        string queue = await broker.QueueAsync("a");
        await Client.Queues.UpdateAsync(queue, new() { Unset = [QueueSetting.DeadLetterTopic] });
        string[] work = ["queue", "work", queue, "-n", "1", "-s", broker.Server.Servers, "--", "true"];
        CliRun refused = await CliRun.Of(work);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains($"--dead-letter-topic {queue}.dead", refused.Error, StringComparison.Ordinal);

        (await broker.CliAsync("queue", "alter", queue, "--dead-letter-topic", "", "--yes")).MustSucceed();
        (await CliRun.Of(work)).MustSucceed();
    }

    [Fact]
    public async Task The_commands_unset_gives_the_values_of_a_new_queue()
    {
        string queue = await broker.QueueAsync();
        (await broker.CliAsync("queue", "alter", queue, "--dead-letter-topic", "", "--filter", "key = a", "--yes")).MustSucceed();
        string[] unset = ["--unset", QueueSetting.DeadLetterTopic, "--unset", QueueSetting.BackoffMs, "--unset", QueueSetting.Filter];
        Assert.Equal(2, (await broker.CliAsync(["queue", "alter", queue, .. unset, "--backoff", "5s", "--yes"])).ExitCode);
        (await broker.CliAsync(["queue", "alter", queue, .. unset, "--yes"])).MustSucceed();
        QueueDefinition after = await Client.Queues.GetAsync(queue);
        Assert.Equal((queue + ".dead", "1000", null), (after.DeadLetterTopic, after.ValueOf(QueueSetting.BackoffMs), after.Filter));
    }
}

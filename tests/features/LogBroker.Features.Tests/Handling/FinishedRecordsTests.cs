using LogBroker.Client;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Records that were finished out of order are not handled again when their partition gets another owner.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class FinishedRecordsTests(HandlerBroker broker)
{
    private static readonly HandlerOptions Patient = Quick with { OnFailure = FailurePolicy.KeepTrying };

    [Fact]
    public async Task Finished_records_stay_finished_after_an_owner_that_never_reaches_them()
    {
        string topic = await TopicWithStuckKeyAsync();
        await using (var second = new RunningHandler(broker, topic, (v, _) => FailIf(v == "a2"), Patient with { PendingRecordsMax = 1 }))
        {
            await broker.UntilCommittedAsync(topic, 2);
            Assert.Equal(["a0"], second.Done);
        }

        Assert.Equal(["a2", "a4"], await HandleRestAsync(topic));
    }

    [Fact]
    public async Task A_reset_to_the_same_offset_redelivers_finished_records()
    {
        string topic = await TopicWithStuckKeyAsync();
        await (await broker.Client.Groups.PlanResetAsync(topic, Position.Start)).ApplyAsync();
        Assert.Equal(6, (await HandleRestAsync(topic)).Length);
    }

    [Fact]
    public async Task All_records_of_a_recreated_topic_are_handled()
    {
        string topic = await TopicWithStuckKeyAsync();
        (await broker.CliAsync("topic", "delete", topic, "--yes")).MustSucceed();
        await broker.Client.Topics.CreateAsync(topic, t => t.Partitions = 1);
        (await CliRun.With(["produce", topic, "-s", broker.Server.Servers], "0\n1\n2\n3\n4\n5\n")).MustSucceed();
        Assert.Equal(6, (await HandleRestAsync(topic)).Length);
    }

    private async Task<string> TopicWithStuckKeyAsync()
    {
        string topic = await broker.TopicAsync(1, "a0", "b1", "a2", "c3", "a4", "d5");
        await using var first = new RunningHandler(broker, topic, (v, _) => FailIf(v == "a0"), Patient);
        await Wait.UntilAsync(() => first.Done.Count == 3);
        return topic;
    }

    private async Task<string[]> HandleRestAsync(string topic)
    {
        await using var last = new RunningHandler(broker, topic, Succeed);
        await broker.UntilCommittedAsync(topic, 6);
        return [.. last.Done];
    }
}

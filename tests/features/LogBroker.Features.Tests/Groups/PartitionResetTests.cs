using LogBroker.Client;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Groups;

/// <summary><c>group reset</c> for some partitions of a topic.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class PartitionResetTests(HandlerBroker broker)
{
    [Theory]
    [InlineData("--to 1=2", 0, "1 2")]
    [InlineData("TOPIC --to 1=2,start", 0, "0 2")]
    [InlineData("TOPIC -p 0 --to end", 0, "3 1")]
    [InlineData("-p 1,2 --to end", 3, "1 1")]
    [InlineData("--to 0=0,2=0", 3, "1 1")]
    [InlineData("--to 1=x", 2, "1 1")]
    [InlineData("TOPIC OTHER --to 0=0", 2, "1 1")]
    [InlineData("TOPIC OTHER -p 0 --to 0", 2, "1 1")]
    public async Task Only_the_named_partitions_are_reset(string line, int exit, string offsets)
    {
        (string topic, string other) = (await broker.TopicAsync(2), await broker.TopicAsync(1));
        for (int i = 0; i < 6; i++)
        {
            await broker.Producer.ProduceAsync(topic, new ProducerRecord("x"u8.ToArray()) { Partition = i % 2 });
        }

        (await broker.CliAsync("group", "reset", topic, topic, "--to", "1", "--apply")).MustSucceed();
        string[] words = line.Replace("TOPIC", topic).Replace("OTHER", other).Split(' ');
        Assert.Equal(exit, (await broker.CliAsync(["group", "reset", topic, .. words, "--apply"])).ExitCode);
        Assert.Equal(offsets, string.Join(' ', (await broker.Client.Groups.GetCommittedAsync(topic)).Select(o => o.Offset)));
    }
}

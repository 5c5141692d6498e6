using System.Buffers;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Simulator.Tests;

/// <summary>Counts the messages between nodes that writes cause, so that they cannot grow unnoticed.</summary>
public sealed class MessageCountTests
{
    /// <summary>Each follower gets the entries, and sends one fetch. It gets the high watermark alone only if no write follows.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void AWriteCostsTwoMessagesForEachFollowerAndPartition(int partitions)
    {
        Script script = Script.Start(3);
        script.Create("t", partitions);
        script.Converge();
        script.Run(10_000);

        var sent = new List<PeerMessage>();
        script.Cluster.Network.Sending = (_, _, message) => sent.Add(message);
        var acks = new Acks();
        foreach (int node in (int[])[1, 2, 3])
        {
            script.RequestOnce(node, broker => WriteToLedPartitions(broker, partitions, script, acks));
        }

        script.Run(500);
        PartitionMessage[] messages = [.. sent.OfType<PartitionMessage>().Where(message => !IsRepair(message.Message))];
        Assert.Equal(partitions, acks.Count);
        Assert.Equal(2 * partitions, messages.Count(message => message.Entries is not null));
        Assert.Equal(2 * partitions, messages.Count(message => message.Message is FetchRequest));
        Assert.InRange(messages.Length - (4 * partitions), 0, 2 * partitions);
    }

    private static bool IsRepair(RaftMessage message) =>
        message is FetchRequest { Repetition: > 0 } or FetchResult { ConfirmedRepetition: > 0 };

    private static async ValueTask<Result<bool>> WriteToLedPartitions(Broker broker, int partitions, Script script, Acks acks)
    {
        for (int index = 0; index < partitions; index++)
        {
            var partition = new TopicPartition("t", index);
            if (broker.Hosted.Find(partition, out HostedPartition hosted) is null && hosted.Replica!.View.Serves)
            {
                var command = new ProduceCommand(partition, 0, RequiredAcks.Quorum, 5_000, Epoch.None);
                await broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(script.Batch(1))), acks);
            }
        }

        return true;
    }

    private sealed class Acks : IProduceCallback
    {
        public int Count { get; private set; }

        public void Completed(ulong correlationId, in ProduceOutcome outcome)
        {
            Assert.Null(outcome.Error);
            Count++;
        }
    }
}

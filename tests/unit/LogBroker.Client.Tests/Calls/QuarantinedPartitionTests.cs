using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>
/// A quarantined partition has no leader and waiting does not help, so readers and producers fail at once with the reason.
/// </summary>
public sealed class QuarantinedPartitionTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task ReadersAndProducersFailWithTheQuarantineReason()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.HasLeaders = false;
        broker.Damage = new BrokerError(ErrorCode.PartitionQuarantined, "partition t/0 is quarantined: bad crc");
        await using LogBrokerClient client = Clients.Of(broker);
        LogBrokerException read = await Assert.ThrowsAsync<LogBrokerException>(
            async () => await client.ReadAsync("t", Position.Start, Position.End).CountAsync().AsTask().WaitAsync(WaitLimit));
        Assert.Equal((ErrorCode.PartitionQuarantined, "partition t/0 is quarantined: bad crc"), (read.Reason, read.Message));
        await using Producer producer = client.CreateProducer();
        LogBrokerException written = await Assert.ThrowsAsync<LogBrokerException>(
            () => producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask().WaitAsync(WaitLimit));
        Assert.Equal(
            (ErrorCode.PartitionQuarantined, "not sent to t/0: partition t/0 is quarantined: bad crc"), (written.Reason, written.Message));
    }

    [Fact]
    public async Task InAClusterAReaderWaitsForAnotherLeaderAndThenReportsTheQuarantine()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        foreach (FakeBroker node in cluster.Nodes)
        {
            node.HasLeaders = false;
            node.Damage = new BrokerError(ErrorCode.PartitionQuarantined, "partition t/0 is quarantined: bad crc");
        }

        // The first response must arrive within this timeout too, even on a loaded machine.
        await using LogBrokerClient client = cluster.Client(new LogBrokerClientOptions { RequestTimeout = TimeSpan.FromSeconds(5) });
        LogBrokerException read = await Assert.ThrowsAsync<LogBrokerException>(
            async () => await client.ReadAsync("t", Position.Start, Position.End).CountAsync().AsTask().WaitAsync(WaitLimit));
        Assert.Equal(ErrorCode.NotLeader, read.Reason);
        Assert.EndsWith("has no known leader, and partition t/0 is quarantined: bad crc", read.Message, StringComparison.Ordinal);
    }
}

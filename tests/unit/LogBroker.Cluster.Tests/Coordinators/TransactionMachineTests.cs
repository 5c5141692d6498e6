using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>The rules of a transactional id at its limits.</summary>
public sealed class TransactionMachineTests
{
    private static readonly PartitionId Partition = new(new TopicId(Guid.NewGuid()), 0);

    private static readonly TransactionState LastEpoch =
        new(new ProducerId(1L << 61), new TransactionName(TransactionState.EpochMax, 0), 1_000)
        {
            OpenPartitions = [Partition],
            StartMs = 1,
        };

    private int _newIds;

    /// <summary>KAFKA-18660, KAFKA-19367, KAFKA-20090.</summary>
    [Theory]
    [InlineData("commit")]
    [InlineData("timeout")]
    [InlineData("init")]
    public void X10_The_last_epoch_leads_to_one_new_producer_id(string end)
    {
        Decision End(TransactionState state) => end switch
        {
            "commit" => Machine(state).End(LastEpoch.Identity, new TransactionEnd(Commits: true, BumpsEpoch: true)),
            "timeout" => Machine(state).Abort(EndedBy.Timeout),
            _ => Machine(state).Init(new TransactionInit("id", 1_000, LastEpoch.Identity)),
        };

        TransactionState next = End(LastEpoch).State!;
        Assert.Equal(new ProducerIdentity(new ProducerId((1L << 61) + 1), 0), next.Identity);
        Assert.Equal((LastEpoch.Producer, short.MaxValue), (next.Last!.Producer, next.Last.Marker.Next.Epoch));
        Assert.Same(next, End(next).State);
        Assert.Same(next, Machine(next).Init(new TransactionInit("id", 1_000, LastEpoch.Identity)).State);
        Assert.Equal(1, _newIds);
    }

    [Fact]
    public void A_transaction_has_a_limit_of_partitions()
    {
        PartitionId[] all = [.. Enumerable.Range(0, TransactionMachine.PartitionsMax + 1).Select(i => new PartitionId(Partition.Topic, i))];
        Assert.Equal(10_000, Machine(LastEpoch).Add(LastEpoch.Identity, all[..^1]).State?.OpenPartitions.Count);
        Assert.Contains("more than 10000 partitions", Machine(LastEpoch).Add(LastEpoch.Identity, all).Error?.Message);
    }

    /// <summary>KAFKA-20716: in Kafka such a partition hangs.</summary>
    [Fact]
    public void A_partition_that_lost_its_marker_in_a_recovery_receives_an_abort()
    {
        var request = new OutcomeRequest(LastEpoch.Producer, Partition, 1, LastEpoch.Name.Epoch);
        Assert.Null(TransactionMachine.Outcome(LastEpoch, request).Marker);
        TransactionState done = Machine(LastEpoch).End(LastEpoch.Identity, new TransactionEnd(true, false))
            .State!.WithMarkerDone(Partition);
        Assert.Equal(new Marker(Commits: false, done.Name), TransactionMachine.Outcome(done, request).Marker);
    }

    [Fact]
    public void Transaction_numbers_wrap_around()
    {
        var last = new TransactionName(3, int.MaxValue);
        Assert.Equal(new TransactionName(3, 0), last.NextNumber);
        Assert.True(last.IsBefore(last.NextNumber) && !last.NextNumber.IsBefore(last));
    }

    private TransactionMachine Machine(TransactionState state) => new("id", state, 2, () => new ProducerId((1L << 61) + ++_newIds));
}

using LogBroker.Protocol;

namespace LogBroker.Simulator;

/// <summary>A batch that a transaction has sent.</summary>
internal sealed record SimTransactionalBatch(TopicPartition Partition, ulong Body, long Input)
{
    public bool IsAcknowledged { get; set; }
}

/// <summary>A transaction as its producer knows it.</summary>
internal sealed record SimTransaction(string Id, ProducerIdentity Producer, long FirstInput)
{
    public List<SimTransactionalBatch> Batches { get; } = [];

    public long NextInput => FirstInput + Batches.Count;

    public bool RequestedCommit { get; set; }

    /// <summary>The outcome that the coordinator reported, or null if the producer cannot know it.</summary>
    public bool? IsCommitted { get; set; }

    public SimTransactionalBatch Add(TopicPartition partition, ulong body)
    {
        Batches.Add(new SimTransactionalBatch(partition, body, NextInput));
        return Batches[^1];
    }

    public override string ToString() =>
        $"the transaction of {Id} at epoch {Producer.Epoch} with the inputs {FirstInput} to {NextInput - 1}";
}

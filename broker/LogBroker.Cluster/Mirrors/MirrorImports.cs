using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Validates and converts imported batches on the caller's thread. They then wait at the <see cref="MetadataBarrier"/>, so that a leader
/// which has not heard of a promotion yet writes nothing. The caller does not wait, and its imports keep their order. Thread-safe.
/// </summary>
internal sealed class MirrorImports(ClusterView cluster, ProduceBudget budget, MetadataBarrier barrier, ByteLimits byteLimits)
{
    /// <summary>Takes ownership of the batches, and calls back exactly once.</summary>
    public void Import(ProduceCommand command, BatchBuffer batches, IProduceCallback callback)
    {
        Result<BatchImport> import = BatchImport.Check(batches.Span, new Offset(command.ExpectedOffset ?? -1), command.Import!.End);
        BrokerError? refusal = import.Error
            ?? (budget.TryReserve(import.Value.Bytes) ? null : PartitionErrors.Busy(command.Partition, import.Value.Bytes));
        if (refusal is not null)
        {
            batches.Return();
            Refuse(refusal, command, callback);
            return;
        }

        BatchBuffer converted = Convert(import.Value, batches);
        barrier.Pass(error =>
        {
            budget.Return(converted.Length); // the partition's queue reserves its own
            BrokerError? notHosted = cluster.Find(command.Partition, out HostedPartition partition);
            BrokerError? refused = error ?? notHosted ?? MirrorErrors.CheckSource(cluster, command.Partition.Topic, command.Import.Source);
            if (import.Value.Records > 0) // a forced promotion imports only a gap, and no limit may stop it
            {
                refused ??= byteLimits.Refusal(partition.Replica!);
            }

            if (refused is not null)
            {
                converted.Return();
                Refuse(refused, command, callback);
            }
            else
            {
                partition.Replica!.Import(command, converted, int.CreateSaturating(import.Value.Records), callback);
            }
        });
    }

    private static BatchBuffer Convert(BatchImport import, BatchBuffer batches)
    {
        BatchBuffer converted = import.FitsInPlace ? batches : BatchBuffer.Rent(import.Bytes);
        import.Write(batches.Span, converted.Span);
        if (!import.FitsInPlace)
        {
            batches.Return();
        }

        return converted;
    }

    private static void Refuse(BrokerError error, in ProduceCommand command, IProduceCallback callback) =>
        callback.Completed(command.CorrelationId, ProduceOutcome.Of(error));
}

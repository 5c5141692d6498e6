using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Routes produced batches to their partitions: runs the checks that need no queue on the caller's thread, then passes the batch to the
/// replica. Stateless; allocates nothing for an accepted batch. Records rejections in <see cref="EarlierRefusals"/>.
/// </summary>
internal sealed class PartitionWriter(
    EarlierRefusals refusals, ChangeLock changes, ClusterView cluster, MetadataBarrier barrier, MirrorImports imports,
    ISchemas schemas, IRecordChecks? recordChecks, ByteLimits byteLimits)
{
    private Func<ProduceCommand, BatchBuffer, IProduceCallback, ValueTask>? _checkAgain;

    /// <summary>See <see cref="IBroker.Produce"/>.</summary>
    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback)
    {
        if (command.Import is not null)
        {
            Import(command, batch, callback);
            return ValueTask.CompletedTask;
        }

        if (batch.Length < BatchHeader.Bytes || new RecordBatch(batch.Span) is not { Magic: BatchHeader.Magic, IsControl: false } header)
        {
            return Route(command with { Transactional = null }, batch, callback, null); // validation rejects it
        }

        BrokerError? error = TransactionErrors.CheckBatch(header, command);
        if (header.ProducerId.IsForDeadLetters)
        {
            error = new BrokerError(
                ErrorCode.InvalidProducerIdMapping, $"producer id {header.ProducerId} is reserved for dead letters; request a new id");
        }

        if (header.IsTransactional)
        {
            return Route(command with { Acks = RequiredAcks.Quorum }, batch, callback, error ?? CheckTransactions());
        }

        if (command.Transactional is null)
        {
            return Route(command, batch, callback, error);
        }

        return Route(command with { Transactional = null }, batch, callback, error);
    }

    private void Import(in ProduceCommand command, BatchBuffer batches, IProduceCallback callback)
    {
        if (Check(command) is { } error)
        {
            batches.Return();
            callback.Completed(command.CorrelationId, ProduceOutcome.Of(error));
        }
        else
        {
            imports.Import(command with { Transactional = null, ExpectedKeyVersion = null }, batches, callback);
        }
    }

    /// <summary>No producer can have a transactional id before the feature is in use, but this node may not know yet.</summary>
    private BrokerError? CheckTransactions() => cluster.FeaturesInUse.Contains(ClusterFeature.Transactions)
        ? null
        : new BrokerError(ErrorCode.Busy, "this node knows of no transactional id yet; nothing was written");

    private ValueTask Route(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback, BrokerError? validationError)
    {
        HostedPartition partition = null!;
        BrokerError? error = Check(command) ?? cluster.Find(command.Partition, out partition) ?? validationError
            ?? byteLimits.Refusal(partition.Replica!);
        if (error is not null)
        {
            Refuse(error, command, batch, callback);
            return ValueTask.CompletedTask;
        }

        PartitionReplica replica = partition.Replica!;
        return replica.LatestTopic.Config.IsMirror
            ? SubmitToMirror(replica, command, batch, callback)
            : Submit(replica, command, batch, callback);
    }

    private ValueTask Submit(PartitionReplica replica, in ProduceCommand command, BatchBuffer batch, IProduceCallback callback)
    {
        TopicInfo topic = replica.LatestTopic;
        if (!topic.Config.EnforcesSchemas)
        {
            return replica.Produce(command, batch, callback, isInternal: false);
        }

        if (recordChecks is null)
        {
            Refuse(new BrokerError(ErrorCode.Internal, "this broker was opened without checks of schemas"), command, batch, callback);
            return ValueTask.CompletedTask;
        }

        ProduceCommand enforced = command with
        {
            RecordCheck = recordChecks.Of(topic),
            CheckAgain = command.IsAfterCatchUp ? null : _checkAgain ??= CheckAgain,
        };
        return replica.Produce(enforced, batch, callback, isInternal: false);
    }

    /// <summary>
    /// A refusal is final, so it must not rest on old schemas or settings (G25 in docs/internals/registry.md). The caller's next batch
    /// waits meanwhile, and so cannot overtake this one.
    /// </summary>
    private async ValueTask CheckAgain(ProduceCommand command, BatchBuffer batch, IProduceCallback callback)
    {
        BrokerError? notCurrent = await schemas.CatchUp(CancellationToken.None);
        ProduceCommand again = command with { RecordCheck = null, CheckAgain = null, IsAfterCatchUp = true };
        await Route(again, batch, callback, notCurrent);
    }

    /// <summary>A mirror topic's refusal is final, so it must not rest on metadata from before a promotion.</summary>
    private async ValueTask SubmitToMirror(PartitionReplica replica, ProduceCommand command, BatchBuffer batch, IProduceCallback callback)
    {
        if (await barrier.Pass() is { } error)
        {
            Refuse(error, command, batch, callback);
            return;
        }

        await Submit(replica, command, batch, callback);
    }

    private void Refuse(BrokerError error, in ProduceCommand command, BatchBuffer batch, IProduceCallback callback)
    {
        RecordRefusal(command.Partition, batch.Span, callback);
        batch.Return();
        callback.Completed(command.CorrelationId, ProduceOutcome.Of(error));
    }

    private BrokerError? Check(in ProduceCommand command)
    {
        if (changes.IsStopping)
        {
            return PartitionErrors.ShuttingDown(command.Partition);
        }

        if (command.Acks is < RequiredAcks.Quorum or > RequiredAcks.None)
        {
            return new BrokerError(ErrorCode.InvalidRequiredAcks, $"acks {(int)command.Acks} is not quorum, leader or none");
        }

        if (command.TimeoutMs is < 1 or > Limits.ProduceTimeoutMsMax)
        {
            return new BrokerError(
                ErrorCode.InvalidArgument, $"timeout_ms {command.TimeoutMs} is outside 1 to {Limits.ProduceTimeoutMsMax}");
        }

        return TopicName.IsInternal(command.Partition.Topic) ? PartitionErrors.Internal(command.Partition.Topic) : null;
    }

    /// <summary>
    /// Records a rejection made before queueing, because the partition may already accept the producer's next batch. Invalid topic names
    /// are not recorded.
    /// </summary>
    public void RecordRefusal(TopicPartition partition, ReadOnlySpan<byte> batch, IProduceCallback callback)
    {
        if (changes.IsStopping || TopicName.Check(partition.Topic) is not null)
        {
            return;
        }

        ProducerBatch producer = ProducerBatch.OfHeader(batch);
        if (producer.Id.IsSome)
        {
            refusals.Add(callback, partition, producer);
        }
    }
}

using LogBroker.Protocol;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>
/// The requests of one transactional id. At the highest versions it speaks version 2 of the transaction protocol, otherwise version 1. A
/// response that only says "try again" is not kept, because it depends on timing.
/// </summary>
internal sealed record TransactionalProducer(Scenario Scenario, string Id)
{
    public long ProducerId { get; set; } = -1;

    public short Epoch { get; set; } = -1;

    public async Task InitAsync(string what, bool isSameProducer = false, int timeoutMs = 60_000)
    {
        var request = new InitProducerIdRequest { TransactionalId = Id, TransactionTimeoutMs = timeoutMs };
        (request.ProducerId, request.ProducerEpoch) = isSameProducer ? (ProducerId, Epoch) : (-1, (short)-1);
        var response = await Scenario.RetryAsync<InitProducerIdResponse>(what, request, r => MayPass(r.ErrorCode));
        (ProducerId, Epoch) = response.ErrorCode == 0 ? (response.ProducerId, response.ProducerEpoch) : (ProducerId, Epoch);
    }

    public Task AddAsync(string what, string topic, params int[] partitions) => Scenario.RetryAsync<AddPartitionsToTxnResponse>(
        what,
        new AddPartitionsToTxnRequest
        {
            TransactionalId = Id,
            ProducerId = ProducerId,
            ProducerEpoch = Epoch,
            Topics = [new() { Name = topic, Partitions = partitions }],
        },
        r => r.Results.SelectMany(t => t.ResultsByPartition).Any(p => MayPass(p.PartitionErrorCode)));

    public Task AddGroupAsync(string what, string group) => Scenario.RetryAsync<AddOffsetsToTxnResponse>(
        what,
        new AddOffsetsToTxnRequest { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, GroupId = group },
        r => MayPass(r.ErrorCode));

    public async Task WriteAsync(string what, string topic, int sequence, short acks = -1, bool namesId = true, bool isTransactional = true)
    {
        byte[] batch = Batches.OfProducer(Scenario, ProducerId, Epoch, sequence);
        BatchHeader.StampTransactional(batch, isTransactional);
        Guid topicId = await Scenario.Stage.IdOfAsync(topic);
        var request = new ProduceRequest
        {
            TransactionalId = namesId ? Id : null,
            Acks = acks,
            TimeoutMs = 10_000,
            TopicData = [new() { Name = topic, TopicId = topicId, PartitionData = [new() { Records = Scenario.RecordsOf(batch) }] }],
        };

        // A broker refuses the write for now if its coordinator is slow to confirm the transaction.
        await Scenario.RetryAsync<ProduceResponse>(
            what,
            request,
            r => r.Responses.SelectMany(t => t.PartitionResponses).Any(p => p.ErrorCode == (short)KafkaError.NotEnoughReplicas));
    }

    public Task CommitOffsetAsync(
        string what, string group, string topic, long offset, string member = "", int generation = -1, string? instanceId = null) =>
        Scenario.RetryAsync<TxnOffsetCommitResponse>(
            what,
            new TxnOffsetCommitRequest
            {
                TransactionalId = Id,
                GroupId = group,
                ProducerId = ProducerId,
                ProducerEpoch = Epoch,
                MemberId = member,
                GenerationId = generation,
                GroupInstanceId = instanceId,
                Topics = [new() { Name = topic, Partitions = [new() { CommittedOffset = offset, CommittedMetadata = "" }] }],
            },
            r => r.Topics.SelectMany(t => t.Partitions).Any(p => MayPass(p.ErrorCode)));

    /// <summary>Ends the transaction, and waits until its markers are written.</summary>
    public async Task EndAsync(string what, bool commits)
    {
        var response = await Scenario.RetryAsync<EndTxnResponse>(
            what,
            new EndTxnRequest { TransactionalId = Id, ProducerId = ProducerId, ProducerEpoch = Epoch, Committed = commits },
            r => MayPass(r.ErrorCode));
        (ProducerId, Epoch) = response is { ErrorCode: 0, ProducerId: >= 0 }
            ? (response.ProducerId, response.ProducerEpoch) : (ProducerId, Epoch);
        await ScenarioStage.TryUntilAsync(async () =>
            await Scenario.QuietAsync<DescribeTransactionsResponse>(new DescribeTransactionsRequest { TransactionalIds = [Id] }, 0)
                is not { TransactionStates: [{ TransactionState: "PrepareCommit" or "PrepareAbort" }] });
    }

    public Task DescribeAsync(string what) =>
        Scenario.CallAsync<DescribeTransactionsResponse>(what, new DescribeTransactionsRequest { TransactionalIds = [Id] });

    private static bool MayPass(short code) => (KafkaError)code
        is KafkaError.ConcurrentTransactions or KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable
        or KafkaError.NotCoordinator;
}
